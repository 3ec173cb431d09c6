// The values of a mailbox's connection form, and the request that they make. Pure.

import type { ApiRequest, Mailbox, MailboxServer } from "@frontdesk/client/api";
import { findProviderOfAddress, OAUTH_PROVIDERS, OTHER_PROVIDER } from "./providers";

export const CONNECTION_KINDS = ["google", "microsoft", "password", "forwarding"] as const;

export type ConnectionKind = (typeof CONNECTION_KINDS)[number];

export interface ConnectionTexts {
  address?: string;
  user?: string;
  folder?: string;
  password?: string;
  tokenUrl?: string;
  clientId?: string;
  clientSecret?: string;
  /** A day in the browser's time zone, such as `2026-03-01`. */
  readSince?: string;
  /** A day too. */
  secretExpiresOn?: string;
}

export interface ConnectionDraft extends ConnectionTexts {
  imap?: MailboxServer;
  smtp?: MailboxServer;
}

export function kindOfMailbox({ imap, oauthTokenUrl }: Mailbox): ConnectionKind {
  if (oauthTokenUrl) return oauthTokenUrl.includes("microsoft") ? "microsoft" : "google";
  return imap ? "password" : "forwarding";
}

export function findOauthProvider(kind: ConnectionKind) {
  return kind === "google" || kind === "microsoft" ? OAUTH_PROVIDERS[kind] : undefined;
}

/** Keeps only the address of a mailbox that is connected in another way. */
export function createConnectionDraft(kind: ConnectionKind, saved?: Mailbox): ConnectionDraft {
  if (saved && kindOfMailbox(saved) === kind) {
    const { address, imap, smtp, user, folder, oauthTokenUrl, oauthClientId } = saved;
    return { address, imap, smtp, user, folder, tokenUrl: oauthTokenUrl, clientId: oauthClientId };
  }

  const { imap, smtp } = findOauthProvider(kind) ?? OTHER_PROVIDER;
  return withAddress(kind === "forwarding" ? {} : { imap, smtp }, saved?.address);
}

/** Also fills in the servers of a known provider, unless somebody has chosen others. */
export function withAddress(draft: ConnectionDraft, address = ""): ConnectionDraft {
  const providerOf = (text = "") => findProviderOfAddress(text) ?? OTHER_PROVIDER;
  const suggested = providerOf(draft.address);
  const isUntouched = draft.imap === suggested.imap && draft.smtp === suggested.smtp;
  const { imap, smtp } = isUntouched ? providerOf(address) : draft;
  return { ...draft, address, imap, smtp };
}

export function toConnectRequest(draft: ConnectionDraft): ApiRequest<"ConnectMailbox"> {
  const { address, imap, smtp, user, folder, password } = draft;
  if (!imap && !smtp) return { address };
  return { address, imap, smtp, user, folder, password, readSince: toStartOfDay(draft.readSince) };
}

export function toStartOfDay(day: string | undefined): string | undefined {
  return day && new Date(`${day}T00:00`).toJSON();
}
