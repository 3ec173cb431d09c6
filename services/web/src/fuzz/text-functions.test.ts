// Tests functions that handle user text and addresses with any input.

import { runInNewContext } from "node:vm";
import { decodeServerBatch } from "@frontdesk/client/decode";
import { parseDurationMs, parseTimestampMs, Rejected } from "@frontdesk/client/staff";
import * as fc from "fast-check";
import { describe, expect, it, vi } from "vitest";
import {
  firstSupportedLanguage,
  formatDay,
  formatFileSize,
  formatFutureTime,
  formatTimeOfDay,
  initials,
} from "../ui/format";
import { splitTextAtLinks } from "../ui/text/link-finder";
import { showTextParts } from "../ui/text/linked-text";
import { parseWebAddress } from "../ui/text/links";
import { chooseLanguage, fillPlaceholders } from "../widget/widget-texts";
import {
  consumeSignInOutcome,
  providerSignInUrl,
  signInOutcomeText,
} from "../workspace/access/account/provider-sign-in";
import { formatElapsedTime } from "../workspace/language/durations";
import { requestErrorText } from "../workspace/problems/request-error-texts";
import {
  findMentionedColleagueIds,
  findMentionQuery,
  searchColleagues,
} from "../workspace/store/chat/mentions";
import { anyText, FUZZ_RUNS, forAll, loadCorpus, toExamples } from "./client-test-helpers";

