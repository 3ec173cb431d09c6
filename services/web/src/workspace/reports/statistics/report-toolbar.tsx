// The choice of a report's period, filters and clock.

import type { GetStatisticsResponse } from "@frontdesk/client/api";
import { GlobeIcon, ListFilterIcon, XIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { Button, Picker, ProblemText, Switch } from "../../kit";
import { usePagedAnswer } from "../../store/paged-answer";
import { useStaffStore } from "../../store/use-workspace";
import { QuerySelect } from "./query-fields";
import {
  BROWSER_TIME_ZONE,
  changeQuery,
  GROUP_DIMENSIONS,
  type ReportScope,
} from "./report-address";
import { groupName, listGroups } from "./report-groups";
import { MAX_PERIOD_DAYS, PERIOD_PRESETS } from "./report-period";
import { t } from "./texts";

const zoneName = (zone: string) => zone.replaceAll("_", " ").replaceAll("/", " / ");
const ZONES = new Set([BROWSER_TIME_ZONE, "UTC", ...Intl.supportedValuesOf("timeZone")]);
const ZONE_OPTIONS = [...ZONES].map((value) => ({ value, label: zoneName(value) }));

export function PeriodFields({ scope: { preset, period, request } }: { scope: ReportScope }) {
  const days = { first: period.firstDay, last: period.lastDay };
  const choose = (period: string) =>
    changeQuery({ period, ...(period === "custom" ? days : { first: "", last: "" }) });
  const presets = [...PERIOD_PRESETS, "custom" as const];
  return (
    <>
      <QuerySelect
        name="period"
        label={t("periodLabel")}
        value={preset}
        options={presets.map((one) => [one, t(`period.${one}`)])}
        onChange={choose}
      />
      {preset === "custom" &&
        (["first", "last"] as const).map((name) => (
          <input
            key={name}
            type="date"
            aria-label={t(name === "first" ? "firstDay" : "lastDay")}
            value={days[name]}
            onChange={(event) => changeQuery({ [name]: event.currentTarget.value })}
          />
        ))}
      {!request && <ProblemText>{t("badPeriod", { value: MAX_PERIOD_DAYS })}</ProblemText>}
    </>
  );
}

export function ZonePicker({ zone }: { zone: string }) {
  return (
    <Picker
      class="ghost"
      label={t("timeZone")}
      Icon={GlobeIcon}
      options={ZONE_OPTIONS}
      value={zone}
      onPick={(zone) => changeQuery({ zone })}
    >
      {zoneName(zone)}
    </Picker>
  );
}

interface ToolbarProps {
  scope: ReportScope;
  statistics: GetStatisticsResponse | undefined;
}

export function ReportToolbar({ scope, statistics }: ToolbarProps) {
  const store = useStaffStore();
  const { filters, period } = scope;
  const isFree = (dimension: string) => !filters.some((one) => one.startsWith(`${dimension}=`));
  const options = GROUP_DIMENSIONS.filter(isFree).flatMap((dimension) =>
    listGroups(statistics, dimension, period).map(({ filter }) => ({
      value: filter,
      label: groupName(filter, store, statistics),
      group: t(`dimension.${dimension}`),
    })),
  );
  const [query, setQuery] = useState("");
  const found = usePagedAnswer(
    "ListCompanies",
    isFree("company") ? { query, pageSize: 8 } : undefined,
  );
  for (const { name = "" } of found.pages[0]?.companies ?? []) {
    options.push({ value: `company=${name}`, label: name, group: t("dimension.company") });
  }
  return (
    <div class="cluster figure-toolbar">
      <PeriodFields scope={scope} />
      {filters.map((filter) => (
        <Button
          key={filter}
          data-tooltip={t("removeFilter")}
          onClick={() => changeQuery({ filter: filters.filter((other) => other !== filter) })}
        >
          <span class="muted">{t.optional(`dimension.${filter.split("=")[0]}`)}</span>
          {groupName(filter, store, statistics)} <XIcon />
        </Button>
      ))}
      <Picker
        label={t("filter")}
        Icon={ListFilterIcon}
        options={options}
        onType={setQuery}
        onPick={(filter) => changeQuery({ filter: [...filters, filter] })}
      >
        {t("filter")}
      </Picker>
      <span class="grow" />
      <Switch
        label={t("businessHours")}
        checked={scope.businessHours}
        onChange={(isOn) => changeQuery({ businessHours: isOn ? "true" : "" })}
      />
      <ZonePicker zone={period.timeZone} />
    </div>
  );
}
