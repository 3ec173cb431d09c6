// Visitors find and read the sample articles: in the help centre, without scripts, and in the widget.

import assert from "node:assert/strict";
import { test } from "node:test";
import { expectEventually } from "../support/browser.mjs";
import { frontdesk, setUpFixture } from "../support/fixture.mjs";
import { startShop } from "../support/shop.mjs";
import { openPanel, startChat } from "../support/widget-fixture.mjs";

let visitor;
let scriptless;
let tea;

setUpFixture(
  async (openUsers) => {
    [visitor] = await openUsers(1);
    [scriptless] = await openUsers(1, { javaScriptEnabled: false, locale: "de-AT" });
    const body = "Use **hot & fresh** water, or get [a refund](refunds). <img src=x onerror=alert(1)>";
    const article = { slug: "tea", pages: ["/page-*"], texts: [{ language: "en", title: "Brewing oolong", body }] };
    tea = (await frontdesk.callAs("supervisor", "CreateArticle", { article })).articleId;
  },
  { sample: true },
);

const expectCounted = (kind, subject) =>
  expectEventually(async () => (await frontdesk.callAs("supervisor", "GetHelpSignals", {}))[kind]?.[subject], 1);

test("search as you type finds the refunds in three languages", async () => {
  const { page, problems } = visitor;
  await page.goto(`${frontdesk.listen}/help`);
  for (const text of ["退款", "Rückerstattung", "money back"]) {
    await page.getByRole("searchbox").fill(text);
    await page.waitForURL((url) => url.searchParams.get("q") === text);
    assert.equal(await page.locator(".results a").first().getAttribute("href"), "./refunds", text);
  }
  await page.getByRole("searchbox").fill("zeppelin");
  await expectCounted("foundNothing", "zeppelin");
  await page.getByRole("button", { name: "Write to us" }).click();
  await page.locator(".help-card").waitFor();
  assert.deepEqual(problems, []);
});

test("a visitor without scripts searches, reads and votes", async () => {
  const { page } = scriptless;
  await page.goto(`${frontdesk.listen}/help/`);
  await page.getByRole("searchbox").fill("oolong");
  await Promise.all([page.waitForURL(/q=oolong/), page.keyboard.press("Enter")]);
  await page.getByRole("link", { name: "Brewing oolong" }).click();
  await page.getByRole("button", { name: "Ja" }).click();
  await page.getByText("Danke für Ihre Bewertung").waitFor();
  await expectCounted("helped", tea);
});

test("the widget shows the articles of its page, also with Trusted Types", async (t) => {
  const [{ page }, shop] = [visitor, await startShop(frontdesk)];
  t.after(() => shop.stop());
  await page.goto(shop.addPage({ headers: { "Content-Security-Policy": "require-trusted-types-for 'script'" } }));
  await openPanel(page);
  await page.getByRole("button", { name: "Brewing oolong" }).click();
  assert.equal(await page.locator(".article-body strong").textContent(), "hot & fresh");
  assert.equal(await page.locator(".article-body img").count(), 0);
  await page.getByRole("link", { name: "a refund" }).click();
  await page.getByRole("heading", { name: /refund/i }).first().waitFor();
  await page.keyboard.press("Escape");
  await page.getByRole("button", { name: "Add your name" }).click();
  await page.locator(".composer input:focus").waitFor();
  await page.getByRole("searchbox").fill("oolo");
  await page.getByRole("button", { name: /Brewing oolong.*hot/ }).click();
  await page.getByRole("button", { name: "No", exact: true }).click();
  await page.getByRole("button", { name: "Back", exact: true }).click();
  await startChat(page, "How hot?");
  await expectCounted("didNotHelp", tea);
  await expectCounted("wroteAnyway", tea);
  await page.locator(".composer textarea").fill(`${frontdesk.listen}/help/demo/en/tea`);
  await page.keyboard.press("Enter");
  await page.locator(".message-bubble a", { hasText: "/tea" }).click();
  await page.getByRole("heading", { name: "Brewing oolong" }).waitFor();
});

