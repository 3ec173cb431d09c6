// Prepares the numbers and the team of the page Live. Pure.

import {
  type AgentState,
  type BoardPush,
  type BoardQueue,
  type Participant,
  parseTimestampMs,
} from "@frontdesk/client/staff";
import { formatWaitingTime } from "../durations";
import { PAGE_LANGUAGE } from "../page-language";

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

/** Online agents come first. The board lacks the accounts that have never connected. */
export function listTeam(board: BoardPush | undefined, offline: Participant[] = []): TeamMember[] {
  const members = new Map<string, TeamMember>();
  const add = (state: AgentState = {}, chatCount = 0) => {
    const { id = "", name = "" } = state.agent ?? {};
    members.set(id, { ...state, id, name, chatCount });
  };
  for (const agent of offline) add({ agent, status: "AGENT_STATUS_OFFLINE" });
  for (const { state, conversationCount } of board?.agents ?? []) add(state, conversationCount);
  const rank = ({ status }: TeamMember) => STATUS_ORDER.indexOf(status ?? "");
  return [...members.values()].sort((a, b) => rank(b) - rank(a) || a.name.localeCompare(b.name));
}
