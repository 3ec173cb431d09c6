// Tests who the visitor is: customers, logout, and several tabs.

import { beforeEach, describe, expect, it, vi } from "vitest";
import { forgetVisitor } from "./index.js";
import {
  createJwt,
  FakeSite,
  type FakeTab,
  settle,
  TOKEN_LIFETIME_MS,
} from "./testing/fake-site.js";

const ADA = createJwt("ada");
const BOB = createJwt("bob");
let site: FakeSite;

beforeEach(() => {
  site = new FakeSite();
});

/** Ada has chatted, has an unsent message and a draft, and has closed her tab. */
async function leaveAdasChat(): Promise<void> {
  const tab = await site.openTab({ identity: ADA });
  (await tab.startChat("Hello")).send("Secret");
  site.storage.setItem("frontdesk:pk:draft", "Secret");
  tab.desk.close();
}

const storedText = () => [...site.storage.items.values()].join();

async function letTokenExpire(tab: FakeTab): Promise<void> {
  vi.setSystemTime(Date.now() + TOKEN_LIFETIME_MS);
  tab.socket.closeByServer(4201);
  await vi.advanceTimersByTimeAsync(1_000);
}

describe("a customer", () => {
  it("gets their chat and unsent messages back without a new token", async () => {
    await leaveAdasChat();
    const tab = await site.openTab({ identity: async () => ADA });
    expect([tab.texts, (await tab.accept()).token]).toEqual([["Secret"], "ada/1"]);
  });

  it.each([BOB, null])("leaves nothing for the next person: %s", async (jwt) => {
    await leaveAdasChat();
    let answer = (_jwt: string | null) => {};
    const tab = await site.openTab({
      identity: () =>
        new Promise((resolve) => {
          answer = resolve;
        }),
    });
    expect([tab.desk.state.ready, tab.texts, tab.server.sockets]).toEqual([false, undefined, []]);
    answer(jwt);
    await settle();
    expect([tab.desk.state.ready, tab.texts, tab.resets]).toEqual([true, undefined, 1]);
    expect(storedText()).not.toMatch(/Secret|ada/);
  });

  it("is not shown on a page that has not named them, until it does", async () => {
    await leaveAdasChat();
    const tab = await site.openTab();
    expect([tab.texts, tab.desk.state.identified]).toEqual([undefined, false]);
    await tab.desk.identify(ADA);
    expect(tab.texts).toEqual(["Secret"]);
  });

  it("is not mixed with an anonymous visitor while the shop does not answer", async () => {
    await leaveAdasChat();
    const tab = await site.openTab({ identity: () => Promise.reject(new Error("down")) });
    await tab.startChat("Anonymous");
    expect([tab.texts, tab.warnings[0]?.code]).toEqual([["Anonymous"], "identity-rejected"]);
    expect(site.tokenRequests.at(-1)).toEqual({ siteKey: "pk" });
    expect(storedText()).not.toMatch(/Secret|ada/);
  });

  it("keeps the anonymous chat at sign-in", async () => {
    const tab = await site.openTab();
    const chat = await tab.startChat("Hello");
    await tab.desk.identify(ADA);
    const hello = await tab.accept();
    expect(site.tokenRequests[1]).toMatchObject({ identityToken: ADA, previousToken: "guest1/1" });
    expect([hello.token, hello.resumeCursors?.[0]?.conversationId]).toEqual(["ada/2", chat.id]);
    expect([tab.texts, tab.resets, tab.desk.state.identified]).toEqual([["Hello"], 0, true]);
  });

  it("finds the open chat of another device", async () => {
    const tab = await site.openTab({ identity: ADA });
    await tab.accept();
    const conversationList = { conversations: [{ conversationId: "c" }] };
    tab.socket.replyToNext("listConversations", { conversationList });
    await settle();
    expect(tab.desk.state.chat?.id).toBe("c");
  });

  it("is asked for a new JWT before the token ends", async () => {
    const identity = vi.fn(() => ADA);
    const tab = await site.openTab({ identity });
    await tab.accept({ tokenExpiresAt: new Date(Date.now() + 5_000).toISOString() });
    await vi.advanceTimersByTimeAsync(2_500);
    const error = { code: "ERROR_CODE_UNAUTHENTICATED" } as const;
    tab.socket.replyToNext("refreshToken", { error });
    await settle();
    expect(tab.socket.takeFrame("refreshToken").refreshToken.token).toBe("ada/2");
    expect([identity.mock.calls.length, tab.server.sockets.length]).toEqual([2, 1]);
  });

  it("is replaced when the function names another one later", async () => {
    let jwt = ADA;
    const tab = await site.openTab({ identity: () => jwt });
    const chat = await tab.startChat("Secret");
    jwt = BOB;
    await letTokenExpire(tab);
    expect([chat.state.phase, chat.messages, tab.texts]).toEqual(["gone", [], undefined]);
    expect(await tab.accept()).toEqual({ token: "bob/2", clientName: expect.any(String) });
  });
});

