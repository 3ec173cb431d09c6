// A supervisor writes, translates and restores an article. An agent only reads it.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectEventually, expectGoodPage, expectOnlyRejection, saveScreenshot } from "../support/browser.mjs";
import { frontdesk, setUpFixture } from "../support/fixture.mjs";
import { holdCalls, loseAnswers, rejectCalls } from "../support/held-calls.mjs";
import { PICTURE } from "../support/samples.mjs";
import { click, signIn } from "../support/user-actions.mjs";

let sam;
let agent;

setUpFixture(async (openUsers) => {
  [sam, agent] = await openUsers(2);
  await signIn(sam, frontdesk, "supervisor", "#/articles");
});

const findField = (name) => sam.page.getByRole("textbox", { name, exact: true });
const findLink = (name) => sam.page.getByRole("link", { name, exact: true });

test("an unsaved article with a picture outlasts a reload, and is published", async () => {
  await click(sam, "New article");
  await findField("Title").fill("Refunds");
  await findField("Text").fill("In 5 days.");
  await sam.page.getByRole("switch", { name: "Needs no action" }).click();
  const picture = { name: "box.png", mimeType: "image/png", buffer: PICTURE };
  await sam.page.locator("[type=file]").setInputFiles(picture);
  const readWidth = () => sam.page.locator(".article-preview img").evaluate((img) => img.naturalWidth);
  await expectEventually(readWidth, 1);
  sam.page.once("dialog", (dialog) => dialog.accept());
  await sam.page.reload();
  await click(sam, "Publish");
  await findLink("English").waitFor();
  const { articles } = await frontdesk.callAs("supervisor", "ListArticles", {});
  assert.equal(articles[0].needsNoAction, true);
  await expectEventually(readWidth, 1);
});

test("a translation goes out of date when its original changes", async () => {
  await click(sam, "Add translation");
  await sam.page.getByRole("option", { name: "German" }).click();
  await findField("Title").fill("Rückerstattung");
  await click(sam, "Publish");
  await findLink("German").waitFor();
  await findLink("English").click();
  await sam.page.locator("h1", { hasText: "Refunds" }).waitFor();
  await findField("Text").fill("In 3 days.");
  await click(sam, "Save");
  await findLink("German · out of date").click();
  await expectGoodPage(sam, "article-translation");
});

test("an earlier version is restored, after a warning about a colleague's change", async () => {
  await click(sam, "More actions");
  await sam.page.getByRole("menuitem", { name: "Versions" }).click();
  await sam.page.getByRole("option", { name: "Version 1" }).click();
  const [article] = (await frontdesk.callAs("supervisor", "ListArticles", {})).articles;
  await frontdesk.callAs("supervisor", "UpdateArticle", { articleId: article.articleId, article });
  await click(sam, "Save");
  const warning = sam.page.getByText("has saved a newer version");
  await warning.waitFor();
  expectOnlyRejection(sam, 409);
  await click(sam, "Save");
  await warning.waitFor({ state: "detached" });
  await signIn(agent, frontdesk, "agent", `#/articles/edit/${article.articleId}`);
  await agent.page.getByText("In 5 days.").waitFor();
  assert.equal(await agent.page.locator("textarea, [contenteditable]").count(), 0);
});

test("saving keeps a colleague's new translation, and shows their text before it replaces that", async () => {
  const call = await frontdesk.createCaller("supervisor");
  const english = { language: "en", title: "Gifts", body: "We wrap them." };
  const german = { language: "de", title: "Geschenke", body: "Wir packen sie ein." };
  const { articleId, version } = await call("CreateArticle", { article: { texts: [english] } });
  await sam.page.goto(`${frontdesk.workspace}#/articles/edit/${articleId}`);
  await sam.page.locator("h1", { hasText: "Gifts" }).waitFor();
  await findField("Title").fill("Gift wrap");
  const texts = [{ ...english, title: "Presents", body: "We wrap them for free." }, german];
  await call("UpdateArticle", { articleId, article: { slug: "gifts", version, texts } });

  await click(sam, "Save");

  await sam.page.locator(".edit-conflict").getByText("Presents").waitFor();
  expectOnlyRejection(sam, 409);
  await findField("Text").getByText("We wrap them for free.").waitFor();
  await expectGoodPage(sam, "article-conflict");
  await click(sam, "Save");
  await sam.page.locator(".edit-conflict").waitFor({ state: "detached" });
  const saved = (await call("GetArticle", { articleId })).texts.map(({ title, body }) => [title, body]);
  assert.deepEqual(saved, [["Gift wrap", "We wrap them for free."], [german.title, german.body]]);
  await call("DeleteArticle", { articleId });
});

