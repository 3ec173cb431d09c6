// The agents with their status and their load. A click lists only one agent's conversations.

import { type BoardPush, parseTimestampMs } from "@frontdesk/client/staff";
import { Badge, Button, Card } from "../../kit";
import { shortWaitText } from "../../language/durations";
import { useStaffStore } from "../../store/use-workspace";
import { AgentAvatar } from "../../team/agents/agent-avatar";
import { agentStatusName } from "../../team/agents/agent-status";
import { ColleagueSearch } from "../../team/agents/colleague-search";
import { changeQuery } from "../statistics/report-address";
import { listTeam, type TeamMember } from "./live-data";
import { t } from "./texts";
import { AGENTS_PER_STEP, type BoardSelection } from "./use-board";

interface TeamListProps {
  board: BoardPush;
  selection: BoardSelection;
  select(selection: BoardSelection): void;
  selectedId: string;
}

export function TeamList({
  board,
  selection: { query, agentLimit },
  select,
  selectedId,
}: TeamListProps) {
  const { agentCount = 0 } = board;
  const isLarge = useStaffStore().team?.hasMore;
  const showAll = selectedId && (
    <Button class="link-button" onClick={() => changeQuery({ assignee: "" })}>
      {t("showEverybody")}
    </Button>
  );
  return (
    <Card title={t("team")} actions={showAll}>
      {isLarge && (
        <ColleagueSearch value={query} onInput={(text) => select({ query: text, agentLimit })} />
      )}
      <ul class="figure-rows live-team">
        {listTeam(board).map((member) => (
          <TeamRow key={member.id} member={member} isSelected={member.id === selectedId} />
        ))}
      </ul>
      {agentLimit < agentCount && (
        <Button onClick={() => select({ query, agentLimit: agentLimit + AGENTS_PER_STEP })}>
          {t("showMore", { count: agentCount - agentLimit })}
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