describe("a refused JWT", () => {
  it("is reported, and the visitor chats anonymously", async () => {
    const tab = await site.openTab({ identity: createJwt("ada", "forged") });
    expect((await tab.accept()).token).toBe("guest2/2");
    expect(tab.warnings).toEqual([
      { code: "identity-rejected", message: expect.stringContaining("identity_signature") },
    ]);
  });

  it("is replaced without a loss if it has only expired on its way", async () => {
    const jwts = [ADA, createJwt("ada", "expired"), ADA];
    const tab = await site.openTab({ identity: () => jwts.shift() });
    await tab.startChat("Hello");
    await letTokenExpire(tab);
    await vi.advanceTimersByTimeAsync(2_000);
    expect([(await tab.accept()).token, tab.texts, tab.warnings]).toEqual(["ada/3", ["Hello"], []]);
  });

  it("ends the chat of a customer whose token has run out", async () => {
    let jwt = ADA;
    const tab = await site.openTab({ identity: () => jwt });
    await tab.startChat("Secret");
    jwt = createJwt("ada", "expired");
    await letTokenExpire(tab);
    // The client tries the JWT again, after random delays that add up to at most 7 s.
    await vi.advanceTimersByTimeAsync(7_000);
    expect([tab.texts, (await tab.accept()).token]).toEqual([
      undefined,
      expect.stringMatching(/^guest/),
    ]);
  });

  it("stops the client on a site without anonymous visitors, until a good one comes", async () => {
    site.allowsAnonymous = false;
    const tab = await site.openTab({ identity: createJwt("ada", "forged") });
    expect(tab.desk.state).toMatchObject({
      connection: "stopped",
      stopReason: "identity-required",
    });
    await tab.desk.identify(ADA);
    expect((await tab.accept()).token).toMatch(/^ada/);
  });
});

describe("several tabs", () => {
  it("show a chat that one of them has started", async () => {
    const [first, second] = [await site.openTab(), await site.openTab()];
    const chat = await first.startChat("Hello");
    expect([second.desk.state.chat?.id, (await second.accept()).token]).toEqual([
      chat.id,
      "guest1/1",
    ]);
    first.desk.forgetChat();
    await settle();
    expect(second.desk.state.chat).toBeUndefined();
  });

  it("share the customer with a tab that has no identity", async () => {
    const first = await site.openTab({ identity: ADA });
    const chat = await first.startChat("Hello");
    const second = await site.openTab();
    expect([second.desk.state.chat?.id, (await second.accept()).token]).toEqual([chat.id, "ada/1"]);
    await letTokenExpire(second);
    expect([first.texts, first.resets]).toEqual([["Hello"], 0]);
  });

  it("all drop a customer's chat when another customer signs in", async () => {
    const first = await site.openTab({ identity: ADA });
    await first.startChat("Secret");
    await site.openTab({ identity: BOB });
    expect([first.texts, (await first.accept()).token]).toEqual([undefined, "bob/2"]);
    expect(site.tokenRequests.slice(1)).toEqual([{ siteKey: "pk", identityToken: BOB }]);
  });

  it.each(["logout", "forgetVisitor"])("keep nothing after %s", async (call) => {
    const tabs = [
      await site.openTab({ identity: () => ADA }),
      await site.openTab({ identity: () => ADA }),
    ];
    (await tabs[0]?.startChat("Hello"))?.send("Unsent");
    site.storage.setItem("frontdesk:pk:draft", "Draft");
    site.storage.setItem("cart", "stays");
    if (call === "logout") void tabs[0]?.desk.logout();
    else forgetVisitor("pk");
    expect(storedText()).toBe("stays");
    await vi.advanceTimersByTimeAsync(60_000);
    expect(storedText()).toBe("stays");
    for (const { desk, resets } of tabs)
      expect({ ...desk.state, resets }).toMatchObject({
        connection: "idle",
        chat: undefined,
        identified: false,
        resets: 1,
      });
  });

  it("do not store a token that arrives after the logout", async () => {
    let answer = () => {};
    site.delay = new Promise((resolve) => {
      answer = resolve;
    });
    const tab = await site.openTab({ identity: ADA });
    await tab.desk.logout();
    answer();
    await settle();
    expect([site.tokenRequests.length, storedText(), tab.server.sockets]).toEqual([1, "", []]);
  });

  it("drop the chat when the back button restores a page after a logout", async () => {
    const tab = await site.openTab({ identity: ADA });
    await tab.startChat("Secret");
    site.storage.items.clear();
    site.window.dispatchEvent(Object.assign(new Event("pageshow"), { persisted: true }));
    await settle();
    expect([tab.texts, tab.resets]).toEqual([undefined, 1]);
  });
});
