// Requests from colleagues to this agent: to join a conversation or to read a note that mentions
// the agent. Each is kept until it is answered or dismissed. The browser remembers dismissed ones,
// because the server sends them again to every new page.

import { decodeString, listDecoder } from "@frontdesk/client/decode";
import type { InvitationPush, MentionPush } from "@frontdesk/client/staff";
import { readStoredJson, writeStoredJson } from "../../../ui/browser-storage";
import { t } from "../../texts";

export interface StaffRequest {
  kind: "invitation" | "mention";
  conversationId: string;
  colleagueName: string;
  text: string;
  /** Only for invitations: the visitor's name. */
  visitorName: string;
  queue: string;
  /** Only for invitations: the visitor's message. */
  preview: string;
  /** Position of the request in the conversation; 0 when not known. */
  seq: number;
}

/** When there are more, the oldest is removed. */
const MAX_STAFF_REQUESTS = 20;
/** Dismissed requests that are remembered. When there are more, the oldest is forgotten. */
const MAX_DISMISSED_REQUESTS = 100;
const DISMISSED_REQUESTS_KEY = "frontdesk:dismissed-requests:";

export class StaffRequestList {
  /** The newest comes first. */
  requests: readonly StaffRequest[] = [];
  readonly #storageKey: string;

  /** Dismissed requests are remembered separately for each agent. */
  constructor(agentId: string) {
    this.#storageKey = DISMISSED_REQUESTS_KEY + agentId;
  }

  /** Returns the request, unless it repeats one that is listed or dismissed. */
  addRequest(kind: StaffRequest["kind"], push: InvitationPush & MentionPush) {
    const request: StaffRequest = {
      kind,
      conversationId: push.conversationId,
      colleagueName: push.by?.name || t("aColleague"),
      text: push.note ?? push.text ?? "",
      visitorName: push.visitor?.name ?? "",
      queue: push.queue ?? "",
      preview: push.preview ?? "",
      seq: push.seq ?? 0,
    };
    const knownIds = [...this.requests.map(staffRequestId), ...this.#dismissedRequestIds()];
    if (push.isRepeat && knownIds.includes(staffRequestId(request))) return undefined;
    this.#removeRequest(request);
    this.requests = [request, ...this.requests].slice(0, MAX_STAFF_REQUESTS);
    return request;
  }

  #removeRequest({ kind, conversationId }: StaffRequest): void {
    this.requests = this.requests.filter(
      (other) => other.kind !== kind || other.conversationId !== conversationId,
    );
  }

  /** Dismisses a request for good. */
  dismissRequest(request: StaffRequest): void {
    this.#removeRequest(request);
    const others = this.#dismissedRequestIds().filter((id) => id !== staffRequestId(request));
    writeStoredJson(
      "localStorage",
      this.#storageKey,
      [...others, staffRequestId(request)].slice(-MAX_DISMISSED_REQUESTS),
    );
  }

  /** Call this when another tab may have dismissed some. */
  removeDismissedRequests(): void {
    const dismissed = this.#dismissedRequestIds();
    this.requests = this.requests.filter((one) => !dismissed.includes(staffRequestId(one)));
  }

  #dismissedRequestIds(): string[] {
    return readStoredJson("localStorage", this.#storageKey, listDecoder(decodeString)) ?? [];
  }

  /** Removes the requests of a conversation that the agent has joined or that is over. */
  removeConversationRequests(conversationId: string): void {
    this.requests = this.requests.filter((other) => other.conversationId !== conversationId);
  }
}

function staffRequestId({ kind, conversationId, seq }: StaffRequest): string {
  return `${kind}:${conversationId}:${seq}`;
}

export function staffRequestTitle({ kind, colleagueName }: StaffRequest): string {
  return t(kind === "invitation" ? "asksToJoin" : "mentionsYou", { name: colleagueName });
}
