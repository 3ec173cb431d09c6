// Runs the recipes in proto/clients/recipes from their own READMEs. wordpress-recipe.test.mjs has
// the slow one.

import assert from "node:assert/strict";
import { randomInt } from "node:crypto";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { test } from "node:test";
import { build } from "esbuild";
import { Liquid } from "liquidjs";
import { compileScript, parse } from "vue/compiler-sfc";
import { openPage, retryUntilPassing } from "../../browser/support/browser.mjs";
import { browser, frontdesk, setUpFixture } from "../../browser/support/fixture.mjs";
import {
  expectAnonymousChat,
  expectChatFollowsSignIn,
  NAMES,
  prepareRecipes,
} from "../../browser/support/recipes.mjs";

const PAGE_START = '<!doctype html><html lang="en"><meta charset="utf-8"><title>Shop</title>';
const MEDIA_TYPES = { css: "text/css", js: "text/javascript" };

let readRecipe;
let sendChatIdentity;

setUpFixture(async () => {
  readRecipe = await prepareRecipes(frontdesk);
  const backEnd = await readRecipe("html", "chat-identity.mjs");
  ({ sendChatIdentity } = await import(`data:text/javascript,${encodeURIComponent(backEnd)}`));
});

/**
 * Starts a shop with its own customers and a session cookie, and opens a browser page. `render` gets
 * the path with its query, and the customer. It returns the content.
 */
async function openShop(t, render, headers = {}) {
  const firstId = randomInt(2 ** 40);
  const customers = Object.fromEntries(
    Object.entries(NAMES).map(([key, name], index) => [
      key,
      { id: firstId + index, name, email: `${key}@shop.example` },
    ]),
  );
  const server = createServer(async (request, response) => {
    const [path, query = ""] = request.url.split("?");
    const customer = customers[request.headers.cookie?.replace("session=", "")];
    if (path === "/chat-identity") return sendChatIdentity(response, customer);
    if (path === "/favicon.ico") return response.writeHead(204).end();
    if (path === "/sign-in" || path === "/sign-out")
      return response.writeHead(303, { "Set-Cookie": `session=${query}`, Location: "/" }).end();
    const type = MEDIA_TYPES[path.split(".")[1]] ?? "text/html";
    response.writeHead(200, { "Content-Type": `${type}; charset=utf-8`, ...headers });
    response.end(await render(request.url, customer));
  });
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { context, page, problems } = await openPage(browser);
  t.after(async () => {
    await context.close();
    server.close();
  });
  return { url: `http://localhost:${server.address().port}`, customers, page, problems };
}

/** For shops that load a new page at each sign-in and sign-out. */
async function checkServerRenderedShop({ url, page, problems }) {
  await expectChatFollowsSignIn(page, {
    signIn: (key) => page.goto(`${url}/sign-in?${key}`),
    signOut: () => Promise.all([page.waitForEvent("load"), page.getByText("Sign out").click()]),
  });
  await expectAnonymousChat(page, url);
  assert.deepEqual(problems, []);
}

/** For applications that stay loaded, and that define `showCustomer`. */
async function checkSinglePageShop({ url, customers, page, problems }) {
  const changeCustomer = (key = "") =>
    page.evaluate(
      async ([key, customer]) => {
        await fetch(`/sign-in?${key}`);
        await showCustomer(customer);
      },
      [key, customers[key]],
    );
  await expectPrefilledQuestion(page, url);
  await expectChatFollowsSignIn(page, { signIn: changeCustomer, signOut: changeCustomer });
  await expectAnonymousChat(page, url);
  assert.equal(await page.locator("frontdesk-chat").count(), 1);
  assert.deepEqual(problems, []);
}

async function expectPrefilledQuestion(page, url) {
  await page.goto(url);
  await page.getByRole("button", { name: "Ask about this article" }).click();
  await retryUntilPassing(async () =>
    assert.match(await page.getByLabel("How can we help?").inputValue(), /article 4711/),
  );
  await page.evaluate(() => frontdesk("close"));
}

