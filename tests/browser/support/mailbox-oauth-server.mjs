// A certified OAuth server (oidc-provider) in the place of Google. A login name is an email address.

import { once } from "node:events";
import { createServer } from "node:http";
import { Provider } from "oidc-provider";
import { OIDC_CLIENT } from "./openid-provider.mjs";

const MAILBOX_SCOPE = "https://mail.google.com/";
const TOKEN_INFO_PATH = "/tokeninfo/";

/** The only client is Frontdesk at `origin`. Dovecot appends a token to `tokenInfoUrl`. */
export async function startMailboxOauthServer(origin) {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const issuer = `http://127.0.0.1:${server.address().port}`;
  const client = {
    client_id: OIDC_CLIENT.id,
    client_secret: OIDC_CLIENT.secret,
    redirect_uris: [`${origin}/`],
    grant_types: ["authorization_code", "refresh_token"],
    token_endpoint_auth_method: "client_secret_post",
  };
  const provider = new Provider(issuer, {
    clients: [client],
    routes: { authorization: "/authorize" },
    scopes: ["offline_access", MAILBOX_SCOPE],
    pkce: { required: () => true },
    issueRefreshToken: () => true,
    cookies: { keys: ["only for this test"] },
    findAccount: (_, login) => ({ accountId: login, claims: () => ({ sub: login }) }),
  });

  const handle = provider.callback();
  server.on("request", async (request, response) => {
    // A provider may cut its window off from the opener.
    response.setHeader("cross-origin-opener-policy", "same-origin");
    if (!request.url.startsWith(TOKEN_INFO_PATH)) return handle(request, response);
    const token = await provider.AccessToken.find(request.url.slice(TOKEN_INFO_PATH.length));
    response.writeHead(token?.scopes.has(MAILBOX_SCOPE) ? 200 : 401, { "content-type": "application/json" });
    response.end(JSON.stringify({ email: token?.accountId }));
  });
  return {
    tokenUrl: `${issuer}/token`,
    tokenInfoUrl: issuer + TOKEN_INFO_PATH,
    stop: () => server.close().closeAllConnections(),
  };
}
