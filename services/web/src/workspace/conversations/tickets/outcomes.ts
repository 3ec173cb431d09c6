// The ways in which a request can end, and their names.

import type { Outcome } from "@frontdesk/client";
import { t } from "./texts";

/** The ends that a lead may want to check, so the inbox offers them as filters. */
export const OUTCOMES = [
  "OUTCOME_MISSED",
  "OUTCOME_UNREACHABLE",
  "OUTCOME_CLOSED_WITHOUT_REPLY",
  "OUTCOME_SPAM",
  "OUTCOME_DISCARDED",
] as const satisfies readonly Outcome[];

export function outcomeName(outcome: string | undefined): string | undefined {
  return t.optional(`outcome.${outcome}`);
}
