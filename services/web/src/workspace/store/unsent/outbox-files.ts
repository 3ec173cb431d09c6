// Remembers the files of the messages in the outbox, which has only their ids. A message that waits
// or is held back can then show them, and give them back to the draft.

import { decodeId, listDecoder, messageDecoder } from "@frontdesk/client/decode";
import type { ChatClient } from "@frontdesk/client/staff";
import { readStoredJson, writeStoredJson } from "../../../ui/browser-storage";
import { decodeStoredFiles, type StoredFile } from "../../../ui/files/stored-files";

interface MessageFiles {
  id: string;
  conversationId: string;
  files: StoredFile[];
}

const decodeMessages = listDecoder(
  messageDecoder(
    { id: decodeId, conversationId: decodeId, files: decodeStoredFiles },
    "id",
    "conversationId",
    "files",
  ),
);

export class OutboxFiles {
  readonly #client: ChatClient;
  readonly #key: string;
  #messages: MessageFiles[];

  constructor(client: ChatClient, site: string, agentId: string) {
    this.#client = client;
    this.#key = `frontdesk:workspace:outbox-files:${site}/${agentId}`;
    this.#messages = readStoredJson("sessionStorage", this.#key, decodeMessages) ?? [];
  }

  listFiles(id: string | undefined): StoredFile[] {
    return this.#messages.find((message) => message.id === id)?.files ?? [];
  }

  /** The message must be in the outbox already. */
  keepFiles(message: MessageFiles): void {
    if (message.files.length > 0) this.#replace([...this.#messages, message]);
  }

  followOutbox(): void {
    const kept = this.#messages.filter(({ id, conversationId }) =>
      this.#client.outbox.getConversationEntries(conversationId).some((entry) => entry.id === id),
    );
    if (kept.length < this.#messages.length) this.#replace(kept);
  }

  #replace(messages: MessageFiles[]): void {
    this.#messages = messages;
    writeStoredJson("sessionStorage", this.#key, messages.length > 0 ? messages : undefined);
  }
}
