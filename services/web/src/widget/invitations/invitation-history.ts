// The little that a browser remembers for invitations. It contains no id and no address. Pure.

import {
  type Decoded,
  decodeBool,
  decodeDouble,
  decodeJson,
  decodeString,
  listDecoder,
  messageDecoder,
} from "@frontdesk/client/decode";

/** A visit ends after this time without a visible page. */
export const VISIT_GAP_MS = 30 * 60_000;
const MAX_STORED_LENGTH = 64 * 1024;

/** The last time that a rule fired, also for the control group. */
const decodeShowing = messageDecoder(
  {
    rule: decodeString,
    variant: decodeString,
    atMs: decodeDouble,
    /** A chat that starts in this visit counts for the showing. */
    awaitsChat: decodeBool,
  },
  "rule",
  "variant",
  "atMs",
);

const decodeHistory = messageDecoder(
  {
    visits: decodeDouble,
    activeAtMs: decodeDouble,
    /** The visitor has dismissed an invitation in this visit, and sees no other one. */
    isDismissed: decodeBool,
    showings: listDecoder(decodeShowing),
  },
  "visits",
  "activeAtMs",
  "showings",
);
export type InvitationHistory = Decoded<typeof decodeHistory>;

/** The stored history at `nowMs`, which may be in the next visit. */
export function resumeHistory(stored: string, nowMs: number): InvitationHistory {
  const history = decodeJson(stored, decodeHistory, MAX_STORED_LENGTH);
  if (!history) return { visits: 1, activeAtMs: nowMs, showings: [] };
  if (nowMs - history.activeAtMs < VISIT_GAP_MS) return history;
  return { visits: history.visits + 1, activeAtMs: nowMs, showings: settle(history).showings };
}

export function addShowing(
  history: InvitationHistory,
  showing: { rule: string; variant: string; atMs: number },
): InvitationHistory {
  const others = history.showings.filter(({ rule }) => rule !== showing.rule);
  return { ...history, showings: [...others, { ...showing, awaitsChat: true }] };
}

/** The history in which no showing awaits a chat any more. */
export function settle(history: InvitationHistory): InvitationHistory {
  return { ...history, showings: history.showings.map(({ awaitsChat, ...showing }) => showing) };
}
