// Prepares the numbers and the team of the page Live. Pure.

import {
  type AgentState,
  type BoardPush,
  type BoardQueue,
  parseTimestampMs,
} from "@frontdesk/client/staff";
import { formatWaitingTime } from "../../language/durations";
import { PAGE_LANGUAGE } from "../../language/page-language";

const STATUS_ORDER = ["AWAY", "BUSY", "ONLINE"].map((status) => `AGENT_STATUS_${status}`);
const COUNT_FORMAT = new Intl.NumberFormat(PAGE_LANGUAGE);

export type TeamMember = AgentState & { id: string; name: string; chatCount: number };

export function formatCount(count: number | undefined): string {
  return count === undefined ? "–" : COUNT_FORMAT.format(count);
}

/** `undefined` if nobody waits. */
export function formatLongestWait(queues: BoardQueue[], nowMs: number): string | undefined {
  const startMs = Math.min(
    ...queues.map(({ state }) => parseTimestampMs(state?.longestWaitSince, Infinity)),
  );
  return Number.isFinite(startMs) ? formatWaitingTime(nowMs - startMs) : undefined;
}

/** Online agents come first. */
export function listTeam({ agents = [] }: BoardPush): TeamMember[] {
  const members = agents.map(({ state, conversationCount: chatCount = 0 }): TeamMember => {
    const { id = "", name = "" } = state?.agent ?? {};
    return { ...state, id, name, chatCount };
  });
  const rank = ({ status }: TeamMember) => STATUS_ORDER.indexOf(status ?? "");
  return members.sort((a, b) => rank(b) - rank(a) || a.name.localeCompare(b.name));
}
