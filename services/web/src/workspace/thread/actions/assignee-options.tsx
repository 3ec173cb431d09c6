// The possible assignees of a conversation, the most available first.

import type { AgentState } from "@frontdesk/client/staff";
import { UserXIcon } from "lucide-preact";
import { AgentAvatar } from "../../agents/agent-avatar";
import { agentName } from "../../agents/agent-name";
import { availabilityText, compareAvailability } from "../../agents/colleague-picker";
import type { PickerOption } from "../../kit";
import { useStaffStore, useTeam } from "../../store/use-workspace";
import { t } from "../texts";

/** The empty value means nobody. A live chat goes only to a colleague who is online. */
export function useAssigneeOptions(isLive = false): PickerOption[] {
  const store = useStaffStore();
  const { agents = [], offlineAgents = [] } = useTeam() ?? {};
  const offline = offlineAgents.map(
    (agent): AgentState => ({ agent, status: "AGENT_STATUS_OFFLINE" }),
  );
  const colleagues = [...agents.toSorted(compareAvailability), ...offline].filter(
    ({ agent, status }) =>
      agent?.id !== store.me.id && (!isLive || status === "AGENT_STATUS_ONLINE"),
  );
  const describe = (state: AgentState) => ({
    value: state.agent?.id ?? "",
    label: agentName(state.agent),
    hint: availabilityText(state),
    leading: <AgentAvatar store={store} agent={state.agent} size="xs" />,
  });
  return [
    { ...describe({ agent: store.me }), hint: t("you") },
    ...colleagues.map(describe),
    { value: "", label: t("noAssignee"), leading: <UserXIcon /> },
  ];
}
