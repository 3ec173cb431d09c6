// Gets an authorization code in a second window, with PKCE. The server exchanges the code, so the
// browser never sees a token of the mailbox. It stores no secret either.

import type { MailboxOauth } from "@frontdesk/client/api";
import { parseWebAddress } from "../../../../ui/text/links";
import { getBaseUrl } from "../../../navigation/base-url";
import { createOauthState, waitForOauthAnswer } from "../../../navigation/oauth-window";
import { authorizationUrl } from "./providers";
import { t } from "./texts";

/** Its message is for the person who signs in. */
export class OauthSignInError extends Error {}

export const getRedirectUri = () => `${getBaseUrl()}/`;

/** Browsers open the window only during a click. Gives `undefined` once `signal` aborts. */
export async function signInToMailbox(
  client: MailboxOauth,
  parameters: Record<string, string>,
  signal: AbortSignal,
): Promise<MailboxOauth | undefined> {
  const endpoint = parseWebAddress(authorizationUrl(client.tokenUrl ?? ""));
  if (!endpoint || !isSecureContext) throw new OauthSignInError(t("needsHttps"));
  const popup = window.open("", "_blank", "popup,width=520,height=680");
  if (!popup) throw new OauthSignInError(t("popupBlocked"));

  const state = createOauthState();
  const answering = waitForOauthAnswer(state, signal);
  const codeVerifier = encodeBase64Url(crypto.getRandomValues(new Uint8Array(32)));
  const hash = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(codeVerifier));
  const query = new URLSearchParams({
    ...parameters,
    response_type: "code",
    client_id: client.clientId ?? "",
    redirect_uri: getRedirectUri(),
    state,
    code_challenge: encodeBase64Url(new Uint8Array(hash)),
    code_challenge_method: "S256",
  });
  // The provider's pages must not steer the workspace.
  popup.opener = null;
  popup.location.replace(`${endpoint}?${query}`);

  const answer = await answering;
  if (!answer) return undefined;
  const code = answer.get("code");
  if (code) return { ...client, code, codeVerifier, redirectUri: getRedirectUri() };
  const reason = answer.get("error_description") ?? answer.get("error") ?? "";
  throw new OauthSignInError(t("signInFailed", { reason }));
}

function encodeBase64Url(bytes: Uint8Array): string {
  return btoa(String.fromCharCode(...bytes))
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .replaceAll("=", "");
}