test("pasted text keeps its formatting, and its article moves to the top of the help centre", async () => {
  const wordItem = (level, bullet, text) =>
    `<p style="mso-list:l0 level${level}"><span style="mso-list:Ignore">${bullet}</span>${text}</p>`;
  const html = `<h2>Prices</h2><p><span style="font-weight:700;font-style:italic">Free</span> <a href="javascript:a()">today</a></p>
    ${wordItem(1, "1.", "Pack")}${wordItem(2, "o", "Tape")}${wordItem(1, "2.", "Send")}
    <table><tr><th colspan=2>Zone<th>EUR<tr><td rowspan=2><p>EU</p><td>S<td>4<tr><td>L<td>9</table>
    <img alt="Box" src="data:image/png;base64,${PICTURE.toString("base64")}">`;
  await sam.page.goto(`${frontdesk.workspace}#/articles/new`);
  await sam.page.locator("h1", { hasText: "New article" }).waitFor();
  await findField("Title").fill("Shipping");

  await findField("Text").evaluate((field, html) => {
    const clipboardData = new DataTransfer();
    clipboardData.setData("text/html", html);
    field.dispatchEvent(new ClipboardEvent("paste", { clipboardData, cancelable: true }));
  }, html);
  await findField("Text").getByAltText("Box").click();
  await findField("Description of the picture").fill("Parcel");
  await saveScreenshot(sam.page, "article-pasted");
  await click(sam, "Edit as Markdown");
  assert.deepEqual((await findField("Text").inputValue()).replace(/\w{32}/, "ID").split("\n\n"), [
    "## Prices",
    "***Free*** today",
    "1. Pack\n   - Tape\n2. Send",
    "| Zone |  | EUR |\n| --- | --- | --- |\n| EU | S | 4 |\n|  | L | 9 |",
    "![Parcel](/v1/images/ID)",
  ]);

  await click(sam, "Publish");
  await findLink("English").waitFor();
  await sam.page.locator(".back-link").click();
  await click(sam, "Change order");
  const dialog = sam.page.getByRole("dialog");
  await dialog.getByText("Shipping").dragTo(dialog.getByText("Refunds"));
  await saveScreenshot(sam.page, "article-order");
  await click(dialog, "Save");
  const readHelp = async () => (await fetch(new URL(`help/${frontdesk.site}/en/`, frontdesk.workspace))).text();
  await expectEventually(async () => (await readHelp()).match(/Shipping|Refunds/g), ["Shipping", "Refunds"]);
});

test("the old path of an imported article redirects to its language", async () => {
  const texts = [{ language: "en", title: "Warranty" }, { language: "de", title: "Garantie" }];
  const article = { externalId: "1", oldPaths: ["/hc/de/articles/1-Garantie"], article: { texts } };
  await frontdesk.callAs("supervisor", "ImportRecords", { records: [{ article }] });

  const answer = await fetch(new URL("/hc/de/articles/1", frontdesk.workspace));

  assert.equal(new URL(answer.url).pathname, "/help/demo/de/warranty");
});

async function readArticles(query) {
  const { articles = [] } = await frontdesk.callAs("supervisor", "ListArticles", { query });
  return Promise.all(articles.map(({ articleId }) => frontdesk.callAs("supervisor", "GetArticle", { articleId })));
}

test("publishing again after a lost answer, an edit and a reload gives one article", async () => {
  await sam.page.goto(`${frontdesk.workspace}#/articles/new`);
  await sam.page.locator("h1", { hasText: "New article" }).waitFor();
  await findField("Title").fill("Vouchers");
  await findField("Text").fill("For a year.");
  const deliver = await loseAnswers(sam.page, "**/v1/articles");
  await click(sam, "Publish");
  await sam.page.locator(".article-bar .field-problem").waitFor();
  await deliver();

  await findField("Text").fill("For two years.");
  await sam.page.reload();
  await click(sam, "Publish");

  await findLink("English").waitFor();
  assert.deepEqual((await readArticles("Vouchers")).map(({ texts }) => texts[0].body), ["For two years."]);
});

test("saving waits for a picture, also for one that has failed before a reload", async () => {
  const accept = await rejectCalls(sam.page, "**/v1/images");
  await sam.page.locator("[type=file]").setInputFiles({ name: "card.png", mimeType: "image/png", buffer: PICTURE });
  await sam.page.locator(".upload-item[data-state=failed]").waitFor();
  await click(sam, "Save");
  await sam.page.getByText("Not saved, because a picture was not uploaded").waitFor();
  await saveScreenshot(sam.page, "article-picture-failed");
  await accept();

  const release = await holdCalls(sam.page, "**/v1/images");
  await sam.page.reload();
  await click(sam, "Save");
  await sam.page.locator(".primary[aria-busy=true]").waitFor();
  release();

  await sam.page.getByText("Article saved").waitFor();
  assert.match((await readArticles("Vouchers"))[0].texts[0].body, /^For two years\.\s+!\[\]\(\/v1\/images\/\w+\)$/);
});

test("saving a translation as a draft publishes no other edit", async () => {
  const [before] = await readArticles("Vouchers");
  await findField("Text").fill("Half writt");
  await findField("Name in the address").fill("half");
  await click(sam, "Add translation");
  await sam.page.getByRole("option", { name: "German" }).click();

  await click(sam, "Save draft");

  await sam.page.getByText("still has other unsaved changes").waitFor();
  const [{ slug, texts }] = await readArticles("Vouchers");
  assert.deepEqual([slug, texts[0], texts[1].draft], [before.slug, before.texts[0], true]);
  await findLink("English · not saved").click();
  await findField("Text").getByText("Half writt").waitFor();
});

test("the editor hides an article from customers, and shows it again", async () => {
  for (const expected of [true, undefined]) {
    await sam.page.getByRole("switch", { name: "Only for staff" }).click();
    await sam.page.locator(".primary:not([aria-busy=true])", { hasText: "Save" }).click();
    await expectEventually(async () => (await readArticles("Vouchers"))[0].staffOnly, expected);
    await sam.page.getByRole("button", { name: "Discard changes" }).waitFor({ state: "detached" });
  }
});
