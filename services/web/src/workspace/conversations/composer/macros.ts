// Finds the canned replies and macros that fit the text after a slash. Pure.

import type { Macro } from "@frontdesk/client/staff";
import { foldText } from "../../../ui/text/fold-text";
import { containsTyped, stripEnding } from "../../kit/typed-match";

const MAX_SUGGESTIONS = 50;

/**
 * The text between a slash that begins a word and the caret. The slash key gives 、 or ／ in a Chinese
 * input method, and ・ in a Japanese one. There a word begins after a punctuation mark too. Between
 * two words, as in 红茶、绿茶, the sign is meant as it is.
 */
export function findMacroQuery(typedText: string): string | undefined {
  return /(?:^|[\s。，！？：；])[/／、・]((?:[^\s/][^\n/]{0,39})?)$/u.exec(
    typedText.slice(-43),
  )?.[1];
}

/** A canned reply only sends a text, so the agent can edit it first. */
export function isCannedReply({ actions = [] }: Macro): boolean {
  return actions.length > 0 && actions.every((action) => action === "message");
}

/** Matches in the name come before matches in the text. Among those, the most used come first. */
export function searchMacros(
  macros: readonly Macro[],
  uses: Record<string, number>,
  query: string,
): Macro[] {
  const foldedQuery = stripEnding(foldText(query));
  const matches = (name: string) => containsTyped(name, query);
  const countUses = ({ name }: Macro) => (Object.hasOwn(uses, name) && uses[name]) || 0;
  return macros
    .filter(({ name, text }) => matches(name) || foldText(text ?? "").includes(foldedQuery))
    .sort(
      (a, b) => Number(matches(b.name)) - Number(matches(a.name)) || countUses(b) - countUses(a),
    )
    .slice(0, MAX_SUGGESTIONS);
}
