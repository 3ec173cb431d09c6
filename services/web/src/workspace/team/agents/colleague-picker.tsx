// A list of colleagues for dialogs, with their status and workload.

import type { AgentState, Team } from "@frontdesk/client/staff";
import type { ComponentChild } from "preact";
import { useState } from "preact/hooks";
import { useColleagues } from "../../store/colleagues";
import type { StaffStore } from "../../store/staff-store";
import { t } from "../../texts";
import { AgentAvatar } from "./agent-avatar";
import { agentName } from "./agent-name";
import { agentStatusName } from "./agent-status";
import { ColleagueSearch } from "./colleague-search";

interface ColleaguePickerProps {
  legend: string;
  store: StaffStore;
  team: Team | undefined;
  /** Ids of colleagues who cannot be chosen. */
  excludedIds?: readonly (string | undefined)[];
  selectedId: string | undefined;
  onSelect(agentId: string): void;
}

export function ColleaguePicker(props: ColleaguePickerProps) {
  const { legend, store, team, excludedIds = [], selectedId, onSelect } = props;
  const [text, setText] = useState("");
  const selectableColleagues = useColleagues(text)
    .filter(({ status }) => status !== "AGENT_STATUS_OFFLINE")
    .filter(({ agent }) => agent?.id !== store.me.id && !excludedIds.includes(agent?.id));
  return (
    <fieldset class="option-group">
      <legend>{legend}</legend>
      {team?.hasMore && <ColleagueSearch value={text} onInput={setText} />}
      {team && selectableColleagues.length === 0 && <p class="muted">{t("nobodyElse")}</p>}
      {selectableColleagues.map((state) => (
        <DialogRadioOption
          key={state.agent?.id}
          name={agentName(state.agent)}
          picture={
            <AgentAvatar store={store} agent={state.agent} size="sm" status={state.status} />
          }
          detail={availabilityText(state)}
          selected={selectedId !== undefined && state.agent?.id === selectedId}
          onSelect={() => onSelect(state.agent?.id ?? "")}
        />
      ))}
    </fieldset>
  );
}

export function availabilityText({ status, usedSlots = 0, capacity = 0 }: AgentState): string {
  if (status === "AGENT_STATUS_OFFLINE") return agentStatusName(status);
  const slots = t("usedSlots", { used: usedSlots, capacity });
  return !status || status === "AGENT_STATUS_ONLINE"
    ? slots
    : `${agentStatusName(status)} · ${slots}`;
}

interface DialogRadioOptionProps {
  name: string;
  picture?: ComponentChild;
  detail: string;
  selected: boolean;
  onSelect(): void;
}

export function DialogRadioOption({
  name,
  picture,
  detail,
  selected,
  onSelect,
}: DialogRadioOptionProps) {
  return (
    <label class="radio-option">
      <input type="radio" name="target" autofocus checked={selected} onChange={onSelect} />
      {picture}
      <span>{name}</span>
      <span class="muted">{detail}</span>
    </label>
  );
}
