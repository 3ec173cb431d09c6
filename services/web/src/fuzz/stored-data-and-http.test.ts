// Tests stored browser data and HTTP answers. Another version of the page or another program may
// have written the data, and another server may have sent the answers.

import * as fc from "fast-check";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { PanelStore } from "../widget/panel-store";
import { createVisitorLines } from "../widget/visitor-lines";
import {
  completeProviderSignIn,
  fetchSignInMethods,
} from "../workspace/access/account/provider-sign-in";
import {
  createFakeSession,
  installFakeBrowser,
  waitForSocket,
} from "../workspace/store/fake-browser";
import { OwnAgentStatus } from "../workspace/store/incoming/own-agent-status";
import { StaffRequestList } from "../workspace/store/incoming/staff-requests";
import { StaffSession } from "../workspace/store/session/staff-session";
import { StaffStore } from "../workspace/store/staff-store";
import {
  anyDamagedValue,
  anyJson,
  anyJsonText,
  anySchemaMessage,
  anyText,
  FEWER_FUZZ_RUNS,
  forAll,
  loadCorpus,
  toExamples,
} from "./client-test-helpers";
import { WIDGET_HOST } from "./widget-host";

const anyId = fc.stringMatching(/^[!-~]{1,20}$/);

beforeEach(() => {
  installFakeBrowser();
  vi.stubGlobal("location", { origin: "http://host", href: "http://host/", search: "", hash: "" });
  vi.stubGlobal("navigator", { language: "en-US@posix", languages: [] });
});

const anyOutboxEntry = fc.record({
  id: anyId,
  conversationId: anyId,
  order: fc.nat(),
  createdAt: fc.nat(),
  request: fc.record({ send: anySchemaMessage("SendMessage", ["clientMsgId"]) }),
});
const anyDamagedEntryText = anyJsonText(
  fc.oneof(anyDamagedValue(fc.array(anyOutboxEntry)), anyJson),
);
const corpusEntryTexts = loadCorpus("outbox-entries").map((one) => JSON.stringify([one]));

describe("a page with any stored data", () => {
  const storedKeys = [
    "frontdesk:pk:token",
    "frontdesk:pk:conversation",
    "frontdesk:pk:panel-open",
    "frontdesk:pk:draft",
    "frontdesk:pk:outbox",
    "frontdesk:workspace:token",
    "frontdesk:workspace:last-email",
    "frontdesk:workspace:status",
    "frontdesk:workspace:notifications-enabled",
    "frontdesk:workspace:missed-chats",
    "frontdesk:workspace:demo/alex:outbox",
    "frontdesk:dismissed-requests:",
  ];
  const stored = fc.dictionary(
    fc.constantFrom(...storedKeys),
    fc.oneof(
      anyDamagedEntryText,
      anyJsonText(anyDamagedValue(anySchemaMessage("Token"))),
      fc.json(),
    ),
  );

  function writeStorage(values: Record<string, string>): void {
    for (const storage of [localStorage, sessionStorage]) {
      storage.clear();
      for (const [key, text] of Object.entries(values)) storage.setItem(key, text);
    }
  }

  it("loads without an error", async () => {
    vi.stubGlobal("fetch", () => new Promise(() => {}));
    const options = {
      numRuns: FEWER_FUZZ_RUNS,
      examples: corpusEntryTexts.map((text): [Record<string, string>] => [
        Object.fromEntries(storedKeys.map((key) => [key, text])),
      ]),
    };
    await forAll([stored], options, async (values) => {
      writeStorage(values);
      const store = new PanelStore(WIDGET_HOST);
      await store.desk.ready;
      const { chat } = store.desk.state;
      expect(typeof store.draft.text).toBe("string");
      expect(chat?.id ?? "c").toMatch(/^[!-~]+$/);
      for (const line of chat ? createVisitorLines(chat) : [])
        expect(new Date(line.timeMs).toISOString()).not.toBe("");
      const session = new StaffSession();
      expect(typeof session.isSignedIn).toBe("boolean");
      expect(typeof session.lastEmail).toBe("string");
      expect(typeof (new OwnAgentStatus().storedChoice?.status ?? "")).toBe("string");
      expect(
        new StaffRequestList("").addRequest("mention", { conversationId: "c", isRepeat: true })
          ?.seq ?? 0,
      ).toBe(0);
      expect(typeof new StaffStore(createFakeSession()).notifier.enabled).toBe("boolean");
      store.close();
      vi.clearAllTimers();
    });
  });

  it("lets the widget connect", async () => {
    await forAll([stored], { numRuns: FEWER_FUZZ_RUNS }, async (values) => {
      const server = installFakeBrowser();
      writeStorage(values);
      const issued = { token: "new", expiresAt: "2999-01-01T00:00:00Z" };
      vi.stubGlobal("fetch", async () => Response.json(issued));
      const store = new PanelStore(WIDGET_HOST);
      store.desk.connect();
      await waitForSocket(server);
      store.close();
    });
  });
});

describe("an HTTP call", () => {
  it("stores the provider's token or names a problem", async () => {
    const answers = anyJsonText(fc.oneof(anyDamagedValue(anySchemaMessage("Token")), anyJson));
    const options = { numRuns: FEWER_FUZZ_RUNS };
    await forAll([answers, fc.constantFrom(200, 401, 503)], options, async (body, status) => {
      vi.stubGlobal("fetch", async () => new Response(body, { status }));
      localStorage.clear();
      const session = new StaffSession();
      const problem = await completeProviderSignIn(session, "ok");
      expect(Boolean(session.currentToken)).toBe(problem === undefined);
    });
  });

  it("returns at least one way to sign in, with a web address for the provider", async () => {
    const provider = fc.record({ label: anyText, start: fc.oneof(anyText, fc.webUrl()) });
    const anySignInMethods = fc.record({
      password: fc.boolean(),
      oidc: fc.oneof(provider, fc.constant(null)),
    });
    await fc.assert(
      fc.property(
        anyJsonText(fc.oneof(anySignInMethods, anyDamagedValue(anySignInMethods), anyJson)),
        async (body) => {
          vi.stubGlobal("fetch", async () => new Response(body));
          const { password, oidc } = await fetchSignInMethods();
          expect(password || oidc !== null).toBe(true);
          if (oidc) expect(new URL(oidc.start).protocol).toMatch(/^https?:$/);
        },
      ),
      {
        examples: toExamples(...loadCorpus("sign-in-methods").map((one) => JSON.stringify(one))),
      },
    );
  });
});
