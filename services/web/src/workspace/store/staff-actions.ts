// The staff's actions on conversations, as requests. A failed request shows an error message.

import {
  type ClientRequest,
  type OutboxRequest,
  Rejected,
  type RequestKind,
  retryDelayMs,
  type ServerFrame,
} from "@frontdesk/client/staff";
import { requestErrorText } from "../problems/request-error-texts";
import type { StaffChat } from "./chat/staff-chat";
import type { StaffStore } from "./staff-store";

export class StaffActions {
  readonly #store: StaffStore;

  constructor(store: StaffStore) {
    this.#store = store;
  }

  /** Sends a request. Returns undefined after it has shown an error message. */
  async sendOrShowError(request: ClientRequest): Promise<ServerFrame | undefined> {
    try {
      const reply = await this.#store.client.sendRequest(request);
      this.#store.notifyChange();
      return reply;
    } catch (error) {
      this.showRequestError(getRequestKind(request), error);
      return undefined;
    }
  }

  /** Like `sendOrShowError`, but without an error message. */
  sendOrIgnoreError(request: ClientRequest): Promise<ServerFrame | undefined> {
    return this.#store.client.sendRequest(request).catch(() => undefined);
  }

  /**
   * Repeats a request until the server answers or rejects it for good, which shows an error
   * message. For requests that a page depends on. Also returns undefined when the connection ends,
   * because the next connection asks again.
   */
  async sendUntilAnswered(request: ClientRequest): Promise<ServerFrame | undefined> {
    const { welcome } = this.#store;
    for (let attempt = 0; welcome === this.#store.welcome; attempt += 1) {
      try {
        return await this.#store.client.sendRequest(request);
      } catch (error) {
        if (!(error instanceof Rejected)) return undefined;
        if (!error.retryable) {
          this.showRequestError(getRequestKind(request), error);
          return undefined;
        }
        await sleep(error.retryAfterMs + retryDelayMs(attempt, Math.random));
      }
    }
    return undefined;
  }

  showRequestError(kind: RequestKind, error: unknown): void {
    this.#store.showToast(requestErrorText(error, kind));
  }

  // ---- Conversations ------------------------------------------------------

  async loadEarlierEvents(chat: StaffChat): Promise<void> {
    const afterSeq = chat.events[0]?.seq ?? 0;
    const request = { conversationId: chat.id, afterSeq, limit: 100, backwards: true };
    const reply = await this.sendOrShowError({ getHistory: request });
    if (!reply) return;
    const events = (reply.history?.events ?? []).map((push) => push.event);
    chat.addEarlierEvents(events, reply.history?.hasMore ?? false);
    this.#store.notifyChange();
  }

  /** For a long conversation, which is loaded from near its end. */
  async loadStartEvent(chat: StaffChat): Promise<void> {
    const reply = await this.sendOrIgnoreError({
      getHistory: { conversationId: chat.id, limit: 1 },
    });
    chat.applyStartEvent(reply?.history?.events?.[0]?.event);
    this.#store.notifyChange();
  }

  /** Whether the server has accepted the request. */
  async trySend(request: ClientRequest): Promise<boolean> {
    return (await this.sendOrShowError(request)) !== undefined;
  }
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

export function getRequestKind(request: ClientRequest | OutboxRequest): RequestKind {
  return Object.keys(request)[0] as RequestKind;
}
