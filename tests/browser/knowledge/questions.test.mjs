// Tests that a supervisor sorts a sample question by keyboard, and saves a test of the assistant.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectEventually } from "../support/browser.mjs";
import { frontdesk, setUpFixture } from "../support/fixture.mjs";
import { click, signIn } from "../support/user-actions.mjs";

const DECAF = "Do you sell decaf coffee?";

let sam;
setUpFixture(async (openUsers) => ([sam] = await openUsers(1)), { sample: true });

test("a chat becomes a test, which fails until its reply is accepted", async () => {
  const { page } = sam;
  const saveAndRunAll = async (summary) => {
    await click(sam, "Save test");
    await click(page.getByRole("dialog"), "Save test");
    await page.getByRole("dialog").waitFor({ state: "detached" });
    await click(sam, "Run all");
    await page.getByText(summary).waitFor();
  };
  await signIn(sam, frontdesk, "supervisor", "#/settings/tests");
  await page.getByRole("heading", { name: "Tests", exact: true }).waitFor();
  await page.getByLabel("Question", { exact: true }).fill("Good morning");
  await click(sam, "Ask");
  await page.getByText("Expected reply").click();
  await page.getByLabel("Must contain").fill("voucher");

  await saveAndRunAll("6 of 7 passed.");
  await click(sam, "Good morning");
  await click(sam, "Accept this reply");
  await saveAndRunAll("7 of 7 passed.");
});

// Last, because its wrong sorting changes the assistant's replies.
test("one key sorts a question, and the assistant learns from it", async () => {
  const { page } = sam;
  const list = async () => (await frontdesk.callAs("supervisor", "ListQuestions", {})).questions ?? [];
  const findDecaf = async () => (await list()).find(({ text }) => text === DECAF);
  await expectEventually(async () => (await findDecaf())?.sorted, true);
  await page.goto(`${frontdesk.workspace}#/articles/sort`);
  const readQuestion = () => page.locator(".sorted-question").innerText();
  const question = await readQuestion();
  await page.keyboard.press("n");
  await expectEventually(async () => (await readQuestion()) === question, false);
  await page.keyboard.press("u");
  await expectEventually(readQuestion, question);
  await page.keyboard.press("a");
  await page.getByRole("dialog").getByRole("combobox").fill("warranty");
  await page.keyboard.press("Enter");
  const passages = page.getByRole("listbox", { name: "Which passage answers this?" });
  const chosen = await passages.getByRole("option").first().innerText();
  await Promise.all([page.waitForResponse(/:sort$/), page.keyboard.press("Enter")]);
  await page.goto(`${frontdesk.workspace}#/articles/sort?list=sorted`);
  await page.locator("li", { hasText: question }).getByText(chosen).waitFor();

  await page.getByRole("link", { name: "Try", exact: true }).click();
  await page.getByLabel("Question", { exact: true }).fill(question);
  await click(sam, "Ask");
  await page.locator(".test-reply", { hasText: "warranty" }).waitFor();

  const texts = [{ language: "en", title: DECAF, body: "Yes." }];
  await frontdesk.callAs("supervisor", "CreateArticle", { article: { texts } });
  assert.ok(!(await findDecaf()).sorted, "a new article brings its questions back");
});
