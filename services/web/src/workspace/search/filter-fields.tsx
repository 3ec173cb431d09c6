// The conditions of a search besides its words.

import { listStaff } from "../inbox/conditions";
import { bindText, renderOptions } from "../kit";
import { useStaffStore, useTeam } from "../store/use-workspace";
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

export function FilterFields({ filter, onChange }: FilterProps) {
  const store = useStaffStore();
  const team = useTeam();
  const agents = listStaff(store).map(({ id, name }): Choice => [id, name]);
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
