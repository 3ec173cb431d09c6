// A conversation on the page Live: the customer's last words, the trouble, and the assignee.

import { type ConversationState, parseTimestampMs } from "@frontdesk/client/staff";
import { UserPlusIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { channelTitle } from "../../channels/messengers/site-channels";
import {
  getDueTone,
  priorityText,
  remainingTimeText,
  targetName,
} from "../../conversations/tickets/ticket-texts";
import { Avatar, Badge, OptionList, Popover } from "../../kit";
import { formatWaitingTime } from "../../language/durations";
import { languageName } from "../../language/page-language";
import { conversationHref } from "../../navigation/router";
import { requestErrorText } from "../../problems/request-error-texts";
import { getCustomerName } from "../../store/chat/customer-name";
import { useColleagues } from "../../store/colleagues";
import { useStaffStore, useTeam } from "../../store/use-workspace";
import { AgentAvatar } from "../../team/agents/agent-avatar";
import { agentStatusName } from "../../team/agents/agent-status";
import { t } from "./texts";

interface LiveRowProps {
  state: ConversationState;
  onChange(): void;
}

export function LiveRow(props: LiveRowProps) {
  const store = useStaffStore();
  const { state } = props;
  const { assignee, waitingSince, extraPriorityMinutes = 0, guests = [], tags = [] } = state;
  const [name, now, due] = [
    getCustomerName(state.visitor),
    store.serverTimeMs(),
    state.dueTimes?.[0],
  ];
  const facts = [
    store.queueTitle(state.queue),
    state.channel && state.channel !== "web" && channelTitle(state.channel),
    state.language && languageName(state.language),
    state.inQuickReplies
      ? t(state.withAssistant ? "withAssistant" : "stateQuickReplies")
      : t.optional(`phase.${state.phase}`),
    ...guests.map((guest) => `+ ${guest.name}`),
    ...tags,
  ];
  const trigger = (
    <>
      {assignee ? <AgentAvatar store={store} agent={assignee} size="xs" /> : <UserPlusIcon />}
      <span class="truncated">{assignee ? assignee.name : t("assign")}</span>
    </>
  );
  return (
    <li class="live-row">
      <Avatar name={name} />
      <a class="row-link grow" href={conversationHref(state.conversationId ?? "")}>
        <span class="cluster">
          <strong>{name}</strong>
          <span class="caption">{facts.filter(Boolean).join(" · ")}</span>
          {due && (
            <Badge tone={getDueTone(due, now)}>
              {targetName(due.target)} · {remainingTimeText(due, now)}
            </Badge>
          )}
          {state.flaggedByRule && <Badge tone="bad">{state.flaggedByRule}</Badge>}
          {extraPriorityMinutes !== 0 && (
            <Badge>{priorityText(store.welcome, extraPriorityMinutes)}</Badge>
          )}
        </span>
        <p class="truncated">{state.lastCustomerMessage || state.preview}</p>
      </a>
      <span class="caption numeric">
        {waitingSince &&
          t("waits", { time: formatWaitingTime(now - parseTimestampMs(waitingSince, now)) })}
      </span>
      <Popover
        label={t("assign")}
        class={assignee ? "ghost small" : "secondary small"}
        placement="bottom-end"
        trigger={trigger}
      >
        {(close) => <AssigneeOptions {...props} close={close} />}
      </Popover>
    </li>
  );
}

function AssigneeOptions({ state, onChange, close }: LiveRowProps & { close(): void }) {
  const store = useStaffStore();
  const { conversationId = "", assignee } = state;
  useTeam();
  const [text, setText] = useState("");
  const options = useColleagues(text).map(
    ({ agent, status = "AGENT_STATUS_OFFLINE", usedSlots = 0, capacity }) => ({
      value: agent?.id ?? "",
      label: agent?.name ?? "",
      leading: <AgentAvatar store={store} agent={agent} size="xs" status={status} />,
      hint: status === "AGENT_STATUS_ONLINE" ? `${usedSlots}/${capacity}` : agentStatusName(status),
    }),
  );
  const assign = async (agentId: string) => {
    try {
      if (agentId) await store.call("AssignConversation", { conversationId, agentId });
      else await store.call("UnassignConversation", { conversationId });
    } catch (error) {
      store.showToast(requestErrorText(error));
    }
    onChange();
  };
  return (
    <OptionList
      label={t("assign")}
      options={assignee ? [...options, { value: "", label: t("unassign") }] : options}
      value={assignee?.id}
      onType={setText}
      onPick={assign}
      close={close}
    />
  );
}
