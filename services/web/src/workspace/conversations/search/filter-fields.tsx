// The conditions of a search besides its words.

import { useState } from "preact/hooks";
import { bindText, renderOptions } from "../../kit";
import { findColleague, useColleagueNames, useColleagues } from "../../store/colleagues";
import { useStaffStore, useTeam } from "../../store/use-workspace";
import { ColleagueSearch } from "../../team/agents/colleague-search";
import { listByName } from "../inbox/conditions";
import {
  type FilterKey,
  MAX_FILTER_LENGTH,
  SEARCHED_STATES,
  type SearchFilter,
} from "./search-filter";
import { t } from "./texts";

export interface FilterProps {
  filter: SearchFilter;
  onChange(filter: SearchFilter): void;
}

type Choice = [value: string, title: string];

/** The chosen agent stays a choice during a search for others. */
function useAgentChoices(text: string, chosenId: string | undefined): Choice[] {
  useColleagueNames([chosenId]);
  const chosen = findColleague(useStaffStore(), chosenId);
  const staff = useColleagues(text).filter(({ agent }) => agent?.id !== chosenId);
  if (chosen) staff.push({ agent: chosen });
  return listByName(staff).map(({ id, name }): Choice => [id, name]);
}

export function FilterFields({ filter, onChange }: FilterProps) {
  const store = useStaffStore();
  const team = useTeam();
  const [agentText, setAgentText] = useState("");
  const agents = useAgentChoices(agentText, filter.agent);
  const queues = (team?.queues ?? []).map((queue): Choice => [queue, store.queueTitle(queue)]);
  const states = (Object.keys(SEARCHED_STATES) as (keyof typeof SEARCHED_STATES)[]).map(
    (state): Choice => [state, t(`state.${state}`)],
  );

  const renderField = (key: Exclude<FilterKey, "q">, kind: "text" | "date" | Choice[]) => {
    const control = {
      id: `search-filter-${key}`,
      ...bindText(filter[key] ?? "", (text) => onChange({ ...filter, [key]: text })),
    };
    return (
      <div class="field">
        <label class="field-label" for={control.id}>
          {t(`filter.${key}`)}
        </label>
        {key === "agent" && team?.hasMore && (
          <ColleagueSearch value={agentText} onInput={setAgentText} />
        )}
        {kind === "text" && <input maxLength={MAX_FILTER_LENGTH} autocomplete="off" {...control} />}
        {kind === "date" && <input type="date" {...control} />}
        {Array.isArray(kind) && (
          <select {...control}>{renderOptions([["", t("any")], ...kind])}</select>
        )}
      </div>
    );
  };
  return (
    <fieldset class="search-filters" aria-label={t("filters")}>
      {renderField("state", states)}
      {renderField("agent", agents)}
      {renderField("queue", queues)}
      {renderField("tag", "text")}
      {renderField("name", "text")}
      {renderField("address", "text")}
      {renderField("from", "date")}
      {renderField("to", "date")}
    </fieldset>
  );
}
