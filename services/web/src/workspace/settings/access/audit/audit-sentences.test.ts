import { describe, expect, it } from "vitest";
import { toAuditRequest } from "./audit-filter";
import { describeAction, describeEntry } from "./audit-sentences";
import { AUDIT_ACTIONS } from "./texts";

const declarations = import.meta.glob<string>(
  [
    "../../../../../../../proto/frontdesk/v1/*.proto",
    "../../../../../../lib/desk-core/src/access/audit.rs",
  ],
  { eager: true, query: "?raw", import: "default" },
);

/** Only the platform's log has these, and no workspace shows that log. */
const ACTIONS_OF_PLATFORM = `add_buyer call_in_site create_sign_in_link create_site erase_buyer
  list_sites list_usage read_in_site read_platform read_site resume_site set_platform_id
  set_site_grants set_site_limits suspend_site`.split(/\s+/);

it("has a sentence of its own for each action of the schema and of the server's registry", () => {
  const sources = Object.values(declarations).join("\n");
  const declared = [...sources.matchAll(/(?:action: |Self::new\()"(\w+)"/g)].map(
    ([, name]) => name,
  );
  expect([...AUDIT_ACTIONS, ...ACTIONS_OF_PLATFORM].sort()).toEqual([...new Set(declared)].sort());

  const sentences = AUDIT_ACTIONS.map(describeAction);
  expect(sentences.filter((sentence) => /[{}_]|undefined|false/.test(sentence))).toEqual([]);
  expect(new Set(sentences).size).toBe(sentences.length);
});

describe("describeEntry", () => {
  const names = [
    { id: "k", kind: "account", name: "金" },
    { id: "c", kind: "conversation", name: "AB12" },
  ];
  const site = { queues: [{ name: "queue", title: "退货" }] };

  it.each([
    ["disable_account", "k", {}, "Sam disabled 金"],
    ["change_role", "k", { role: "supervisor" }, "Sam gave 金 the role Supervisor"],
    ["change_queues", "k", { queues: ["queue"] }, "Sam let 金 serve “退货”"],
    ["change_queues", "k", { queues: [] }, "Sam let 金 serve all queues"],
    ["create_account", "bo@shop.example", { bot: true }, "Sam added bo@shop.example to the team"],
    ["assign", "c", { agent: "k" }, "Sam assigned conversation AB12 to 金"],
    ["resolve", "deleted", {}, "Sam resolved a conversation"],
    ["set_following", "c", { following: false }, "Sam stopped following conversation AB12"],
    [
      "change_access_setting",
      "shop",
      { setting: "identity.allow_anonymous", is_on: false },
      "Sam turned off “Visitors may chat without signing in”",
    ],
    ["levitate", "", {}, "Sam did “levitate”"],
  ])("describes %s", (action, subject, details, sentence) => {
    const actor = { id: "s", name: "Sam" };
    const entry = { actor, action, subject, details: JSON.stringify(details) };
    expect(describeEntry({ entry, names }, site)).toBe(sentence);
  });

  it("does not take a colleague called “operator” for the server's operator", () => {
    const entry = { actor: { id: "s", name: "operator" }, action: "sign_in" };
    expect(describeEntry({ entry, names }, site)).toBe("operator signed in");
  });
});

it("includes the whole last day, and ignores a year that is still being typed", () => {
  const request = toAuditRequest({ from: "0202-12-01", to: "2026-12-31" });
  expect([request.from, request.to]).toEqual([undefined, new Date(2027, 0, 1).toISOString()]);
});
