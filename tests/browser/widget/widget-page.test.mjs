// The widget as a part of a page: its calls and events, its look, its languages, and pages that make
// life hard for it.

import assert from "node:assert/strict";
import { readdir, readFile } from "node:fs/promises";
import { test } from "node:test";
import {
  expectGoodPage,
  expectMessages,
  retryUntilPassing,
  saveScreenshot,
} from "../support/browser.mjs";
import { endChat, sendAgentMessage, sendVisitorMessage, signInOnPage } from "../support/user-actions.mjs";
import {
  callWidget,
  expectConsoleMessage,
  expectOnPage,
  expectStyle,
  findComposer,
  findFirstMessageField,
  openPanel,
  RECORD_EVENTS,
  ROOMY_DESK,
  setUpWidgetFixture,
} from "../support/widget-fixture.mjs";

const ARABIC = "مرحبا، أين طلبي؟";
const TEXTS_FOLDER = new URL("../../../services/web/src/widget/texts/", import.meta.url);

const fixture = setUpWidgetFixture(ROOMY_DESK);

test("queued calls run in order, and the page hears of the whole chat", async (t) => {
  const { shop, agent } = fixture;
  const script = `${RECORD_EVENTS}
    frontdesk("set", { name: "Ada", attributes: { plan: "gold" } });
    frontdesk("open", { text: "About order 4711", queue: "sales" });`;
  const visitor = await fixture.visit(t, shop.addPage({ script: 'frontdesk("track", "saw", "teapot")' }));
  const { page } = visitor;
  await page.locator(".launcher").waitFor();
  await page.goto(shop.addPage({ script, body: shop.tag('data-attribute-order-id="4711"') }));
  assert.equal(await findFirstMessageField(page).inputValue(), "About order 4711");
  await fixture.startAcceptedChat(page, "About order 4711");
  for (const detail of ["gold", "teapot", "4711", "Ada"])
    await agent.page.getByText(detail, { exact: true }).first().waitFor();
  await agent.page.getByText(/\bsales\b/i).first().waitFor();

  await callWidget(page, "close");
  await sendAgentMessage(agent, "It left today");
  await page.getByRole("button", { name: "Open chat (1)" }).waitFor();
  await callWidget(page, "open");
  await endChat(visitor);
  await page.waitForFunction(() => seen.some(({ event }) => event === "end"));
  const seen = await page.evaluate(() => window.seen);
  const pick = (name, key) => seen.filter(({ event }) => event === name).map((one) => one[key]);
  assert.deepEqual(pick("message", "from"), ["visitor", "agent"]);
  assert.deepEqual(pick("message", "text"), ["About order 4711", "It left today"]);
  assert.deepEqual(pick("unread", "count"), [1, 0]);
  assert.deepEqual(pick("start", "conversationId"), pick("end", "conversationId"));
  assert.deepEqual(
    seen.map(({ event }) => event).filter((event) => !["message", "unread"].includes(event)),
    ["open", "ready", "start", "close", "open", "end"],
  );

  await page.reload();
  await expectMessages(page, ["About order 4711", "It left today"]);
  await expectOnPage(page, () => seen.map(({ event }) => event), ["ready"]);
  assert.deepEqual(visitor.problems, []);
});

test("wrong calls and failing listeners are reported and stop nothing", async (t) => {
  const script = `${RECORD_EVENTS}
    frontdesk("opne"); frontdesk("set", { theme: "blue" }); frontdesk("on", "click", () => {});
    frontdesk("identify", 42); frontdesk("on", "open", () => { throw new Error("of the page"); });`;
  const visitor = await fixture.visit(t, fixture.shop.addPage({ script }));
  await openPanel(visitor.page);
  await fixture.startAcceptedChat(visitor.page, "In spite of it all");
  await expectConsoleMessage(visitor, /"opne"\) does not exist/);
  await expectConsoleMessage(visitor, /"theme" must be auto or light or dark/);
  await expectOnPage(visitor.page, () => seen.flatMap(({ code }) => code ?? []), [
    "invalid-call",
    "invalid-setting",
    "invalid-call",
    "invalid-call",
  ]);
});

