// Tests @frontdesk/client with a real server: the README's programs, customers, files, React,
// the proof of work, and polling behind a proxy that holds responses back.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { text as readText } from "node:stream/consumers";
import { after, before, test } from "node:test";
import { Agent } from "@frontdesk/client/staff";
import { build } from "esbuild";
import { expectEventually, launchBrowser, openPage, retryUntilPassing } from "../support/browser.mjs";
import { startFrontdesk } from "../support/frontdesk.mjs";
import { signJwt } from "../support/samples.mjs";

const README = new URL("../../../proto/clients/typescript/README.md", import.meta.url);
const MAIN_README = new URL("../../../README.md", import.meta.url);
const BOUNDED = { timeout: 90_000 };
let frontdesk;

before(async () => {
  frontdesk = await startFrontdesk();
});
after(() => frontdesk?.stop());

function openAgent(t, role, url = frontdesk.listen) {
  const agent = new Agent(url, frontdesk.loginOf(role));
  t.after(() => agent.close());
  return agent;
}

/** Runs the README's example that contains `marker`. */
async function runExample(t, marker, key = "", page = README, type = "module") {
  const examples = [...(await readFile(page, "utf8")).matchAll(/```js\n(.*?)```/gs)];
  const code = examples
    .find(([, example]) => example.includes(marker))[1]
    .replace("http://127.0.0.1:8080", frontdesk.listen)
    .replace("pk_…", frontdesk.siteKey)
    .replace("fdk_…", key);
  const child = spawn(process.execPath, [`--input-type=${type}`, "--eval", code], {
    cwd: import.meta.dirname,
    stdio: ["ignore", "pipe", "inherit"],
  });
  t.after(() => child.kill());
  return { stdout: child.stdout, exited: once(child, "exit") };
}

const listTexts = (chat) => chat?.messages.map((message) => message.text);
const expectTexts = (getChat, texts) =>
  expectEventually(() => listTexts(getChat()), texts);

