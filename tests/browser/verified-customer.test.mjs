// An agent can tell the data that the shop has signed from the data that a visitor has typed.

import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { test } from "node:test";
import { findAccessibilityProblems, saveScreenshot } from "./support/browser.mjs";
import { setUpFixture } from "./support/fixture.mjs";
import { acceptOffer, setStatusOnline, signIn } from "./support/user-actions.mjs";

let frontdesk;
let agent;

setUpFixture(async (fixture) => {
  ({ frontdesk } = fixture);
  [agent] = await fixture.openUsers(1);
  await signIn(agent, frontdesk, "agent");
  await setStatusOnline(agent);
});

async function post(path, body) {
  const request = { method: "POST", body: JSON.stringify(body) };
  const response = await fetch(new URL(path, frontdesk.listen), request);
  assert.equal(response.status, 200);
  return response.text();
}

async function requestToken(fields) {
  const answer = await post("/v1/visitor/token", { siteKey: frontdesk.siteKey, ...fields });
  return JSON.parse(answer).token;
}

function signJwt(secret, claims) {
  const encode = (value) => Buffer.from(JSON.stringify(value)).toString("base64url");
  const exp = Date.now() / 1000 + 600;
  const signed = `${encode({ alg: "HS256" })}.${encode({ ...claims, exp })}`;
  return `${signed}.${createHmac("sha256", secret).update(signed).digest("base64url")}`;
}

test("a sign-in during the chat shows the verified data apart, also after a reload", async () => {
  const token = await requestToken({});
  const start = {
    visitorName: "The Queen",
    attributes: { tier: "platinum", cart: "3 books" },
    firstMessage: { clientMsgId: "1", text: "Where is my parcel?" },
  };
  const hello = { id: 1, hello: { token } };
  await post("/v1/frames", { frames: [hello, { id: 2, start }] });
  await acceptOffer(agent, "Where is my parcel?");
  const typed = agent.page.getByRole("region", { name: "Visitor", exact: true });
  const verified = agent.page.getByRole("region", { name: "Verified customer" });
  await typed.getByText("platinum").waitFor();
  assert.equal(await verified.count(), 0);

  const secret = (await frontdesk.ctl("identity", "create-secret")).trim();
  const attributes = { tier: "gold" };
  const customer = { sub: "4711", name: "Ada", email: "ada@shop.example", attributes };
  await requestToken({ previousToken: token, identityToken: signJwt(secret, customer) });
  for (const isReloaded of [false, true]) {
    if (isReloaded) await agent.page.reload();
    await agent.page.getByText("Ada is signed in").waitFor();
    const values = await verified.locator("dd").allTextContents();
    assert.deepEqual(values, ["Ada", "ada@shop.example", "4711", "gold"]);
    assert.match(await typed.textContent(), /3 books/);
    assert.doesNotMatch(await typed.textContent(), /platinum|Queen/);
  }
  await saveScreenshot(agent.page, "console-verified-customer");
  assert.deepEqual(await findAccessibilityProblems(agent.page), []);
});
