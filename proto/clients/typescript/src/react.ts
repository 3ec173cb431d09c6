/**
 * Hooks for React 18 and newer. They also work while a server renders the page.
 *
 * @module @frontdesk/client/react
 */

import { useEffect, useState, useSyncExternalStore } from "react";
import type { ChatState, Message } from "./chat-types.js";
import type { Conversation } from "./conversation.js";
import type { FrontdeskApp } from "./frontdesk-app.js";
import type { InboxState } from "./inbox-types.js";
import type { Thread, ThreadOptions } from "./thread.js";

/** A `Frontdesk` or an `Agent`. */
export interface StateSource<State> {
  readonly state: State;
  subscribe(listener: () => void): () => void;
}

/** The result of `useChat`. */
export interface ChatView {
  /** Empty without a chat. */
  readonly messages: readonly Message[];
  /** `undefined` without a chat. */
  readonly state: ChatState | undefined;
}

const NO_MESSAGES: readonly Message[] = [];
const subscribeToNothing = () => () => {};

/** Renders the component again when the chat changes. */
export function useChat(chat: Conversation | undefined): ChatView {
  const subscribe = chat?.subscribe ?? subscribeToNothing;
  const getMessages = () => chat?.messages ?? NO_MESSAGES;
  const getState = () => chat?.state;
  return {
    messages: useSyncExternalStore(subscribe, getMessages, getMessages),
    state: useSyncExternalStore(subscribe, getState, getState),
  };
}

/** Returns the rows and the total of an inbox, such as `app.inbox`, and follows them. */
export function useInbox(inbox: StateSource<InboxState>): InboxState {
  return useConnection(inbox);
}

/**
 * Keeps a thread open while the component is mounted. `thread` is `undefined` until the client knows
 * the person. Another id, key or customer opens another thread, and the other options do not.
 */
export function useThread(
  app: FrontdeskApp,
  options: ThreadOptions,
): ChatView & { readonly thread: Thread | undefined } {
  const customerId = useConnection(app).customer?.id;
  const name = JSON.stringify([options.id, options.key, options.siteKey, customerId]);
  const [opened, setOpened] = useState<{ name: string; thread: Thread }>();

  // biome-ignore lint/correctness/useExhaustiveDependencies: callers write the options inline.
  useEffect(() => {
    let isMounted = true;
    const opening = app.openThread(options);
    // It only rejects when the client has stopped, which `useConnection` reports.
    opening.then((thread) => isMounted && setOpened({ name, thread })).catch(() => {});
    return () => {
      isMounted = false;
      opening.then((thread) => thread.close()).catch(() => {});
    };
  }, [app, name]);

  const thread = opened?.name === name ? opened.thread : undefined;
  return { ...useChat(thread), thread };
}

/** Returns the client's `state`, with the connection and the current chat, and follows it. */
export function useConnection<State>(client: StateSource<State>): State {
  const getState = () => client.state;
  return useSyncExternalStore(client.subscribe, getState, getState);
}
