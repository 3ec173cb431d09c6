// Tests the README's script tag on pages of other origins.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { after, before, test } from "node:test";
import { expectEventually, expectMessages, saveScreenshot } from "../support/browser.mjs";
import { HUGE_PICTURE, PICTURE } from "../support/samples.mjs";
import {
  acceptOffer,
  click,
  openWidget,
  sendAgentMessage,
  sendVisitorMessage,
  signInAndGoOnline,
  submitStartForm,
} from "../support/user-actions.mjs";
import { frontdesk, setUpFixture } from "../support/fixture.mjs";

let visitor;
let agent;
let shop;

setUpFixture(async (openUsers) => {
  [visitor, agent] = await openUsers(2, { acceptDownloads: true });
  await signInAndGoOnline(agent, frontdesk, "agent");
});

before(async () => {
  const readme = await readFile(new URL("../../../README.md", import.meta.url), "utf8");
  const [scriptTag] = readme.match(/<script src="https:.*<\/script>/);
  shop = createServer((request, response) => {
    if (request.url === "/shop.css") {
      response.writeHead(200, { "Content-Type": "text/css" });
      return response.end("div { padding: 30px; background: yellow; font: italic 40px serif }");
    }
    const chat = frontdesk.listen;
    const tag = scriptTag.replace("https://chat.example", chat).replace("pk_…", frontdesk.siteKey);
    // The content security policy that the README of the pages recommends.
    const policy = `default-src 'none'; script-src ${chat}; img-src blob: data: ${chat}; style-src 'self';
      connect-src ${chat} ${chat.replace("http", "ws")}`;
    response.writeHead(200, {
      "Content-Type": "text/html; charset=utf-8",
      "Content-Security-Policy": policy.replace(/\s+/g, " "),
    });
    response.end(`<!doctype html><html lang="en"><title>Shop</title>
      <link rel="icon" href="data:,"><link rel="stylesheet" href="/shop.css"><h1>A shop of its own</h1>${tag}`);
  });
  await new Promise((resolve) => shop.listen(0, "127.0.0.1", resolve));
});

after(() => shop.close());

const shopAt = (host) => `http://${host}:${shop.address().port}`;

test("the widget works on a page of another origin", async () => {
  await openWidget(visitor, shopAt("shop.localhost"));
  await submitStartForm(visitor, "Ada", "Is my order on its way?");
  await acceptOffer(agent, "Is my order on its way?");
  await sendAgentMessage(agent, "It is.");
  await sendVisitorMessage(visitor, "Thank you!");
  const expectedMessages = ["Is my order on its way?", "It is.", "Thank you!"];
  await expectMessages(visitor.page, expectedMessages);
  await expectMessages(agent.page, expectedMessages);

  for (const [from, to] of [
    [visitor, agent],
    [agent, visitor],
  ]) {
    await from.page.locator("input[type=file]").setInputFiles([
      { name: "only-a-download.gif", mimeType: "image/gif", buffer: HUGE_PICTURE },
      { name: "Beleg.png", mimeType: "image/png", buffer: PICTURE },
    ]);
    await click(from, "Send");
    await to.page.locator(".attachment-picture img").last().waitFor();
  }
  await expectEventually(() => visitor.page.locator(".attachment-picture img").count(), 2);
  assert.equal(await agent.page.getByAltText("only-a-download.gif").count(), 0);
  const file = visitor.page.getByRole("button", { name: "Download Beleg.png" }).last();
  const [download] = await Promise.all([visitor.page.waitForEvent("download"), file.click()]);
  assert.deepEqual(await readFile(await download.path()), PICTURE);
  await saveScreenshot(visitor.page, "widget-cross-origin");
  const host = visitor.page.locator("frontdesk-chat");
  const padding = await host.evaluate((element) => getComputedStyle(element).padding);
  assert.equal(padding, "0px", "CSS rules of the page must not change the widget");

  assert.deepEqual(await visitor.context.cookies(), []);
  assert.deepEqual([...visitor.problems, ...agent.problems], []);
});

test("a page closes a WebSocket cleanly", async () => {
  const closed = await visitor.page.evaluate((chat) => {
    const socket = new WebSocket(`${chat.replace("http", "ws")}/v1/ws`, "frontdesk.v1.json");
    socket.onopen = () => socket.close(1000);
    return new Promise((resolve) => (socket.onclose = ({ code, wasClean }) => resolve([code, wasClean])));
  }, frontdesk.listen);
  assert.deepEqual(closed, [1000, true]);
});

test("a page calls over gRPC-Web", async () => {
  const call = async ([chat, key]) => {
    const answer = await fetch(`${chat}/frontdesk.v1.AuthService/IssueVisitorToken`, {
      method: "POST",
      headers: { "Content-Type": "application/grpc-web+proto", "X-Grpc-Web": "1" },
      body: String.fromCharCode(0, 0, 0, 0, key.length + 2, 10, key.length) + key,
    });
    return answer.headers.get("grpc-status") ?? answer.text();
  };
  assert.match(await visitor.page.evaluate(call, [frontdesk.listen, frontdesk.siteKey]), /eyJ.*grpc-status:0/s);
  assert.equal(await visitor.page.evaluate(call, [frontdesk.listen, "pk_unknown"]), "16");
});

test("a refused page is logged with the setting that allows it", async () => {
  const origin = shopAt("shop.example");
  const originsSetting = `origins: ["${origin}"]`;
  const consoleProblems = () =>
    visitor.problems.filter((problem) => problem.includes(originsSetting));
  const logEntries = () =>
    frontdesk.log.filter((entry) => entry.includes("gateway.origin_rejected"));
  const rejected = visitor.page.getByText("The chat is not available on this page");
  await openWidget(visitor, origin);
  await rejected.waitFor();
  await saveScreenshot(visitor.page, "widget-rejected");
  assert.equal(consoleProblems().length, 1);
  await visitor.page.reload();
  await rejected.waitFor();
  assert.equal(consoleProblems().length, 2);
  assert.match(consoleProblems()[0], /^Frontdesk: /);
  await expectEventually(() => logEntries().length, 1);
  assert.ok(logEntries()[0].includes(origin));

  await frontdesk.apply(`${originsSetting}\nqueues: [{ name: general }, { name: sales }]\n`);
  await visitor.page.reload();
  await submitStartForm(visitor, "Ada", "Now it works");
  await acceptOffer(agent, "Now it works");
});