test("the page chooses accent, parts, place and theme", async (t) => {
  const { shop } = fixture;
  const head = `<style>frontdesk-chat { --frontdesk-accent: #ffd400; --frontdesk-offset: 80px 30px }
    .sale frontdesk-chat { --frontdesk-accent: oklch(0.35 0.15 300) }
    frontdesk-chat::part(launcher) { border-radius: 7px }</style>`;
  const address = shop.addPage({ head, body: shop.tag('data-position="left"') });
  const visitor = await fixture.visit(t, address, { viewport: { width: 1000, height: 800 } });
  const { page } = visitor;
  const launcher = page.locator(".launcher");
  assert.deepEqual(await launcher.boundingBox(), { x: 30, y: 800 - 80 - 56, width: 56, height: 56 });
  await expectStyle(launcher, "borderRadius", "7px");
  await expectStyle(launcher, "color", "rgb(0, 0, 0)");
  await openPanel(page);
  await findFirstMessageField(page).fill("Yellow");
  await expectGoodPage(visitor, "widget-yellow");

  await page.evaluate(() => document.documentElement.classList.add("sale"));
  await expectStyle(page.getByRole("button", { name: "Start chat" }), "color", "rgb(255, 255, 255)");
  await callWidget(page, "set", { theme: "dark", position: "right", launcher: false });
  await expectStyle(page.getByRole("dialog"), "backgroundColor", "rgb(22, 24, 27)");
  const { x, width } = await page.getByRole("dialog").boundingBox();
  assert.equal(x + width, 1000 - 30);
  await callWidget(page, "close");
  await page.getByRole("dialog").waitFor({ state: "detached" });
  assert.ok(await launcher.isHidden());
});

test("a saved colour shows when the panel opens", async (t) => {
  const { page } = await fixture.visit(t, fixture.shop.addPage());
  await page.locator(".launcher").waitFor();
  await fixture.frontdesk.apply(`${ROOMY_DESK}widget: { color: "#7a1fa2" }`);
  await openPanel(page);
  await expectStyle(page.locator(".panel-header"), "backgroundColor", "rgb(122, 31, 162)");
});

test("the widget follows the page's language and loads only that one", async (t) => {
  const visitor = await fixture.visit(t, undefined, { locale: "fr-FR" });
  const { page } = visitor;
  const loaded = [];
  page.on("request", (request) => loaded.push(...(request.url().match(/(?<=texts\/)\w+/) ?? [])));
  await page.goto(fixture.shop.addPage({ html: 'lang="de-CH"' }));
  await page.getByRole("button", { name: "Chat öffnen" }).click();
  await fixture.startAcceptedChat(page, "Grüezi");
  await page.getByText("Alex ist dem Chat beigetreten").waitFor();
  await page.getByText("Heute").waitFor();
  assert.deepEqual(loaded, ["de"]);

  for (const file of (await readdir(TEXTS_FOLDER)).filter((name) => name.endsWith(".json"))) {
    const { agentJoined } = JSON.parse(await readFile(new URL(file, TEXTS_FOLDER), "utf8"));
    await page.evaluate((lang) => (document.documentElement.lang = lang), file.split(".")[0]);
    await page.getByText(agentJoined.replace("{name}", "Alex")).waitFor();
  }
  await page.evaluate(() => (document.documentElement.lang = "tlh"));
  await page.getByText("Alex a rejoint le chat").waitFor();
  await callWidget(page, "set", { language: "es" });
  await page.getByText("Alex se unió al chat").waitFor();
  assert.deepEqual(visitor.problems, []);
});

