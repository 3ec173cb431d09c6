import { expect, it } from "vitest";
import {
  createConnectionDraft,
  kindOfMailbox,
  toConnectRequest,
  withAddress,
} from "./connection-draft";
import { authorizationUrl, OAUTH_PROVIDERS } from "./providers";

it("suggests the servers of the address only while it names their provider", () => {
  const known = withAddress(createConnectionDraft("password"), "kim@Web.de");

  expect(known.imap?.host).toBe("imap.web.de");
  expect(withAddress(known, "kim@web.dev").imap?.host).toBe("");
});

it("keeps the servers that somebody has chosen", () => {
  const typed = { ...createConnectionDraft("password"), imap: { host: "mail.shop.example" } };

  expect(withAddress(typed, "kim@gmail.com").imap).toBe(typed.imap);
  expect(withAddress(createConnectionDraft("forwarding"), "kim@gmail.com").imap).toBeUndefined();
});

it("reads old emails from local midnight", () => {
  const draft = { ...createConnectionDraft("password"), readSince: "2026-03-01" };

  expect(toConnectRequest(draft).readSince).toBe(new Date(2026, 2, 1).toISOString());
});

it.each([
  ["google", "https://accounts.google.com/o/oauth2/v2/auth"],
  ["microsoft", "https://login.microsoftonline.com/shop.example/oauth2/v2.0/authorize"],
] as const)("finds the sign-in of %s again from its token URL", (kind, expected) => {
  const oauthTokenUrl = OAUTH_PROVIDERS[kind].tokenUrl("kim@shop.example");

  expect(kindOfMailbox({ oauthTokenUrl })).toBe(kind);
  expect(authorizationUrl(oauthTokenUrl)).toBe(expected);
});
