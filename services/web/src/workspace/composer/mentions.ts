// Mentions of colleagues in a note: finds the text after an @, and checks who is still mentioned
// when the note is sent. Pure.

import { foldText } from "../../ui/fold-text";
/** A colleague chosen from the list. */
export interface Colleague {
  id: string;
  name: string;
}

/** An @ and the text between it and the caret. */
export interface MentionQuery {
  /** Position of the @. */
  atSignIndex: number;
  text: string;
}

/** Names may contain spaces, so the length of a query is limited. */
const MAX_MENTION_QUERY_LENGTH = 40;
const MAX_COLLEAGUE_SUGGESTIONS = 6;
/** The server accepts no more mentions in one note. */
const MAX_MENTIONS = 16;

/** The query at the caret, if there is one. */
export function findMentionQuery(text: string, caret: number): MentionQuery | undefined {
  const atSignIndex = text.lastIndexOf("@", caret - 1);
  // `lastIndexOf` with a negative position still finds an @ at the very beginning.
  if (atSignIndex < 0 || atSignIndex >= caret || caret - atSignIndex > MAX_MENTION_QUERY_LENGTH)
    return undefined;
  const characterBefore = atSignIndex === 0 ? " " : text.charAt(atSignIndex - 1);
  const query = text.slice(atSignIndex + 1, caret);
  // An @ inside a word is an email address, and a line break ends a name.
  if (!/[\s(]/u.test(characterBefore) || /^\s|\n/u.test(query)) return undefined;
  return { atSignIndex, text: query };
}

/** Colleagues with a word in their name that begins with the query. */
export function searchColleagues(team: readonly Colleague[], query: string): Colleague[] {
  const foldedQuery = foldText(query);
  return team
    .filter(({ name }) => {
      const foldedName = foldText(name);
      return (
        foldedName.startsWith(foldedQuery) ||
        foldedName.split(/\s+/u).some((word) => word.startsWith(foldedQuery))
      );
    })
    .slice(0, MAX_COLLEAGUE_SUGGESTIONS);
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
