// A certified OpenID provider (oidc-provider) on loopback with the accounts of a test. It uses the
// provider's own development pages.

import { createServer } from "node:http";
import { Provider } from "oidc-provider";

export const OIDC_CLIENT = { id: "frontdesk", secret: "only-for-this-test-0123456789" };

/**
 * `accounts` contains `{ email, email_verified, name, groups }` by login name. The only client is
 * Frontdesk at `origin`.
 */
export async function startOpenIdProvider(origin, accounts) {
  const server = createServer((request, response) => handle(request, response));
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  const issuer = `http://127.0.0.1:${server.address().port}`;
  const provider = new Provider(issuer, {
    clients: [
      {
        client_id: OIDC_CLIENT.id,
        client_secret: OIDC_CLIENT.secret,
        redirect_uris: [`${origin}/auth/oidc/callback`],
        response_types: ["code"],
        grant_types: ["authorization_code"],
      },
    ],
    claims: {
      openid: ["sub"],
      email: ["email", "email_verified"],
      profile: ["name"],
      groups: ["groups"],
    },
    scopes: ["openid", "email", "profile", "groups"],
    pkce: { required: () => true },
    cookies: { keys: ["only for this test"] },
    findAccount: (_, login) =>
      accounts[login] && { accountId: login, claims: () => ({ sub: login, ...accounts[login] }) },
  });
  const handle = provider.callback();
  return {
    issuer,
    async stop() {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

/** Answers requests of the provider's pages for external or missing files. */
export async function stubExternalRequests(context) {
  await context.route(/^https:|\/favicon\.ico$/, (route) => route.fulfill({ body: "" }));
}

/** Signs in on the provider's own pages and accepts its consent form. */
export async function signInAtProvider(page, login) {
  await page.locator("input[name=login]").fill(login);
  await page.locator("input[name=password]").fill("anything");
  await page.getByRole("button", { name: "Sign-in" }).click();
  await page.getByRole("button", { name: "Continue" }).click();
}

/**
 * Follows the redirects from `start` and submits the provider's forms, until an address has a
 * fragment. Returns that `url`, and a `request` function that sends the collected cookies.
 */
export async function signInWithoutPage(start, login) {
  const cookies = new Map();
  const request = async (url, options) => {
    const cookie = [...cookies].map((pair) => pair.join("=")).join("; ");
    const response = await fetch(url, { ...options, headers: { cookie }, redirect: "manual" });
    for (const line of response.headers.getSetCookie()) cookies.set(...line.match(/^(.*?)=([^;]*)/).slice(1));
    return response;
  };
  let url = new URL(start);
  while (!url.hash) {
    let response = await request(url);
    if (response.ok) {
      const [, prompt] = (await response.text()).match(/name="prompt" value="(\w+)"/);
      const body = new URLSearchParams({ prompt, login, password: "anything" });
      response = await request(url, { method: "POST", body });
    }
    const location = response.headers.get("location");
    if (!location) throw new Error(`${url} answered ${response.status}: ${await response.text()}`);
    url = new URL(location, url);
  }
  return { url, request };
}

/** A provider and its client must know each other's address before they start. */
export async function findFreePort() {
  const server = createServer();
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address();
  await new Promise((resolve) => server.close(resolve));
  return port;
}
