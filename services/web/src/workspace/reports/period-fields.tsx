// The choice of a report's period and time zone.

import { useEffect, useState } from "preact/hooks";
import { SelectField, TextField } from "../settings/kit";
import {
  listDays,
  MAX_PERIOD_DAYS,
  PERIOD_PRESETS,
  type PeriodPreset,
  periodOfPreset,
  type ReportPeriod,
} from "./report-period";
import { t } from "./texts";

export interface PeriodChoice {
  preset: PeriodPreset | "custom";
  period: ReportPeriod;
}

const BROWSER_TIME_ZONE = new Intl.DateTimeFormat().resolvedOptions().timeZone || "UTC";

const PRESET_OPTIONS = [...PERIOD_PRESETS, "custom" as const].map((value) => ({
  value,
  label: t(`period.${value}`),
}));

export function defaultPeriodChoice(): PeriodChoice {
  return { preset: "7", period: periodOfPreset("7", BROWSER_TIME_ZONE, Date.now()) };
}

function listTimeZones(others: string[]) {
  const names = new Set([BROWSER_TIME_ZONE, "UTC", ...others]);
  return [...names].map((value) => ({
    value,
    label: value.replaceAll("_", " ").replaceAll("/", " / "),
  }));
}

export function PeriodFields(props: PeriodChoice & { onChange(choice: PeriodChoice): void }) {
  const { preset, period, onChange } = props;
  const [timeZones, setTimeZones] = useState(() => listTimeZones([]));
  // Four hundred options would delay the first paint of the page.
  useEffect(() => setTimeZones(listTimeZones(Intl.supportedValuesOf("timeZone"))), []);
  const choose = (preset: PeriodChoice["preset"], timeZone: string) =>
    onChange({
      preset,
      period:
        preset === "custom"
          ? { ...period, timeZone }
          : periodOfPreset(preset, timeZone, Date.now()),
    });
  const bindDay = (name: "firstDay" | "lastDay") => ({
    value: period[name],
    onChange: (day = "") => onChange({ preset, period: { ...period, [name]: day } }),
  });
  const problem = listDays(period)[0] ? "" : t("badPeriod", { value: MAX_PERIOD_DAYS });
  return (
    <div class="report-period">
      <SelectField<PeriodChoice["preset"]>
        label={t("periodLabel")}
        options={PRESET_OPTIONS}
        value={preset}
        onChange={(value) => choose(value ?? preset, period.timeZone)}
      />
      {preset === "custom" && (
        <>
          <TextField type="date" label={t("firstDay")} {...bindDay("firstDay")} />
          <TextField type="date" label={t("lastDay")} problem={problem} {...bindDay("lastDay")} />
        </>
      )}
      <SelectField
        label={t("timeZone")}
        options={timeZones}
        value={period.timeZone}
        onChange={(value) => choose(preset, value ?? period.timeZone)}
      />
    </div>
  );
}
