// Mentions of colleagues in a note: finds the text after an @, and checks who is still mentioned
// when the note is sent. Pure.

import { foldText } from "../../ui/fold-text";
/** A colleague chosen from the list. */
export interface Colleague {
  id: string;
  name: string;
}

/** Names may contain spaces, so the length of a query is limited. */
const MAX_MENTION_QUERY_LENGTH = 40;
const MAX_COLLEAGUE_SUGGESTIONS = 6;
/** The server accepts no more mentions in one note. */
const MAX_MENTIONS = 16;

/** The text after an @. One inside a word is an email address, and a line break ends a name. */
export function findMentionQuery(typedText: string): string | undefined {
  const end = ` ${typedText}`.slice(-MAX_MENTION_QUERY_LENGTH - 1);
  return /[\s(]@(?!\s)([^@\n]*)$/.exec(end)?.[1];
}

/** Colleagues with a word in their name that begins with the query. */
export function searchColleagues(team: readonly Colleague[], query: string): Colleague[] {
  const foldedQuery = foldText(query);
  const matches = (name: string) =>
    name.startsWith(foldedQuery) || name.split(/\s+/u).some((word) => word.startsWith(foldedQuery));
  return team.filter(({ name }) => matches(foldText(name))).slice(0, MAX_COLLEAGUE_SUGGESTIONS);
}

/** Ids of the chosen colleagues whose names are still in the text, without duplicates. */
export function findMentionedColleagueIds(
  text: string,
  chosenColleagues: readonly Colleague[],
): string[] {
  // Markdown has a backslash before some characters of a name.
  const plainText = text.replace(/\\(.)/g, "$1");
  const mentionedColleagues = chosenColleagues.filter(({ name }) => plainText.includes(`@${name}`));
  return [...new Set(mentionedColleagues.map(({ id }) => id))].slice(0, MAX_MENTIONS);
}
