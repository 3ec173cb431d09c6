// The hooks with which components use the store, the live connection and the HTTP API.

import {
  type ApiRequest,
  type ApiResponse,
  HttpError,
  type MethodName,
} from "@frontdesk/client/api";
import type { ConversationState, ServerFrame, Team } from "@frontdesk/client/staff";
import { createContext } from "preact";
import { useContext, useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { useStore } from "../../ui/observable-store";
import type { StaffChat } from "./chat/staff-chat";
import { serialTask } from "./serial-task";
import type { StaffStore } from "./staff-store";

const MAX_TEAM_AGE_MS = 3_000;
const ID_PATTERN = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/;
/** Stands for a damaged id in an address, which could make the server end the connection. */
const UNKNOWN_ID = "00000000-0000-7000-8000-000000000000";

export const isWellFormedId = (id: string) => ID_PATTERN.test(id);

export const StoreContext = createContext<StaffStore | undefined>(undefined);

export function useStaffStore(): StaffStore {
  const store = useContext(StoreContext);
  if (!store) throw new Error("the component needs a StoreContext");
  return store;
}

/** The store. The component renders again with each of its changes. */
export function useWorkspace(): StaffStore {
  return useStore(useStaffStore());
}

/** Calls `listener` with each push and each Welcome. */
export function useFrames(listener: (frame: ServerFrame) => void): void {
  const store = useStaffStore();
  const latest = useRef(listener);
  latest.current = listener;
  useLayoutEffect(() => store.onFrame((frame) => latest.current(frame)), [store]);
}

/** Calls `listener` after somebody has erased data, which may be on the screen. */
export function useErasures(listener: () => unknown): void {
  const store = useStaffStore();
  const latest = useRef(listener);
  latest.current = listener;
  useLayoutEffect(() => store.erasures.listen(() => latest.current()), [store]);
}

/** Follows and selects a conversation. A `state` from a list shows until the server has answered. */
export function useChat(id: string | undefined, state?: ConversationState): StaffChat | undefined {
  const { chats } = useWorkspace();
  const chat = useMemo(
    () => (id ? chats.open(isWellFormedId(id) ? id : UNKNOWN_ID, state) : undefined),
    [chats, id],
  );
  useLayoutEffect(() => chat && chats.select(chat), [chats, chat]);
  return chat;
}

/** The queues and the most available colleagues. The known ones show while they load again. */
export function useTeam(): Team | undefined {
  const store = useWorkspace();
  useEffect(() => {
    const reload = () => void store.reloadTeam(MAX_TEAM_AGE_MS);
    reload();
    // A list that was too young to load again may lack a colleague who has just come online.
    const timer = setTimeout(reload, MAX_TEAM_AGE_MS);
    return () => clearTimeout(timer);
  }, [store, store.welcome]);
  return store.team;
}

export interface QueryState<Response> {
  /** The latest answer. It stays while the next one loads. */
  data: Response | undefined;
  error: unknown;
  /** The present request has had no answer yet. */
  isLoading: boolean;
  reload(): void;
}

/** Calls a method, and again after a reconnect, an erasure, or a change of the request or `deps`. */
export function useQuery<Method extends MethodName>(
  method: Method,
  request: ApiRequest<Method> | undefined,
  { deps = [], intervalMs }: { deps?: readonly unknown[]; intervalMs?: number } = {},
): QueryState<ApiResponse<Method>> {
  type Outcome = { key?: string; data?: ApiResponse<Method>; error?: unknown };
  const store = useStaffStore();
  const [outcome, setOutcome] = useState<Outcome>({});
  const key = request && method + JSON.stringify(request);
  const currentKey = useRef(key);
  currentKey.current = key;
  const load = async () => {
    if (!request || currentKey.current !== key) return;
    const next: Outcome = await store.call(method, request).then(
      (data) => ({ key, data }),
      (error) => ({ key, error }),
    );
    const isGone = next.error instanceof HttpError && next.error.status === 404;
    if (currentKey.current === key)
      setOutcome((old) => ({ data: old.key === key && !isGone ? old.data : undefined, ...next }));
  };
  const reload = useMemo(() => serialTask(load), [store, key]);
  useLayoutEffect(() => void reload(), [reload, ...deps]);
  useFrames(({ welcome }) => welcome && (store.hasReconnected || outcome.error) && reload());
  useErasures(reload);
  useEffect(() => {
    if (!intervalMs) return;
    const timer = setInterval(() => document.hidden || reload(), intervalMs);
    return () => clearInterval(timer);
  }, [reload, intervalMs]);
  const isAnswered = outcome.key === key;
  return {
    data: request && outcome.data,
    error: isAnswered ? outcome.error : undefined,
    isLoading: request !== undefined && !isAnswered,
    reload,
  };
}
