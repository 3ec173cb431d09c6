// The public types of a customer's inbox. This file contains no code.

import type { ChatState } from "./chat-types.js";
import type { Rejected } from "./errors.js";
import type { Participant } from "./generated/schema.js";

/** A snapshot of the inbox. Each change creates a new object. */
export interface InboxState {
  /** False until the first page has arrived. Without a connection, the last rows stay. */
  readonly loaded: boolean;
  /** The loaded conversations. The one with the newest message comes first. */
  readonly rows: readonly InboxRow[];
  /** The unread replies in all conversations, also in those that are not loaded. This is the badge. */
  readonly unreadTotal: number;
  /** There are older conversations, which `loadMore` fetches. */
  readonly hasMore: boolean;
  /**
   * Why the server shows no inbox, such as with the reason `upgrade_unfinished`. The next connection
   * asks again.
   */
  readonly error?: Rejected | undefined;
}

/** One conversation in the inbox. */
export interface InboxRow {
  /** The conversation's id. */
  readonly id: string;
  /** The key of a thread, such as `order:1001`; empty if it has none. */
  readonly key: string;
  /** The title from its start, or else the customer's first words. May be empty. */
  readonly title: string;
  /** In a marketplace, the key of the seller's site, which `openThread` needs. Otherwise empty. */
  readonly siteKey: string;
  /** In a marketplace, the seller's name. Otherwise empty. */
  readonly siteTitle: string;
  /** The attributes from its start. */
  readonly attributes: Readonly<Record<string, string>>;
  /** The replies that the customer has read on none of their devices. */
  readonly unread: number;
  /** The time of the last message, or else of the start, in milliseconds since 1970. */
  readonly timeMs: number;
  /** The state in the customer's words. */
  readonly customerState: NonNullable<ChatState["customerState"]>;
  /** Absent before the first message. */
  readonly lastMessage?: MessagePreview | undefined;
}

/** The newest message of a conversation, as a list shows it. */
export interface MessagePreview {
  readonly seq: number;
  /** Milliseconds since 1970. */
  readonly timeMs: number;
  readonly by: Participant;
  /** Whether the customer wrote it. */
  readonly own: boolean;
  /** Its first 200 bytes as plain text, after any edit. */
  readonly text: string;
  readonly hasFiles: boolean;
  /** It was removed, so it has no text. */
  readonly removed: boolean;
}
