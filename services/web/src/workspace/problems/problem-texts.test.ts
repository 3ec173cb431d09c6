import { HttpError } from "@frontdesk/client/api";
import { Rejected } from "@frontdesk/client/staff";
import { expect, it } from "vitest";
import errorSchema from "../../../../../proto/frontdesk/v1/error.proto?raw";
import { describeFailure, describeProblem } from "./problem-texts";
import { requestErrorText } from "./request-error-texts";
import english from "./texts/en.json";

// `load-texts.test.ts` compares the other languages with English.
const files = import.meta.glob<string>(
  [
    "../../../../{*,lib/*}/src/**/*.rs",
    "../../../../../proto/src/client_errors.rs",
    "!**/tests{.rs,/**}",
    "!**/*_tests.rs",
    "!**/conversation_tests/**",
  ],
  { eager: true, query: "?raw", import: "default" },
);
const sources = Object.values(files);
const findAll = (text: string, pattern: RegExp) =>
  [...text.matchAll(pattern)].map(([, found = ""]) => found);
const schemaReasons = findAll(errorSchema, /^ {2}ERROR_REASON_(\w+) = [1-9]/gm).map((name) =>
  name.toLowerCase(),
);

/** No page meets the rejections in these files, so their general reason is enough. */
const FILES_WITHOUT_PAGES = {
  "assistant/src/models/embeddings.rs": "between roles",
  "courier/src/knowledge/assistant/live_turn.rs": "between roles",
  "courier/src/channels/voice/mod.rs": "between roles",
  "lib/rpc/src/cluster/membership.rs": "between roles",
  "sessions/src/erasure.rs": "between roles",
  "lib/rpc/src/api/presence.rs": "PresenceRejection has the wordings",
  "presence/src/raft/voter_calls.rs": "for ctl",
  "desk/src/access/accounts/api.rs": "for API keys",
  "desk/src/integrations/import/api.rs": "for an export of a newer version, which ctl imports",
  "desk/src/access/sign_in/with_provider/mod.rs": "the gateway turns it into a SignInProblem",
  "gateway/src/api/handlers/setup.rs": "for the load test",
  "gateway/src/identity/proof_of_work.rs": "the client solves the challenge by itself",
  "gateway/src/identity/sign_in.rs": "it names its reason itself",
  "desk/src/conversations/creation/mod.rs": "the callers of cannot_reach name the wordings",
};

const declarations = sources
  .flatMap((source) => source.match(/^problems! \{$.*?^\}$/gms) ?? [])
  .join("\n");
const argumentsByKey = new Map(
  [...declarations.matchAll(/^\s*(\w+)\(([^)]*)\)\s*\{/gm)].map(([, code, names = ""]) => [
    `code.${code}`,
    names.split(/\W+/),
  ]),
);

it("has a text for each reason of the schema, and for no other", () => {
  const keys = Object.keys(english).filter((key) => key.startsWith("code."));
  expect(schemaReasons).toContain("stale_version");
  expect(keys.sort()).toEqual(schemaReasons.map((reason) => `code.${reason}`).sort());
});

it("finds each reason of the server in the schema, and no other", () => {
  const code = sources.join("\n");
  const [rejections = ""] = code.match(/^rejections! \{$.*?^\}$/ms) ?? [];
  const [general = ""] = code.match(/^fn reason_of_error.*?^\}$/ms) ?? [];
  const declared = [
    ...[...argumentsByKey.keys()].map((key) => key.replace("code.", "")),
    ...findAll(rejections, /^ {4}(\w+) \{/gm),
    ...findAll(general, /"(\w+)"/g),
    ...findAll(code, /(?:with_reason\(|reason: Some\()\s*"(\w+)"/g),
  ];

  expect(declared.filter((reason) => !schemaReasons.includes(reason))).toEqual([]);
  const isSent = (reason: string) => declared.includes(reason) || code.includes(`"${reason}"`);
  expect(schemaReasons.filter((reason) => !isSent(reason))).toEqual([]);
});

it("finds a precise reason at each rejection for the present state", () => {
  const unexplained = Object.entries(files).flatMap(([path, source]) => {
    if (Object.keys(FILES_WITHOUT_PAGES).some((file) => path.endsWith(file))) return [];
    const lines = source.split(/^mod tests \{/m)[0]?.split("\n") ?? [];
    return lines.flatMap((line, index) => {
      const isPattern = /InvalidState\((_\)|&'static|\w+\)+ =>)/.test(line);
      if (!line.includes("InvalidState(") || isPattern) return [];
      const around = lines.slice(Math.max(0, index - 5), index + 4).join();
      const hasWording = around.includes("rejection::") && !line.includes('InvalidState("');
      return hasWording ? [] : `${path}:${index + 1}`;
    });
  });
  expect(unexplained, "take the wording from core's rejection.rs").toEqual([]);
});

it("shows the text of each reason for a call and for a live request", () => {
  const codes = { invalid_request: "ERROR_CODE_INVALID_ARGUMENT" } as const;
  for (const reason of schemaReasons) {
    const text = english[`code.${reason}` as keyof typeof english];
    if (text.includes("{")) continue;
    const code = codes[reason as keyof typeof codes] ?? "ERROR_CODE_FAILED_PRECONDITION";
    expect(requestErrorText(new Rejected({ code, reason }), "resolve")).toBe(text);
    expect(requestErrorText(new HttpError(409, 0, { code, reason }))).toBe(text);
  }
});

it("uses only arguments that the server sends", () => {
  for (const [key, text] of Object.entries(english))
    for (const [, name] of text.matchAll(/\{(\w+)\}/g))
      expect(argumentsByKey.get(key), key).toContain(name);
});

it("knows only problems that the server still reports", () => {
  const used = new Set(sources.join().match(/(?<=problem::)\w+/g));
  const wordings = declarations.match(/\w+(?=\([^)]*\) =)/g) ?? [];
  expect(wordings.length).toBeGreaterThanOrEqual(argumentsByKey.size);
  expect(wordings.filter((name) => !used.has(name))).toEqual([]);
});

it("writes bounds in words, and names as they are", () => {
  const range = { code: "out_of_range", arguments: { least: "30s", most: "7days" } };
  const name = { code: "unknown_name", arguments: { name: "24h" } };
  expect(describeProblem({ cause: range })).toContain("30 seconds and 7 days");
  expect(describeProblem({ cause: name })).toContain("“24h”");
});

it("translates the reason of an error, and shows the server's text for an unknown code", () => {
  const failure = (reason: string) =>
    new HttpError(409, 0, { message: "no room", reason, details: { most: "64" } });
  expect(describeFailure(failure("too_many"))).toBe("You can have at most 64 of these.");
  expect(describeFailure(failure("newer_code"))).toBe("no room");
});