test("the panel takes the page's direction, and each field that of its text", async (t) => {
  const { page } = await fixture.visit(t, fixture.shop.addPage());
  await openPanel(page);
  await page.getByRole("button", { name: "Add your name" }).click();
  for (const field of [page.getByLabel("Your name"), findFirstMessageField(page)]) {
    await field.fill(ARABIC);
    await expectStyle(field, "direction", "rtl");
  }
  await fixture.startAcceptedChat(page, ARABIC);
  await findComposer(page).fill(ARABIC);
  await expectStyle(findComposer(page), "direction", "rtl");

  await page.evaluate(() => Object.assign(document.documentElement, { lang: "ar", dir: "rtl" }).id);
  await page.getByRole("dialog", { name: "تحدّث معنا" }).waitFor();
  await expectStyle(page.getByRole("dialog"), "direction", "rtl");
  assert.equal((await page.getByRole("dialog").boundingBox()).x, 20);
  await fixture.expectReplyArrives(page, "أهلًا! سيصل طلبك غدًا.");
  await saveScreenshot(page, "widget-arabic");
  await findComposer(page).fill("Thanks!");
  await expectStyle(findComposer(page), "direction", "ltr");
});

test("one widget survives a page that replaces its body and repeats the tag", async (t) => {
  const { shop } = fixture;
  const visitor = await fixture.visit(t);
  const { page } = visitor;
  let socketCount = 0;
  page.on("websocket", () => (socketCount += 1));
  await page.goto(shop.addPage({ head: shop.tag(), body: "" }));
  await openPanel(page);
  await fixture.startAcceptedChat(page, "Before the new body");
  await findComposer(page).fill("Half a thought");
  const socketsBefore = socketCount;
  await page.evaluate(async (tag) => {
    document.body.replaceWith(document.createElement("body"));
    for (let round = 0; round < 25; round += 1) {
      const body = document.createElement("body");
      body.append(document.createRange().createContextualFragment(tag));
      const hasRun = new Promise((resolve) => body.firstChild.addEventListener("load", resolve));
      document.body.replaceWith(body);
      await hasRun;
    }
    // Some frameworks own the whole document.
    document.documentElement.replaceChildren(document.head, document.body);
  }, shop.tag());
  await fixture.expectReplyArrives(page, "After the new body");
  assert.equal(await findComposer(page).inputValue(), "Half a thought");
  assert.equal(await page.locator("html > frontdesk-chat").count(), 1);
  assert.equal(await page.locator(".launcher").count(), 1);
  assert.equal(socketCount, socketsBefore);
  assert.deepEqual(visitor.problems, []);
});

test("on a telephone the chat fills the screen above the keyboard, and the page stands still", async (t) => {
  const address = fixture.shop.addPage({ head: "<style>main { height: 3000px }</style>" });
  const { page } = await fixture.visit(t, address, { viewport: { width: 390, height: 844 } });
  await openPanel(page);
  await expectStyle(page.getByRole("dialog"), "animationName", "none");
  assert.deepEqual(await page.getByRole("dialog").boundingBox(), { x: 0, y: 0, width: 390, height: 844 });
  await fixture.startAcceptedChat(page, `A long story${"\nand so on".repeat(40)}`);
  await fixture.expectReplyArrives(page, "The last message");
  // Headless Chromium has no keyboard. Safari reports one like this.
  await page.evaluate(() => {
    Object.defineProperties(visualViewport, { height: { value: 430 }, offsetTop: { value: 60 } });
    visualViewport.dispatchEvent(new Event("resize"));
  });
  for (const part of [page.locator(".panel-header"), page.getByText("The last message"), findComposer(page)]) {
    await retryUntilPassing(async () => {
      const { y, height } = await part.boundingBox();
      assert.ok(y >= 60 && y + height <= 60 + 430, `${part} is at ${y}`);
    });
  }
  await saveScreenshot(page, "widget-keyboard");
  await expectStyle(page.locator("html"), "overflowY", "hidden");
  await page.getByRole("button", { name: "Minimise chat" }).click();
  await expectStyle(page.locator("html"), "overflowY", "visible");
});

