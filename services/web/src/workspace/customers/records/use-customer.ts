// Reads a customer's record. The cached one shows at once, and the server's replaces it.

import { type Customer, HttpError } from "@frontdesk/client/api";
import type { OfferPush, Welcome } from "@frontdesk/client/staff";
import { useEffect, useState } from "preact/hooks";
import { useStore } from "../../../ui/observable-store";
import { customerCache } from "../../store/chat/customer-name";
import type { StaffChat } from "../../store/chat/staff-chat";
import type { StaffStore } from "../../store/staff-store";
import { useErasures, useStaffStore, useWorkspace } from "../../store/use-workspace";

/** The audit log records each read, so the parts of one page share a call. */
const runningReads = new Map<string, Promise<void>>();

/** The connection and the server's time of each record's read. */
const recordReads = new WeakMap<Customer, { welcome: Welcome | undefined; atMs: number }>();

/** The server copies what a customer tells into the record within this time. */
const RECORD_DELAY_MS = 2_000;

/**
 * `id` is that of the record, or of one of its visitors. `toldAt` is when they last gave details.
 * `isToldByStart` says that these came with the start of a conversation. The server copies those of
 * a live chat before it answers a read, so a read for the offer has them already.
 */
export function useCustomer(id: string | undefined, toldAt = "", isToldByStart = false) {
  const store = useWorkspace();
  const [failure, setFailure] = useState<{ id: string; error: unknown }>();
  const reload = () => {
    if (!id) return;
    shareRead(store, id).then(
      () => setFailure(undefined),
      (error) => setFailure({ id, error }),
    );
  };
  useEffect(() => (id ? customerCache.markAsShown(id) : undefined), [id]);
  // A read that is on its way may be older than the erasure.
  useErasures(() => Promise.allSettled([runningReads.get(id ?? "")]).then(reload));
  const mayBeBehind = () => store.serverTimeMs() - Date.parse(toldAt) < 2 * RECORD_DELAY_MS;
  const copiedAtMs = toldAt ? Date.parse(toldAt) + (isToldByStart ? 0 : RECORD_DELAY_MS) : 0;
  useEffect(() => {
    const isCurrent = wasReadSince(store, id, mayBeBehind() ? 0 : copiedAtMs);
    if (!isCurrent || !findShownLiveChat(store, id)) reload();
  }, [id, store.welcome]);
  useEffect(() => {
    // The timer may fire just after the agent has opened another chat, so this is decided now.
    const isLiveChat = findShownLiveChat(store, id) !== undefined;
    const reloadIfBehind = () => (isLiveChat && wasReadSince(store, id, copiedAtMs)) || reload();
    const timer = mayBeBehind() ? setTimeout(reloadIfBehind, RECORD_DELAY_MS) : undefined;
    return () => clearTimeout(timer);
  }, [id, toldAt]);
  const error = failure?.id === id ? failure?.error : undefined;
  return { customer: useStore(customerCache).get(id), error, isMissing: isMissing(error), reload };
}

/**
 * Reads the record for an offer, so that the accepted chat can keep it. A busy tab's estimate of the
 * server's time lags by seconds, but the read is certainly later than the chat's start.
 */
export function useOfferedCustomer({ visitor, waitingSince = "" }: OfferPush): void {
  const store = useWorkspace();
  useEffect(() => {
    // The card has the visitor's own name meanwhile, and the accepted chat reads again.
    if (visitor?.id) shareRead(store, visitor.id, Date.parse(waitingSince) || 0).catch(() => {});
  }, [visitor?.id, store.welcome]);
}

/**
 * The agent's own live chat with this visitor, if it is on the screen. An agent switches between
 * such chats for each reply, so a return loads no more than staying would have.
 */
export function findShownLiveChat({ chats }: StaffStore, visitorId = ""): StaffChat | undefined {
  const chat = chats.selected;
  const isOwnLiveChat = chat?.isOwn && chat.phase === "CONVERSATION_PHASE_ASSIGNED";
  return isOwnLiveChat && chat.visitor.id === visitorId ? chat : undefined;
}

function wasReadSince(store: StaffStore, id: string | undefined, sinceMs: number): boolean {
  const cached = customerCache.get(id);
  const read = cached && recordReads.get(cached);
  return read !== undefined && read.welcome === store.welcome && read.atMs >= sinceMs;
}

/** No frame announces a colleague's edit. Another name in a list shows that the record is old. */
export function useRenameCheck({ id = "", name }: { id?: string; name?: string } = {}): void {
  const store = useStaffStore();
  useEffect(() => {
    const cached = customerCache.get(id);
    if (name && cached && cached.displayName !== name) shareRead(store, id).catch(() => {});
  }, [id, name]);
}

function shareRead(store: StaffStore, id: string, earliestMs = 0): Promise<void> {
  const read =
    runningReads.get(id) ??
    readCustomer(store, id, earliestMs).finally(() => runningReads.delete(id));
  runningReads.set(id, read);
  return read;
}

async function readCustomer(
  store: StaffStore,
  customerId: string,
  earliestMs: number,
): Promise<void> {
  store.ended.addEventListener("abort", customerCache.clear);
  const cached = customerCache.get(customerId);
  const read = { welcome: store.welcome, atMs: Math.max(store.serverTimeMs(), earliestMs) };
  try {
    const customer = await store.call("GetCustomer", { customerId });
    recordReads.set(customer, read);
    const isEditedMeanwhile = customerCache.get(customerId) !== cached;
    if (!isEditedMeanwhile && !store.ended.aborted) customerCache.add(customer, customerId);
  } catch (error) {
    if (isMissing(error)) customerCache.remove(cached);
    throw error;
  }
}

function isMissing(error: unknown): boolean {
  return error instanceof HttpError && [400, 403, 404].includes(error.status);
}
