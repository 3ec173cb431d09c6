// The chat client with the decoders of the staff.

import { decodeServerBatch } from "../wire/staff-decoders.js";
import { BaseChatClient } from "./chat-client.js";
import type { ChatClientOptions } from "./chat-client-types.js";

/**
 * The layer below `Agent`, for programs that keep their own model of conversations, such as the
 * agent console. It connects, resumes, heals gaps and sends the outbox.
 */
export class ChatClient extends BaseChatClient {
  constructor(options: ChatClientOptions) {
    super(options, decodeServerBatch);
  }
}
