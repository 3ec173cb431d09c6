// Compares what somebody has typed into a list with the names in it.
//
// People type a name in the way that their keyboard makes easy: "Mueller" or "Muller" for Müller,
// "obrien" for O’Brien, and "lilei" or "ll" for 李雷.

import { useEffect, useState } from "preact/hooks";
import { foldText } from "../../ui/text/fold-text";

const HAN = /\p{Script=Han}/u;
const SPELLED_OUT: Record<string, string> = { ä: "ae", ö: "oe", ü: "ue", ø: "oe", å: "aa" };
/** Each character of a script without spaces can begin a word. */
const WORD_START = /[\s.·・-]+|(?=[\p{Script=Han}\p{Script=Hangul}\p{Script=Katakana}])/u;
/** The work grows with the square of the words. */
const MAX_NAME_WORDS = 16;

let matchPinyin: ((text: string, typed: string) => unknown) | undefined;

export async function loadPinyin(): Promise<void> {
  matchPinyin ??= (await import("pinyin-match")).default.match;
}

/** Its dictionary is large, so it loads only for a list with Chinese names. */
export function usePinyin(names: readonly string[]): void {
  const [, setLoaded] = useState(false);
  const isNeeded = !matchPinyin && names.some((name) => HAN.test(name));
  useEffect(() => {
    // Without the dictionary, the characters themselves still find a name.
    if (isNeeded) loadPinyin().then(() => setLoaded(true), console.warn);
  }, [isNeeded]);
}

function listSpellings(text: string): string[] {
  const lower = text.normalize("NFKC").toLowerCase().replace(/['’ʼ]/g, "");
  return [lower, lower.replace(/[äöüøå]/g, (letter) => SPELLED_OUT[letter] ?? "")].map(foldText);
}

const soundsLike = (name: string, typed: string) =>
  HAN.test(name) && Boolean(matchPinyin?.(name, foldText(typed)));

/** The ending of a typed word makes no difference, so "refunds" finds "refund". */
export const stripEnding = (folded: string) =>
  folded.replace(/([a-z]{4})(i?es|ed|ing|en|s|y)$/, "$1");

export function containsTyped(name: string, typed: string): boolean {
  const parts = listSpellings(typed).map(stripEnding);
  const isFound = listSpellings(name).some((one) => parts.some((part) => one.includes(part)));
  return isFound || soundsLike(name, typed);
}

/** The name may be typed from any of its words on, with or without its spaces, or in another order. */
export function startsWordOf(name: string, typed: string): boolean {
  const words = name.split(WORD_START, MAX_NAME_WORDS);
  const ends = words.flatMap((_, index) => listSpellings(words.slice(index).join("")));
  const startsWord = (part: string) =>
    listSpellings(part).some((one) => ends.some((end) => end.startsWith(one)));
  // A space after the last word ends the name, so that Enter sends the text again.
  const isEnded = /\s$/.test(typed) && !foldText(name).includes(foldText(typed));
  return !isEnded && (typed.split(/[\s.·・-]+/).every(startsWord) || soundsLike(name, typed));
}
