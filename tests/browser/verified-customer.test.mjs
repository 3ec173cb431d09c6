// An agent can tell the data that the shop has signed from the data that a visitor has typed.

import assert from "node:assert/strict";
import { test } from "node:test";
import { callApi } from "@frontdesk/client/api";
import { findAccessibilityProblems, saveScreenshot } from "./support/browser.mjs";
import { frontdesk, setUpFixture } from "./support/fixture.mjs";
import { signJwt } from "./support/samples.mjs";
import { acceptOffer, signInAndGoOnline } from "./support/user-actions.mjs";

let agent;
let secret;

setUpFixture(async (openUsers) => {
  secret = (await frontdesk.ctl("identity", "create-secret")).trim();
  [agent] = await openUsers(1);
  await signInAndGoOnline(agent, frontdesk, "agent");
});

function requestToken(fields) {
  const { listen: baseUrl, siteKey } = frontdesk;
  return callApi({ baseUrl }, "IssueVisitorToken", { siteKey, ...fields });
}

async function startChat(token, start) {
  const body = JSON.stringify({ frames: [{ id: 1, hello: { token } }, { id: 2, start }] });
  await (await fetch(`${frontdesk.listen}/v1/frames`, { method: "POST", body })).text();
}

test("a sign-in during the chat shows the verified data apart, also after a reload", async () => {
  const { token } = await requestToken({});
  const start = {
    visitorName: "The Queen",
    attributes: { tier: "platinum", cart: "3 books" },
    firstMessage: { clientMsgId: "1", text: "Where is my parcel?" },
  };
  await startChat(token, start);
  await acceptOffer(agent, "Where is my parcel?");
  const typed = agent.page.locator(".folding-section", { hasText: "Given by the customer" });
  const verified = agent.page.locator(".folding-section", { hasText: "Verified by your site" });
  await typed.getByText("platinum").waitFor();
  assert.equal(await verified.count(), 0);

  const attributes = { tier: "gold" };
  const customer = { sub: "4711", name: "Ada", email: "ada@shop.example", email_verified: true, attributes };
  await requestToken({ previousToken: token, identityToken: signJwt(secret, customer) });
  for (const isReloaded of [false, true]) {
    if (isReloaded) await agent.page.reload();
    await verified.waitFor();
    const values = await verified.locator("dd").allTextContents();
    assert.deepEqual(values, ["Ada", "ada@shop.example", "4711", "gold"]);
    assert.match(await typed.textContent(), /3 books/);
    assert.doesNotMatch(await typed.textContent(), /platinum|Queen/);
  }
  await saveScreenshot(agent.page, "verified-customer");
  assert.deepEqual(await findAccessibilityProblems(agent.page), []);
});

test("an offer shows the name that staff have given the customer", async () => {
  await frontdesk.callAs("supervisor", "CreateCustomer", { externalId: "815", name: "Bo Berg" });
  const { token } = await requestToken({ identityToken: signJwt(secret, { sub: "815" }) });
  await startChat(token, { firstMessage: { clientMsgId: "1", text: "Hello" } });
  await agent.page.locator(".offer", { hasText: "Bo Berg" }).waitFor();
});