test("the handbook can be searched, and its pages link to each other", async () => {
  const { page } = visitor;
  await page.goto(`${frontdesk.listen}/docs/operate/kubernetes/install`);
  await page.getByRole("searchbox").fill("sitemap");
  await page.getByRole("link", { name: "Publish a help centre" }).click();
  await page.locator(".article-body").getByRole("link", { name: "a proxy" }).click();
  await page.getByRole("heading", { name: "Run Frontdesk behind a proxy" }).waitFor();
});

test("a Chinese page of the handbook is found in Chinese, and has its language and anchors", async () => {
  const { page } = visitor;
  await page.goto(`${frontdesk.listen}/docs/?q=${encodeURIComponent("授权码")}`);
  await page.locator(".results a").first().click();
  await page.getByRole("heading", { name: "连接邮箱", exact: true }).waitFor();
  await page.getByRole("link", { name: "查看测试结果" }).click();

  assert.equal(await page.locator(":target").textContent(), "查看测试结果");
  assert.equal(await page.locator("html").getAttribute("lang"), "zh");
  assert.equal(await page.locator("nav.languages").count(), 0);
});

/** The names that other desks give their features, by the page that a buyer should find. */
const FEATURE_NAMES = {
  "api/bots": ["agent bots"],
  "api/cards": ["Shopify"],
  "api/mobile-app": ["React Native"],
  "api/webhooks": ["webhooks"],
  "assistant/articles": ["knowledge base"],
  "assistant/help-centre": ["help center", "self-service", "self-service portal"],
  "assistant/help-for-agents": ["copilot", "AI copilot"],
  "assistant/switch-on": ["chatbot", "AI agent"],
  "channels/README": ["omnichannel"],
  "channels/whatsapp": ["WhatsApp"],
  "guides/agents": ["light agents", "role-based permissions", "add user", "invite"],
  "guides/assignment": ["round robin", "skills-based routing", "auto assignment", "workload management"],
  "guides/audit-log": ["audit log"],
  "guides/companies": ["organizations"],
  "guides/customers": ["custom attributes"],
  "guides/greetings": ["proactive messages"],
  "guides/import": ["migration"],
  "guides/inbox": ["shared inbox", "bulk actions", "keyboard shortcuts", "conversation labels"],
  "guides/phone": ["mobile", "push notifications"],
  "guides/privacy": ["GDPR", "data retention"],
  "guides/questions": ["CSAT", "NPS"],
  "guides/queues": ["business hours"],
  "guides/reports": ["analytics"],
  "guides/reviews": ["quality assurance"],
  "guides/rules": [
    "macros", "snippets", "canned responses", "workflows", "automation", "saved replies", "text modules", "auto reply",
  ],
  "guides/send-email": ["conversation continuity"],
  "guides/terminal": ["CLI"],
  "guides/tickets": ["SLA", "ticketing", "custom fields"],
  "guides/two-factor": ["2FA"],
  "guides/widget-look": ["disable branding"],
  "operate/one-machine": ["self-hosted", "system requirements"],
  "operate/openid": ["SSO", "single sign-on"],
  "operate/sites": ["multi-brand inboxes"],
  "start/add-the-widget": ["website", "live chat widget"],
  "start/limitations": [
    "SAML", "HIPAA", "IVR", "Slack", "Salesforce", "community forum", "product tours", "Freshdesk", "Twitter",
    "campaigns", "custom roles", "IP lookup", "starred conversations", "open tracking", "screen readers", "Zapier",
    "Slack integration", "time accounting", "shared drafts", "custom reporting", "status page",
    "auto resolve conversations",
  ],
  "start/merge-and-forward": ["merging conversations", "side conversations"],
  "start/reply": ["collision detection", "private notes"],
};

test("the handbook finds the features of other desks among its first three results", async () => {
  const misses = [];
  for (const [slug, names] of Object.entries(FEATURE_NAMES)) {
    for (const name of names) {
      const answer = await fetch(`${frontdesk.listen}/docs/?q=${encodeURIComponent(name)}`);
      const links = (await answer.text()).matchAll(/<li [^>]*><a href="[./]*docs\/([^"#]+)/g);
      const found = Array.from(links, (link) => link[1]).slice(0, 3);
      if (!found.includes(slug)) misses.push({ name, status: answer.status, found });
    }
  }
  assert.deepEqual(misses, []);
});
