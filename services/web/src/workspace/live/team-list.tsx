// The agents with their status and their load. A click lists only one agent's conversations.

import { parseTimestampMs } from "@frontdesk/client/staff";
import { useState } from "preact/hooks";
import { AgentAvatar } from "../agents/agent-avatar";
import { agentStatusName } from "../agents/agent-status";
import { shortWaitText } from "../durations";
import { Badge, Button, Card } from "../kit";
import { changeQuery } from "../reports/report-address";
import { useStaffStore } from "../store/use-workspace";
import type { TeamMember } from "./live-data";
import { t } from "./texts";

const ROWS_PER_STEP = 30;

export function TeamList({ team, selectedId }: { team: TeamMember[]; selectedId: string }) {
  const [rowCount, setRowCount] = useState(ROWS_PER_STEP);
  const showAll = selectedId && (
    <Button class="link-button" onClick={() => changeQuery({ assignee: "" })}>
      {t("showEverybody")}
    </Button>
  );
  return (
    <Card title={t("team")} actions={showAll}>
      <ul class="figure-rows live-team">
        {team.slice(0, rowCount).map((member) => (
          <TeamRow key={member.id} member={member} isSelected={member.id === selectedId} />
        ))}
      </ul>
      {rowCount < team.length && (
        <Button onClick={() => setRowCount(rowCount + ROWS_PER_STEP)}>
          {t("showMore", { count: team.length - rowCount })}
        </Button>
      )}
    </Card>
  );
}

function TeamRow({ member, isSelected }: { member: TeamMember; isSelected: boolean }) {
  const store = useStaffStore();
  const {
    id,
    name,
    status = "AGENT_STATUS_OFFLINE",
    usedSlots = 0,
    capacity = 0,
    missedOffers = 0,
  } = member;
  const sinceMs = parseTimestampMs(member.statusSince, 0);
  const facts = [
    agentStatusName(status),
    sinceMs > 0 && shortWaitText(store.serverTimeMs() - sinceMs),
    member.statusReason,
    member.onCall && t("onCall"),
    member.chatCount > 0 && t("chatCount", { count: member.chatCount }),
    member.languages?.join(", "),
  ];
  return (
    <li>
      <AgentAvatar store={store} agent={{ id, name }} status={status} />
      <button
        type="button"
        class="row-link grow"
        aria-pressed={isSelected}
        data-tooltip={t("filterByAgent")}
        onClick={() => changeQuery({ assignee: isSelected ? "" : id })}
      >
        <span class="cluster">
          <strong>{name}</strong>
          {missedOffers > 0 && <Badge tone="bad">{t("missed", { count: missedOffers })}</Badge>}
        </span>
        <span class="caption">{facts.filter(Boolean).join(" · ")}</span>
      </button>
      {status !== "AGENT_STATUS_OFFLINE" && (
        <Badge tone={usedSlots < capacity ? "neutral" : "warning"}>
          <span class="visually-hidden">{t("capacityUsed")}</span> {usedSlots}/{capacity}
        </Badge>
      )}
    </li>
  );
}
