// A message's way between the composer and the widget: formats, hostile content, input methods, and
// its removal.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectEventually, expectMessages, saveScreenshot } from "../support/browser.mjs";
import { frontdesk, setUpFixture } from "../support/fixture.mjs";
import { PICTURE } from "../support/samples.mjs";
import { click, signInAndGoOnline, startAcceptedChat } from "../support/user-actions.mjs";

const MARKDOWN = `**Hi** [shop](https://a.example) [bad](javascript:alert(1)) <img src=x>
- one
- ![two](https://b.example/c.png)

> \`quoted\``;
const HTML = `<h1 onclick="alert(1)"><b>Hi</b><br>there</h1><script>alert(1)</script><img src="/x" onerror="alert(1)">
<iframe src="/x"></iframe><ol><li><a href="javascript:alert(1)">bad</a> <a href="https://a.example">good</a></ol>`;

let visitor;
let agent;
let editor;

setUpFixture(async (openUsers) => {
  [visitor, agent] = await openUsers(2);
  await signInAndGoOnline(agent, frontdesk, "supervisor");
  await startAcceptedChat(visitor, agent, frontdesk, "Ada", "**secret**");
  editor = agent.page.locator(".composer [contenteditable]");
  await editor.waitFor();
});

async function expectLastMessage(tags, text) {
  const describe = (message) => [...message.querySelectorAll("*")].map((one) => one.localName).join(" ");
  for (const { page } of [visitor, agent]) {
    const message = page.getByRole("log").locator(".message-text").last();
    await expectEventually(() => message.evaluate(describe), tags);
    if (text) assert.equal(await message.textContent(), text);
  }
}

function paste(field, { html, picture }) {
  const clipboardData = new DataTransfer();
  if (html) clipboardData.setData("text/html", html);
  else clipboardData.items.add(new File([new Uint8Array(picture)], "pasted.png", { type: "image/png" }));
  field.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true, cancelable: true }));
}

test("the Enter with which Safari confirms a word sends nothing, in any field", async () => {
  const typeWithInputMethod = async (field) => {
    await field.fill("你好");
    const browser = await field.page().context().newCDPSession(field.page());
    await browser.send("Input.dispatchKeyEvent", { type: "keyDown", key: "Enter", text: "\r", windowsVirtualKeyCode: 229 });
    await field.page().keyboard.insertText("世界");
    await field.press("Enter");
  };
  await typeWithInputMethod(visitor.page.getByRole("textbox", { name: "Write a message…" }));
  await typeWithInputMethod(editor);
  await click(agent, "Link");
  await typeWithInputMethod(agent.page.getByRole("dialog").getByLabel("Address"));
  assert.equal(await editor.locator("a").innerText(), "https://你好世界");
  await click(agent, "Send");
  await expectMessages(visitor.page, ["**secret**", "你好世界", "你好世界", "https://你好世界"]);
});

test("the composer formats while the agent types", async () => {
  await editor.pressSequentially("**Two** of 2*3*4");
  await editor.press("Shift+Enter");
  await editor.pressSequentially("- one\ntwo\n\n");
  await click(agent, "Quote");
  await editor.press("Control+i");
  await editor.pressSequentially("said");
  await editor.press("Control+Enter");
  await expectLastMessage("p strong ul li li blockquote p em", "Two of 2*3*4onetwosaid");
});

test("pasted HTML keeps only safe formats, and a pasted picture is attached", async () => {
  await editor.evaluate(paste, { html: HTML });
  await editor.evaluate(paste, { picture: [...PICTURE] });
  await agent.page.locator(".upload-item img").waitFor();
  await saveScreenshot(agent.page, "pasted");
  await click(agent, "Send");
  await expectLastMessage("p strong ol li a", "Hi\ntherebad good");
  await visitor.page.getByRole("img", { name: "pasted.png" }).waitFor();
});

test("hostile Markdown is harmless, and a removed message leaves open pages", async () => {
  const conversationId = agent.page.url().split("/").at(-1);
  await frontdesk.callAs("supervisor", "CreateMessage", { conversationId, text: MARKDOWN });
  await expectLastMessage("p strong a ul li li a blockquote p code");
  await frontdesk.callAs("supervisor", "CreateMessage", { conversationId, text: "**a *".repeat(6_000) });
  await expectLastMessage("");
  await click(agent.page.locator(".message-line", { hasText: "secret" }), "Remove this message");
  await click(agent, "Remove");
  for (const { page, problems } of [visitor, agent]) {
    await page.locator(".message-bubble", { hasText: "secret" }).waitFor({ state: "detached" });
    // The browser reports the pasted handlers as soon as it parses them.
    assert.deepEqual(problems.filter((text) => !/inline/.test(text)), []);
  }
});
