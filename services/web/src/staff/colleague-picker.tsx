// A list of colleagues for dialogs, with their status and workload.

import type { AgentState, AgentStatus, Team } from "@frontdesk/client/staff";
import { useEffect, useState } from "preact/hooks";
import { agentName } from "./agent-name";
import { agentStatusName } from "./agent-status-menu";
import type { StaffStore } from "./staff-store";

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
  const selectableColleagues = (team?.agents ?? []).filter(
    ({ agent }) => agent?.id !== store.me.id && !excludedIds.includes(agent?.id),
  );
  return (
    <fieldset class="option-group">
      <legend>{legend}</legend>
      {team && selectableColleagues.length === 0 && (
        <p class="muted">Nobody else is here right now.</p>
      )}
      {selectableColleagues.map((state) => (
        <DialogRadioOption
          key={state.agent?.id}
          name={agentName(state.agent)}
          status={state.status}
          detail={usedSlotsText(state)}
          selected={selectedId !== undefined && state.agent?.id === selectedId}
          onSelect={() => onSelect(state.agent?.id ?? "")}
        />
      ))}
    </fieldset>
  );
}

function usedSlotsText(state: AgentState): string {
  return `${state.usedSlots ?? 0} of ${state.capacity ?? 0}`;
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
