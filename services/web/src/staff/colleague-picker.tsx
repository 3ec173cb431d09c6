// A list of colleagues for dialogs, with their status and workload.

import type { AgentState, AgentStatus, Team } from "@frontdesk/client/staff";
import { useEffect, useState } from "preact/hooks";
import { agentName } from "./agent-name";
import { AGENT_STATUSES, agentStatusName } from "./agent-status-menu";
import type { StaffStore } from "./staff-store";
import { t } from "./texts";

/** Loads the current team. Calls `onFailed` when that is not possible. */
export function useAvailableTeam(store: StaffStore, onFailed: () => void): Team | undefined {
  const [team, setTeam] = useState<Team>();
  useEffect(() => {
    void store.actions
      .loadTeam()
      .then((loadedTeam) => (loadedTeam ? setTeam(loadedTeam) : onFailed()));
  }, [store, onFailed]);
  return team;
}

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
  const selectableColleagues = (team?.agents ?? [])
    .filter(({ agent }) => agent?.id !== store.me.id && !excludedIds.includes(agent?.id))
    .sort(compareAvailability);
  return (
    <fieldset class="option-group">
      <legend>{legend}</legend>
      {team && selectableColleagues.length === 0 && <p class="muted">{t("nobodyElse")}</p>}
      {selectableColleagues.map((state) => (
        <DialogRadioOption
          key={state.agent?.id}
          name={agentName(state.agent)}
          status={state.status}
          detail={availabilityText(state)}
          selected={selectedId !== undefined && state.agent?.id === selectedId}
          onSelect={() => onSelect(state.agent?.id ?? "")}
        />
      ))}
    </fieldset>
  );
}

/** Online colleagues come first, and among them those with the most free slots. */
function compareAvailability(a: AgentState, b: AgentState): number {
  const rank = ({ status }: AgentState) => AGENT_STATUSES.indexOf(status ?? "AGENT_STATUS_OFFLINE");
  const freeSlots = ({ capacity = 0, usedSlots = 0 }: AgentState) => capacity - usedSlots;
  return rank(a) - rank(b) || freeSlots(b) - freeSlots(a);
}

function availabilityText({ status, usedSlots = 0, capacity = 0 }: AgentState): string {
  const slots = t("usedSlots", { used: usedSlots, capacity });
  return !status || status === "AGENT_STATUS_ONLINE"
    ? slots
    : `${agentStatusName(status)} · ${slots}`;
}

interface DialogRadioOptionProps {
  name: string;
  status: AgentStatus | undefined;
  detail: string;
  selected: boolean;
  onSelect(): void;
}

export function DialogRadioOption({
  name,
  status,
  detail,
  selected,
  onSelect,
}: DialogRadioOptionProps) {
  return (
    <label class="radio-option">
      <input type="radio" name="target" checked={selected} onChange={onSelect} />
      {status && <span class="status-dot" data-status={status} title={agentStatusName(status)} />}
      <span>{name}</span>
      <span class="muted">{detail}</span>
    </label>
  );
}
