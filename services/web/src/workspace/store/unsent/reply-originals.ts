// Keeps the agent's own words for each translated reply in the outbox, also over a reload. They
// follow as a note only once their translation is stored.

import { decodeId, decodeString, listDecoder, messageDecoder } from "@frontdesk/client/decode";
import type { ChatClient, OutboxRequest } from "@frontdesk/client/staff";
import { readStoredJson, writeStoredJson } from "../../../ui/browser-storage";

type Original = Record<"id" | "conversationId" | "text" | "language", string>;

const FIELDS = {
  id: decodeId,
  conversationId: decodeId,
  text: decodeString,
  language: decodeString,
};
const decodeOriginals = listDecoder(
  messageDecoder(FIELDS, "id", "conversationId", "text", "language"),
);

export class ReplyOriginals {
  readonly #client: ChatClient;
  readonly #key: string;
  readonly #originals = new Map<string, Original>();

  /** The client's outbox must be restored first. */
  constructor(client: ChatClient, site: string, agentId: string) {
    this.#client = client;
    this.#key = `frontdesk:workspace:originals:${site}/${agentId}`;
    for (const original of readStoredJson("sessionStorage", this.#key, decodeOriginals) ?? []) {
      const entries = client.outbox.getConversationEntries(original.conversationId);
      const entry = entries.find(({ id }) => id === original.id);
      if (!entry) continue;
      this.keepOriginal(original);
      void this.sendWithOriginal(entry.id, entry.conversationId, entry.request);
    }
    this.#saveOriginals();
  }

  keepOriginal(original: Original): void {
    this.#originals.set(original.id, original);
    this.#saveOriginals();
  }

  takeOriginal(id: string): Original | undefined {
    const original = this.#originals.get(id);
    if (this.#originals.delete(id)) this.#saveOriginals();
    return original;
  }

  async sendWithOriginal(id: string, conversationId: string, request: OutboxRequest) {
    const seq = await this.#client.addToOutbox(id, conversationId, request).catch(() => 0);
    const original = seq && this.takeOriginal(id);
    if (!original) return;
    const clientMsgId = `original:${seq}`;
    const addNote = {
      conversationId,
      clientMsgId,
      text: original.text,
      translatedSeq: seq,
      translationLanguage: original.language,
    };
    void this.#client.addToOutbox(clientMsgId, conversationId, { addNote });
  }

  #saveOriginals(): void {
    const all = [...this.#originals.values()];
    writeStoredJson("sessionStorage", this.#key, all.length > 0 ? all : undefined);
  }
}
