// Mentions of colleagues in a note: finds the text after an @, and checks who is still mentioned
// when the note is sent. Pure.

import { startsWordOf } from "../../kit/typed-match";

/** A colleague chosen from the list. */
export interface Colleague {
  id: string;
  name: string;
}

/** Names may contain spaces, so the length of a query is limited. */
const MAX_MENTION_QUERY_LENGTH = 40;
const MAX_COLLEAGUE_SUGGESTIONS = 6;

/**
 * The text after an @, or after the full-width ＠ of an input method. One after a Latin letter or a
 * digit belongs to an email address. Chinese has no spaces, so any other character may come first.
 */
export function findMentionQuery(typedText: string): string | undefined {
  const end = ` ${typedText}`.slice(-MAX_MENTION_QUERY_LENGTH - 1);
  return /[^\p{Script=Latin}\p{Nd}_/@＠][@＠](?!\s)([^@＠\n]*)$/u.exec(end)?.[1];
}

/** Colleagues with a word in their name that begins with the query. */
export function searchColleagues(team: readonly Colleague[], query: string): Colleague[] {
  return team.filter(({ name }) => startsWordOf(name, query)).slice(0, MAX_COLLEAGUE_SUGGESTIONS);
}

/** Ids of the chosen colleagues whose names are still in the text, without duplicates. */
export function findMentionedColleagueIds(
  text: string,
  chosenColleagues: readonly Colleague[],
): string[] {
  // Markdown has a backslash before some characters of a name.
  const plainText = text.replace(/\\(.)/g, "$1");
  const mentionedColleagues = chosenColleagues.filter(({ name }) => plainText.includes(`@${name}`));
  return [...new Set(mentionedColleagues.map(({ id }) => id))];
}
