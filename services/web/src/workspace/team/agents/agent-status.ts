// The statuses of an agent, and their names.

import type { AgentStatus } from "@frontdesk/client/staff";
import { t } from "../../texts";

/** The most available comes first. */
export const AGENT_STATUSES: readonly AgentStatus[] = [
  "AGENT_STATUS_ONLINE",
  "AGENT_STATUS_BUSY",
  "AGENT_STATUS_AWAY",
  "AGENT_STATUS_OFFLINE",
];

/** Also handles statuses of newer servers. */
export function agentStatusName(status: AgentStatus): string {
  return t.optional(`status.${status}`) ?? t("unknownStatus");
}
