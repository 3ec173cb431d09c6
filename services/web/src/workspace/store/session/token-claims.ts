// Reads from a token who is signed in.

import { decodeDouble, decodeJson, decodeString, messageDecoder } from "@frontdesk/client/decode";

const MAX_CLAIMS_LENGTH = 8 * 1024;

const decodeClaims = messageDecoder({
  sub: decodeString,
  name: decodeString,
  site: decodeString,
  role: decodeString,
  iat: decodeDouble,
  exp: decodeDouble,
  basis: messageDecoder({ platform_sign_in: decodeDouble }),
});

/** Only for display: the server checks the token with each call. */
export function readTokenClaims(token: string) {
  try {
    const binary = atob((token.split(".")[1] ?? "").replaceAll("-", "+").replaceAll("_", "/"));
    const bytes = Uint8Array.from(binary, (character) => character.charCodeAt(0));
    return decodeJson(new TextDecoder().decode(bytes), decodeClaims, MAX_CLAIMS_LENGTH) ?? {};
  } catch {
    return {};
  }
}