/** Passes requests below `/chat` on, and sends each response only when it is complete. */
async function startBufferingProxy(t) {
  const server = createServer(async (request, response) => {
    const controller = new AbortController();
    response.on("close", () => controller.abort());
    try {
      const answer = await fetch(new URL(/^\/chat(\/.*)/.exec(request.url)[1], frontdesk.listen), {
        method: "POST",
        headers: { Accept: request.headers.accept },
        body: await readText(request),
        signal: controller.signal,
      });
      const body = await answer.text();
      response.writeHead(answer.status).end(body);
    } catch {
      response.destroy();
    }
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${server.address().port}/chat`;
}

test("the README's visitor is answered by its bot, and handed to a person", BOUNDED, async (t) => {
  await frontdesk.apply("queues: [{ name: parcels }, { name: general }]");
  const key = (await frontdesk.ctl("bots", "create", "Helper", "--queue", "parcels")).trim();
  await runExample(t, "new Agent", key);
  const visitor = await runExample(t, "Where is my parcel?");
  const output = readText(visitor.stdout);
  const supervisor = openAgent(t, "supervisor");
  await supervisor.watchBoard();
  await retryUntilPassing(() => assert.ok(supervisor.state.board.queues));
  const { conversationId } = await retryUntilPassing(
    async () => (await frontdesk.callAs("supervisor", "ListConversations", {})).conversations[0],
  );
  const watched = supervisor.watch(conversationId);
  for await (const { transferred } of watched.events()) {
    if (!transferred) continue;
    assert.equal(transferred.note, "Asked for: It was due on Monday");
    break;
  }
  await supervisor.setStatus("AGENT_STATUS_ONLINE");
  await supervisor.request({ takeOver: { conversationId } });
  await watched.resolve().stored;
  assert.deepEqual(await visitor.exited, [0, null]);
  const lines = (await output).trim().split("\n");
  assert.deepEqual(lines.sort(), [
    "It arrives tomorrow.",
    "It was due on Monday",
    "Where is my parcel?",
  ]);
  await supervisor.setStatus("AGENT_STATUS_OFFLINE");
});

test("start rejects with the reason if the site key is wrong", { timeout: 15_000 }, async (t) => {
  await assert.rejects(frontdesk.connectVisitor(t, { siteKey: "pk_wrong" }).start({ text: "Hello" }), /site_key/);
});

test("the main README's example prints only answers, in a .js file", BOUNDED, async (t) => {
  const agent = openAgent(t, "agent");
  const visitor = await runExample(t, "desk.start", "", MAIN_README, "commonjs");
  const { value: chat } = await agent.chats().next();
  chat.send("It arrives tomorrow.");
  await chat.resolve().stored;
  await agent.setStatus("AGENT_STATUS_OFFLINE");
  assert.equal(String(await once(visitor.stdout, "data")), "It arrives tomorrow.\n");
});

test("visitor and agent poll behind a proxy that holds responses back", BOUNDED, async (t) => {
  const url = await startBufferingProxy(t);
  const agent = openAgent(t, "agent", url);
  const accepted = agent.chats().next();
  const chat = await frontdesk.connectVisitor(t, { transport: "http" }, url).start({ text: "Hello" });
  const { value: agentChat } = await accepted;
  await agentChat.note("Only for us").stored;
  await agentChat.send("Hi").stored;
  await expectTexts(() => chat, ["Hello", "Hi"]);
  await chat.resolve().stored;
  await expectEventually(() => agent.state.chats, []);
  assert.deepEqual(listTexts(agentChat), ["Hello", "Only for us", "Hi"]);
});

test("a chat with a file follows its customer to another device", BOUNDED, async (t) => {
  const secret = (await frontdesk.ctl("identity", "create-secret")).trim();
  const identity = () => signJwt(secret, { sub: 4711 });
  const desk = frontdesk.connectVisitor(t);
  const chat = await desk.start({ text: "Anonymous" });
  await desk.identify(identity);
  await chat.send({ text: "Receipt", files: [new File(["12 euros"], "receipt.txt")] }).stored;
  const other = frontdesk.connectVisitor(t, { identity });
  await expectTexts(() => other.state.chat, ["Anonymous", "Receipt"]);
  const [first, { attachments }] = other.state.chat.messages;
  assert.equal(first.own, true);
  assert.equal(await (await other.state.chat.download(attachments[0].id)).text(), "12 euros");
  assert.match(await (await other.state.chat.transcript()).text(), /Receipt/);
});

test("the README's React component shows each new message", BOUNDED, async (t) => {
  const [, component] = /```jsx\n(.*?)```/s.exec(await readFile(README, "utf8"));
  const contents = `${component}
    import { Frontdesk } from "@frontdesk/client";
    import { createRoot } from "react-dom/client";
    window.desk = new Frontdesk("/", { siteKey: "${frontdesk.siteKey}", storage: "none" });
    createRoot(document.body.appendChild(document.createElement("div"))).render(<Messages desk={desk} />);`;
  const { outputFiles } = await build({
    stdin: { contents, loader: "jsx", resolveDir: import.meta.dirname },
    // The package and the test must use the same copy of React.
    alias: { react: "react" },
    absWorkingDir: import.meta.dirname,
    jsx: "automatic",
    bundle: true,
    write: false,
  });
  const browser = await launchBrowser();
  t.after(() => browser.close());
  const { page } = await openPage(browser);
  await page.goto(frontdesk.demo);
  await page.evaluate(outputFiles[0].text);
  await page.evaluate(() =>
    desk.start({ text: "First" }).then((chat) => chat.send("Second").stored),
  );
  await page.locator("p.stored", { hasText: "Second" }).waitFor();
});

test("a new visitor solves the site's proof of work", BOUNDED, async (t) => {
  await frontdesk.apply("proof_of_work_bits: 10\nqueues: [{ name: parcels }, { name: general }]");
  const request = { method: "POST", body: JSON.stringify({ siteKey: frontdesk.siteKey }) };
  const url = new URL("/v1/auth:issueVisitorToken", frontdesk.listen);
  await retryUntilPassing(async () => assert.equal((await fetch(url, request)).status, 409));
  await frontdesk.connectVisitor(t).start({ text: "Not a robot" });
});
