// The name under which the staff's pages show a colleague.

import type { Participant } from "@frontdesk/client";

/** A bot is marked, so that nobody takes it for a person. */
export function agentName(agent: Participant | undefined): string {
  if (agent?.kind !== "PARTICIPANT_KIND_BOT") return agent?.name || "Agent";
  return agent.name ? `${agent.name} (Bot)` : "Bot";
}