/** Bundles `main.jsx`. It may import the other files, and the packages of this folder. */
async function bundle(files, options) {
  const recipeFiles = {
    name: "recipe-files",
    setup({ onResolve, onLoad }) {
      onResolve({ filter: /^\.\// }, ({ path }) =>
        path.slice(2) in files ? { path: path.slice(2), namespace: "recipe" } : undefined,
      );
      onLoad({ filter: /./, namespace: "recipe" }, ({ path }) => ({
        contents: files[path],
        loader: "jsx",
        resolveDir: import.meta.dirname,
      }));
    },
  };
  const { outputFiles } = await build({
    entryPoints: ["./main.jsx"],
    bundle: true,
    write: false,
    jsx: "automatic",
    plugins: [recipeFiles],
    ...options,
  });
  return outputFiles[0].text;
}

function renderApplication(html, script) {
  const page = `${PAGE_START}<div id="app">${html}</div><script src="/app.js"></script>`;
  return (path) => (path === "/app.js" ? script : page);
}

test("the HTML recipe works under its strict content security policy", async (t) => {
  const policy = await readRecipe("html", "Content-Security-Policy");
  const shop = await openShop(t, (path) => readRecipe("html", path.slice(1) || "index.html"), {
    "Content-Security-Policy": policy.replaceAll("\n", " "),
  });
  await expectPrefilledQuestion(shop.page, shop.url);
  await checkServerRenderedShop(shop);
});

test("the React recipe works in strict mode, after rendering on a server", async (t) => {
  const files = {
    "Chat.jsx": await readRecipe("react", "Chat.jsx"),
    "App.jsx": await readRecipe("react", "App.jsx"),
  };
  const onServer = `import { renderToString } from "react-dom/server";
    import { App } from "./App.jsx";
    result.html = renderToString(<App />);`;
  const inBrowser = `import { StrictMode } from "react";
    import { flushSync } from "react-dom";
    import { hydrateRoot } from "react-dom/client";
    import { App } from "./App.jsx";
    const root = hydrateRoot(document.querySelector("#app"), <StrictMode><App /></StrictMode>);
    window.showCustomer = (customer) =>
      flushSync(() => root.render(<StrictMode><App customer={customer} /></StrictMode>));`;
  const serverOptions = { platform: "node", packages: "external" };
  const serverCode = await bundle({ ...files, "main.jsx": onServer }, serverOptions);
  const result = {};
  new Function("require", "result", serverCode)(createRequire(import.meta.url), result);
  const script = await bundle({ ...files, "main.jsx": inBrowser });
  await checkSinglePageShop(await openShop(t, renderApplication(result.html, script)));
});

test("the Vue recipe works", async (t) => {
  const { descriptor } = parse(await readRecipe("vue", "App.vue"));
  const script = await bundle({
    "useChat.js": await readRecipe("vue", "useChat.js"),
    "App.vue": compileScript(descriptor, { id: "app", inlineTemplate: true }).content,
    "main.jsx": `import { createApp, h, nextTick, ref } from "vue";
      import App from "./App.vue";
      const customer = ref();
      createApp(() => h(App, { customer: customer.value })).mount("#app");
      window.showCustomer = (next) => ((customer.value = next), nextTick());`,
  });
  await checkSinglePageShop(await openShop(t, renderApplication("", script)));
});

test("the Shopify recipe signs a JWT in Liquid", async (t) => {
  const identity = await readRecipe("shopify", "templates/index.chat-identity.liquid");
  const templates = { frontdesk: await readRecipe("shopify", "snippets/frontdesk.liquid") };
  const theme = `${PAGE_START}<a href="/sign-out">Sign out</a>{% render 'frontdesk' %}`;
  const liquid = new Liquid({ templates, strictFilters: true });
  const routes = { root_url: "/", account_logout_url: "/sign-out" };
  const render = (path, customer) =>
    liquid.parseAndRender(path === "/?view=chat-identity" ? identity : theme, undefined, {
      globals: { customer, routes, cart: { item_count: 2 } },
    });
  await checkServerRenderedShop(await openShop(t, render));
});

test("Weebly's footer code shows the chat", async (t) => {
  const { url, page } = await openShop(t, async () => PAGE_START + (await readRecipe("weebly", "Footer Code")));
  await expectAnonymousChat(page, url);
});

test("Wix's custom code shows the chat and reports a purchase", async (t) => {
  await frontdesk.callAs("supervisor", "ApplyConfiguration", { document: "widget: { goals: [purchase] }" });
  const code = (await readRecipe("wix", "Frontdesk")) + (await readRecipe("wix", "Frontdesk goals"));
  const { url, page } = await openShop(t, () => PAGE_START + code);
  await expectAnonymousChat(page, url);
  const report = page.waitForRequest((request) => request.postData()?.includes('"goal":"purchase"'));
  await page.evaluate(() => {
    window.wixDevelopersAnalytics = { register: (_, listener) => listener("Purchase", { revenue: 12.5 }) };
    dispatchEvent(new Event("wixDevelopersAnalyticsReady"));
  });
  assert.equal((await report).postDataJSON().value, 12.5);
});

test("the page for a web view asks the app for its customer, and to close", async (t) => {
  for (const bridge of ["app = { postMessage: toApp }", "webkit = { messageHandlers: { app: { postMessage: toApp } } }"]) {
    const { url, page } = await openShop(t, () => readRecipe("web-view", "app-chat.html"));
    const jwt = await (await fetch(`${url}/chat-identity`, { headers: { cookie: "session=bob" } })).text();
    const messages = [];
    await page.exposeFunction("toApp", (message) => messages.push(message) && jwt);
    await page.addInitScript(`window.${bridge}`);
    await page.goto(url);
    await page.getByText(`Hi ${NAMES.bob}`).waitFor();
    await page.getByLabel("How can we help?").press("Escape");
    await retryUntilPassing(() => assert.ok(messages.includes("close")));
  }
});
