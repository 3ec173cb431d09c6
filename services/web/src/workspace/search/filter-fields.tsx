// The conditions of a search besides its words.

import type { Team } from "@frontdesk/client/staff";
import { useEffect, useState } from "preact/hooks";
import { agentName } from "../agents/agent-name";
import type { ConsoleStore } from "../inbox/console-store";
import { PAGE_LANGUAGE } from "../page-language";
import { type ChatFilter, type FilterKey, MAX_FILTER_LENGTH, SEARCHED_STATES } from "./chat-filter";
import { t } from "./texts";

interface FilterFieldsProps {
  store: ConsoleStore;
  filter: ChatFilter;
  onChange(filter: ChatFilter): void;
}

type Choice = [value: string, title: string];

export function FilterFields({ store, filter, onChange }: FilterFieldsProps) {
  const [team, setTeam] = useState<Team>();
  useEffect(() => void store.actions.loadTeam().then(setTeam), [store]);
  const agents = (team?.agents ?? [])
    .map(({ agent }): Choice => [agent?.id ?? "", agentName(agent)])
    .sort((a, b) => a[1].localeCompare(b[1], PAGE_LANGUAGE));
  const queues = (team?.queues ?? []).map((queue): Choice => [queue, store.queueTitle(queue)]);
  const states = (Object.keys(SEARCHED_STATES) as (keyof typeof SEARCHED_STATES)[]).map(
    (state): Choice => [state, t(`state.${state}`)],
  );

  const fieldProps = (key: FilterKey) => ({
    id: `history-filter-${key}`,
    value: filter[key] ?? "",
    onInput: (event: { currentTarget: { value: string } }) =>
      onChange({ ...filter, [key]: event.currentTarget.value }),
  });
  const selectField = (key: "state" | "agent" | "queue", choices: Choice[]) => (
    <div>
      <label for={fieldProps(key).id}>{t(`filter.${key}`)}</label>
      <select {...fieldProps(key)}>
        <option value="">{t("any")}</option>
        {choices.map(([value, title]) => (
          <option key={value} value={value}>
            {title}
          </option>
        ))}
      </select>
    </div>
  );
  const inputField = (key: Exclude<FilterKey, "q">, type: "text" | "date") => (
    <div>
      <label for={fieldProps(key).id}>{t(`filter.${key}`)}</label>
      {type === "date" ? (
        <input type="date" {...fieldProps(key)} />
      ) : (
        <input maxLength={MAX_FILTER_LENGTH} autocomplete="off" {...fieldProps(key)} />
      )}
    </div>
  );
  return (
    <fieldset class="history-filters" aria-label={t("filters")}>
      {selectField("state", states)}
      {selectField("agent", agents)}
      {selectField("queue", queues)}
      {inputField("tag", "text")}
      {inputField("name", "text")}
      {inputField("address", "text")}
      {inputField("from", "date")}
      {inputField("to", "date")}
    </fieldset>
  );
}
