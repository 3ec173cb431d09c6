// The possible assignees of a conversation, the most available first.

import type { AgentState } from "@frontdesk/client/staff";
import { UserXIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import type { PickerOption } from "../../../kit";
import { useColleagues } from "../../../store/colleagues";
import { useStaffStore, useTeam } from "../../../store/use-workspace";
import { AgentAvatar } from "../../../team/agents/agent-avatar";
import { agentName } from "../../../team/agents/agent-name";
import { availabilityText } from "../../../team/agents/colleague-picker";
import { t } from "../texts";

/** The empty value means nobody. A live chat goes only to a colleague who is online. */
export function useAssigneeOptions(isLive = false) {
  const store = useStaffStore();
  useTeam();
  const [text, onType] = useState("");
  const colleagues = useColleagues(text).filter(
    ({ agent, status, isCollaborator }) =>
      !isCollaborator && agent?.id !== store.me.id && (!isLive || status === "AGENT_STATUS_ONLINE"),
  );
  const describe = (state: AgentState) => ({
    value: state.agent?.id ?? "",
    label: agentName(state.agent),
    hint: availabilityText(state),
    leading: <AgentAvatar store={store} agent={state.agent} size="xs" />,
  });
  const options: PickerOption[] = [
    { ...describe({ agent: store.me }), hint: t("you") },
    ...colleagues.map(describe),
    { value: "", label: t("noAssignee"), leading: <UserXIcon /> },
  ];
  return { options, onType };
}
