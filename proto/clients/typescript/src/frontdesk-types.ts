// The public types of a visitor's client. This file contains no code.

import type { Chat } from "./chat.js";
import type { ConnectionOptions, ConnectionState } from "./connection/connection-types.js";
import type { Rejected } from "./errors.js";
import type {
  ConsentText,
  MessageData,
  Participant,
  SignedCustomer,
  Welcome,
} from "./generated/schema.js";
import type { StorageChoice } from "./storage.js";

/**
 * The customer who is signed in to the shop: a JWT from the shop's back end, or a function that
 * returns one. The client calls the function again before the JWT ends. `null` or an empty text
 * means that nobody is signed in. If the function throws, the client tries again later.
 */
export type Identity = string | null | (() => MaybeJwt | Promise<MaybeJwt>);
type MaybeJwt = string | null | undefined;

/** The options of `new Frontdesk`. */
export interface FrontdeskOptions extends ConnectionOptions {
  /** The site's public key, `pk_…`. */
  siteKey: string;
  /** Without it, the visitor is anonymous unless another open tab has identified them. */
  identity?: Identity | undefined;
  /**
   * The secret of an email's link, instead of `identity`. The client can then open only that link's
   * conversation. `siteKey` only names its storage, and must differ from that of other clients.
   */
  conversationLink?: string | undefined;
  /** Keeps the token, the chat's id and unsent messages. Default: `local`. */
  storage?: StorageChoice | undefined;
}

/** A snapshot of the client. Each change creates a new object. */
export interface FrontdeskState extends ConnectionState {
  /** False until the client knows the person. Until then, `chat` is not set. */
  readonly ready: boolean;
  /** The current chat. It comes back after a reload, and all tabs have the same one. */
  readonly chat?: Chat | undefined;
  /** The visitor, after the first connection. */
  readonly me?: Participant | undefined;
  /** Whether the server has accepted a JWT for this visitor. */
  readonly identified: boolean;
  /** The customer's data from the accepted JWT. */
  readonly customer?: SignedCustomer | undefined;
  /** The text that the visitor must accept before a chat starts. Call `connect` to load it. */
  readonly consent?: ConsentText | undefined;
  /** The longest text of a message, in bytes of UTF-8. */
  readonly maxTextBytes: number;
  /** The server's last greeting, with all its settings for this site. */
  readonly welcome?: Welcome | undefined;
}

/** The options of `Frontdesk.start`. */
export interface StartOptions {
  /** The first message, at most 32 KiB of UTF-8. */
  text?: string | undefined;
  /** Cards, or data of your own, for the first message. */
  data?: MessageData | undefined;
  /** The title in the customer's inbox, which the staff sees as the subject. */
  title?: string | undefined;
  /** In place of `text`: a label from `quickReplies` of the call `DescribeWidgetHome`. */
  quickReply?: string | undefined;
  /** Default: the site's routes choose the queue. */
  queue?: string | undefined;
  /** The visitor's display name. It is cut to 80 characters. */
  name?: string | undefined;
  /** Details for the agent: at most 32, with values of at most 1,024 bytes. */
  attributes?: Record<string, string> | undefined;
  /** The address of the page. The client never reads it from `location` by itself. */
  page?: string | undefined;
  /** The last 20 addresses up to `page`, for sites with `widget.show_visited_pages`. */
  visitedPages?: string[] | undefined;
  /** A BCP 47 tag, such as `de-CH`. */
  language?: string | undefined;
  /** The visitor's time zone, such as `Europe/Zurich`. The agent sees the local time. */
  timeZone?: string | undefined;
  /** How the visitor came, such as `web`: 1–32 characters of `a-z0-9-`. */
  channel?: string | undefined;
  /** An invitation of the site that the visitor has accepted. Its text becomes the first message. */
  invitation?: { rule: string; variant: string } | undefined;
  /** `state.consent.version`, after the visitor has accepted that text. */
  consentVersion?: string | undefined;
}

/** A problem that does not stop the chat. */
export interface Warning {
  /**
   * `identity-rejected`: the JWT was rejected or could not be fetched. `storage`: the storage is
   * full or forbidden. `server`: the server has corrected a mistake, such as an unknown queue.
   * `unreachable`: three attempts in a row to connect have failed, and the client keeps trying.
   * `seller-stopped`: a seller's site has rejected the app. Its messages wait, and it tries again.
   */
  readonly code: "identity-rejected" | "storage" | "server" | "unreachable" | "seller-stopped";
  /** The key of the seller's site, if the problem is there. */
  readonly siteKey?: string;
  /** Why a seller's site has rejected the app, such as with the reason `site_suspended`. */
  readonly error?: Rejected;
  /** For developers, in English. */
  readonly message: string;
}

/** The events of `Frontdesk.on`, with the value that a listener receives. */
export interface FrontdeskEvents {
  /** A problem that does not stop the chat. Without a listener it goes to `console.warn`. */
  warning: Warning;
  /** The client has stopped and does not reconnect by itself. See `state.stopReason`. */
  error: Rejected;
  /** The person has logged out or changed, here or in another tab. Delete drafts and the like. */
  reset: undefined;
}