const corpusTexts = loadCorpus("texts") as string[];
const anyLinkText = fc.oneof(
  anyText,
  fc
    .array(fc.oneof(anyText, fc.webUrl({ withFragments: true }), fc.constant(" ")), {
      maxLength: 6,
    })
    .map((parts) => parts.join("")),
);
const options = { numRuns: 3 * FUZZ_RUNS, examples: toExamples(...corpusTexts) };
/** Characters that change the direction of the surrounding text or are invisible. */
const DIRECTION_CHARACTERS = /[\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/;

describe("links", () => {
  it("join to the original text and link only to web addresses", async () => {
    await forAll([anyLinkText], options, (text) => {
      const parts = splitTextAtLinks(text);
      expect(parts.map((part) => part.text).join("")).toBe(text);
      for (const part of parts) {
        expect(part.text).not.toBe("");
        if (part.href === undefined) continue;
        expect(new URL(part.href).protocol).toMatch(/^https?:$/);
        expect(part.text).toMatch(/^https?:\/\//i);
        expect(part.text).not.toMatch(DIRECTION_CHARACTERS);
        expect(new URL(part.text).href).toBe(part.href);
      }
    });
  });

  it("are rendered only as texts and links with known attributes", async () => {
    await forAll([anyLinkText], options, (text) => {
      for (const child of showTextParts(splitTextAtLinks(text))) {
        if (typeof child === "string") continue;
        expect(child.type).toBe("a");
        expect(child.props).toEqual({
          dir: "ltr",
          href: expect.stringMatching(/^https?:/),
          target: "_blank",
          rel: "noopener noreferrer nofollow",
          children: expect.any(String),
        });
      }
    });
  });

  it("parseWebAddress returns a web address or nothing", async () => {
    await forAll([anyLinkText], options, (text) => {
      expect(parseWebAddress(text) ?? "https:").toMatch(/^https?:/);
    });
  });
});

describe("mentions", () => {
  it("find the text between an @ and the caret", async () => {
    await forAll([anyLinkText], { numRuns: 3 * FUZZ_RUNS, examples: [["@"]] }, (text) => {
      const query = findMentionQuery(text);
      if (query !== undefined) expect(text.slice(text.lastIndexOf("@"))).toBe(`@${query}`);
    });
  });

  it("contain each named colleague once", async () => {
    const team = fc.array(fc.record({ id: anyText, name: anyText }), { maxLength: 30 });
    await forAll([team, anyLinkText], (colleagues, text) => {
      const ids = findMentionedColleagueIds(text, colleagues);
      expect(ids.length).toBe(new Set(ids).size);
      expect(searchColleagues(colleagues, text.slice(0, 40)).length).toBeLessThanOrEqual(6);
    });
  });
});

describe("times", () => {
  it("are parsed as finite numbers", async () => {
    await forAll([fc.oneof(anyLinkText, fc.double().map(String))], options, (text) => {
      for (const read of [
        parseDurationMs(text, 1),
        parseDurationMs(`${text}s`, 1),
        parseTimestampMs(text, 1),
      ]) {
        expect(Number.isFinite(read)).toBe(true);
      }
      expect(new Rejected({ retryAfter: text }).retryAfterMs).not.toBeNaN();
    });
  });

  it("are formatted in any language of a browser", async () => {
    const moments = fc.date({ noInvalidDate: true }).map((date) => date.getTime());
    await fc.assert(
      fc.property(moments, fc.array(anyText, { maxLength: 3 }), (at, tags) => {
        const language = firstSupportedLanguage(...tags);
        for (const shown of [
          formatTimeOfDay(at, language),
          formatDay(at, language, 0),
          formatFutureTime(at, language, 0),
        ]) {
          expect(shown).not.toBe("");
        }
        expect(formatFileSize(Math.abs(at), language)).not.toMatch(/NaN/);
        expect(formatElapsedTime(at)).toMatch(/^(now|[\d,]+[mhd])$/);
      }),
      { examples: [[0, ["en-US@posix"]]] },
    );
  });
});

describe("texts", () => {
  it("exist for any sign-in outcome in the address", async () => {
    await forAll(
      [fc.oneof(anyLinkText, fc.stringMatching(/^[a-z-]{1,20}$/))],
      options,
      (outcome) => {
        const replaceState = vi.fn();
        vi.stubGlobal("location", { hash: `#sign-in=${outcome}`, pathname: "/", search: "" });
        vi.stubGlobal("history", { replaceState });
        const takenOutcome = consumeSignInOutcome();
        expect(replaceState).toHaveBeenCalledExactlyOnceWith(null, "", "#/");
        for (const one of [takenOutcome ?? "", outcome]) {
          expect(typeof signInOutcomeText(one)).toBe("string");
          expect(signInOutcomeText(one)).toMatch(/^[A-Z].*\.$/);
        }
      },
    );
  });

  it("exist for any request error", async () => {
    const code = fc.oneof(anyText, fc.constant("ERROR_CODE_NOT_FOUND"));
    await forAll([code], (one) => {
      const error = decodeServerBatch({ frames: [{ error: { code: one } }] })?.frames?.[0]?.error;
      expect(requestErrorText(new Rejected(error ?? {}), "join")).toMatch(/^[A-Z].*\.$/);
    });
  });

  it("keep filled-in values unchanged", async () => {
    await forAll([anyLinkText], options, (value) => {
      expect(fillPlaceholders("<{name}|{name}|{mood}>", { name: value })).toBe(
        `<${value}|${value}|{mood}>`,
      );
    });
  });

  it("are in an available language", async () => {
    await forAll([fc.array(anyText, { maxLength: 3 })], (wanted) => {
      expect(["en", "zh"]).toContain(chooseLanguage(wanted, ["en", "zh"]));
    });
  });

  it("initials are short", async () => {
    await forAll([anyLinkText], options, (name) => {
      expect(Array.from(initials(name)).length).toBeLessThan(8);
    });
  });

  it("the sign-in URL leads only to the provider", async () => {
    const start = "https://chat.example/auth/oidc/start";
    await forAll([anyText], (site) => {
      const url = new URL(providerSignInUrl(start, site));
      expect(url.origin + url.pathname).toBe(start);
    });
  });
});

/** Parts of texts that are slow for some regular expressions. */
const SLOW_PARTS = [
  ".",
  "(",
  ")",
  "a",
  " ",
  "\t",
  "@",
  "-",
  "https://",
  "http://a",
  ")].,",
  "{",
  "{a",
];

describe("regular expressions", () => {
  /** A linear function needs milliseconds for this length. A quadratic one needs many minutes. */
  const TEXT_LENGTH = 1_000_000;
  /** Only stops a function that hangs. A test's own time-out cannot interrupt a match. */
  const HANG_TIMEOUT_MS = 30_000;

  const TEXT_FUNCTIONS: Record<string, (text: string) => unknown> = {
    splitLinks: (text) => splitTextAtLinks(text),
    "splitLinks with an address": (text) => splitTextAtLinks(`https://a.example/x${text}x`),
    parseWebAddress: (text) => parseWebAddress(text),
    findMentionQuery: (text) => findMentionQuery(`@${text}`),
    initials: (text) => initials(`${text}x`),
    findColleagues: (text) => searchColleagues([{ id: "a", name: `${text}x` }], "y"),
    fillPlaceholders: (text) => fillPlaceholders(text, {}),
    parseDurationMs: (text) => parseDurationMs(text, 0),
    firstSupportedLanguage: (text) => firstSupportedLanguage(text),
    chooseLanguage: (text) => chooseLanguage([`a-${text}`], ["en"]),
  };

  it.each(Object.keys(TEXT_FUNCTIONS))("finish on a very long text: %s", { timeout: 0 }, (name) => {
    for (const part of SLOW_PARTS) {
      const run = () => TEXT_FUNCTIONS[name]?.(part.repeat(TEXT_LENGTH / part.length));
      const runUntilHang = () => runInNewContext("run()", { run }, { timeout: HANG_TIMEOUT_MS });
      expect(runUntilHang, part).not.toThrow();
    }
  });
});
