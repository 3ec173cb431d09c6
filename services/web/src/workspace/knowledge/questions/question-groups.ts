// Puts questions together that share an article or their wording.

import type { CustomerQuestion } from "@frontdesk/client/api";

const WEEK_MS = 7 * 24 * 3_600_000;

/** The largest group comes first. */
function groupBy(questions: CustomerQuestion[], keyOf: (question: CustomerQuestion) => unknown) {
  const groups = new Map<unknown, CustomerQuestion[]>();
  for (const one of questions) groups.set(keyOf(one), [...(groups.get(keyOf(one)) ?? []), one]);
  return [...groups.values()].sort((a, b) => b.length - a.length);
}

/** Each text once, the most frequent first. */
export function distinctQuestions(questions: CustomerQuestion[] = []): CustomerQuestion[] {
  return groupBy(questions, ({ text }) => text?.toLowerCase()).flatMap((same) => same.slice(0, 1));
}

export function groupQuestions(questions: CustomerQuestion[], weight: number, nowMs: number) {
  return groupBy(questions, ({ articleId, group }) => articleId ?? group).map((members) => {
    const weeksAgo = members.map(({ at = "" }) => Math.trunc((nowMs - Date.parse(at)) / WEEK_MS));
    const countIn = (week: number) => weeksAgo.filter((ago) => ago === week).length;
    return {
      articleId: members[0]?.articleId,
      examples: distinctQuestions(members).slice(0, 3),
      count: members.length * weight,
      change: (countIn(0) - countIn(1)) * weight,
    };
  });
}
