// The name under which the staff's pages show a colleague.

import type { Participant } from "@frontdesk/client";
import { t } from "../../texts";

/** A bot is marked, so that nobody takes it for a person. */
export function agentName(agent: Participant | undefined): string {
  if (agent?.kind !== "PARTICIPANT_KIND_BOT") return agent?.name || t("agent");
  return agent.name ? t("namedBot", { name: agent.name }) : t("bot");
}