test("the widget works with Trusted Types and without constructed style sheets", async (t) => {
  const { shop, frontdesk } = fixture;
  const policy = `require-trusted-types-for 'script'; trusted-types 'none'; script-src ${frontdesk.listen}; style-src 'nonce-abc'`;
  const headers = { "Content-Security-Policy": policy };
  const address = shop.addPage({ html: 'lang="nl"', headers, body: shop.tag('nonce="abc"') });
  const initScript = () => {
    window.CSSStyleSheet = function () {
      throw new TypeError("Illegal constructor");
    };
    delete AbortSignal.timeout;
    delete AbortSignal.any;
  };
  const visitor = await fixture.visit(t, address, { initScript });
  await openPanel(visitor.page);
  await expectStyle(visitor.page.getByRole("dialog", { name: "Chat met ons" }), "width", "388px");
  await fixture.startAcceptedChat(visitor.page, "From an old telephone");
  assert.deepEqual(visitor.problems, []);
});

test("widget, workspace and demo work below a path", async (t) => {
  const { shop, frontdesk } = fixture;
  const visitor = await fixture.visit(t, `${shop.url}/chat/demo/?language=it`);
  await visitor.page.getByRole("button", { name: "Apri la chat" }).click();
  await fixture.startAcceptedChat(visitor.page, "Below a path");
  await fixture.expectReplyArrives(visitor.page, "It works");
  const supervisor = await fixture.visit(t);
  await signInOnPage(supervisor, frontdesk, "supervisor", `${shop.url}/chat/#/settings/widget`);
  await supervisor.page.frameLocator("iframe").getByText("We are online").waitFor();
  assert.deepEqual([...visitor.problems, ...supervisor.problems], []);
});

test("the field is usable after one round trip", async (t) => {
  const { shop } = fixture;
  const address = shop.addPage({ html: 'lang="de"', body: shop.tag("", { throughShop: true }) });
  const { page } = await fixture.visit(t, address);
  await openPanel(page);
  await page.getByRole("button", { name: "Chat minimieren" }).click();
  await page.reload();
  await page.locator(".launcher").waitFor();

  // Neither file is answered before both are asked for, and nothing else is ever answered.
  const revalidations = [];
  shop.intercept = (request, response) => {
    if (request.url.startsWith("/chat/widget/") && request.headers["if-none-match"]) revalidations.push(response);
    if (revalidations.length === 2) for (const held of revalidations.splice(0)) held.writeHead(304).end();
    return true;
  };
  await openPanel(page);
  await page.getByLabel("Wie können wir helfen?").and(page.locator(":focus")).fill("Sofort");
});

test("a click after a failed load tries again", async (t) => {
  const { shop } = fixture;
  const visitor = await fixture.visit(t, shop.addPage({ body: shop.tag("", { throughShop: true }) }));
  shop.intercept = (request, response) => request.url.includes("app.js") && response.writeHead(502).end();
  await openPanel(visitor.page);
  await visitor.page.getByText("The chat could not be loaded").waitFor();
  await expectConsoleMessage(visitor, /could not be loaded/);
  shop.intercept = undefined;
  await openPanel(visitor.page);
  await fixture.startAcceptedChat(visitor.page, "At the second attempt");
  await sendVisitorMessage(visitor, "And it goes on");
  await expectMessages(fixture.agent.page, ["At the second attempt", "And it goes on"]);
});

test("a visitor who is turned away is told so, and gets in later", async (t) => {
  const { shop } = fixture;
  const { page } = await fixture.visit(t, shop.addPage({ body: shop.tag("", { throughShop: true }) }));
  shop.intercept = (request, response) =>
    request.url.includes("issueVisitorToken") &&
    response.writeHead(503, { "Retry-After": "4" }).end('{"reason":"overloaded","retryable":true}');
  await openPanel(page);
  const accepted = fixture.startAcceptedChat(page, "In a rush");
  const notice = page.getByText("Many people are writing");
  await notice.waitFor();
  await saveScreenshot(page, "widget-overloaded");
  shop.intercept = undefined;
  await accepted;
  assert.equal(await notice.count(), 0);
});
