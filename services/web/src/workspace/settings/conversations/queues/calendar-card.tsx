// One calendar: its week, its time zone, its holidays, and what visitors meet outside of it.

import { useMemo, useState } from "preact/hooks";
import { PAGE_LANGUAGE } from "../../../language/page-language";
import { type DocumentPath, formatPath, isSameJson } from "../../document/document-path";
import { type DocumentCalendar, queueTitle } from "../../document/site-document";
import {
  Card,
  FieldRow,
  Form,
  ProblemText,
  RemoveItemButton,
  SelectField,
  Setting,
  TextField,
  useUnfinishedField,
} from "../../kit";
import { FieldGroup } from "../../kit/field";
import { useDocument } from "../../settings-store";
import { t as common } from "../../texts";
import { calendarTitle } from "./calendar-title";
import { HolidayImportButton } from "./holiday-import";
import { describeDate, isDate } from "./opening-hours";
import { removeCalendar } from "./queue-edits";
import { t } from "./texts";
import { DayRow, WeekEditor } from "./week-editor";

export function CalendarCard({ calendar, index }: { calendar: DocumentCalendar; index: number }) {
  const document = useDocument();
  const path = ["calendars", index];
  const title = calendarTitle(calendar.name, document.draft);
  const users = (document.draft.queues ?? []).filter(({ hours }) => hours === calendar.name);
  const queues = new Intl.ListFormat(PAGE_LANGUAGE).format(users.map(queueTitle));
  const problem = document.problems.find(({ field }) => field === formatPath(path));
  const zones = useMemo(listTimeZones, []);
  const remove = () => document.set([], removeCalendar(document.draft, calendar.name));
  return (
    <Card
      title={title}
      description={users.length > 0 ? t("appliesTo", { queues }) : t("appliesToNone")}
      actions={<RemoveItemButton name={title} remove={remove} />}
    >
      {problem && <ProblemText>{problem.reason}</ProblemText>}
      <Setting path={[...path, "title"]} placeholder={calendarTitle(calendar.name, {})} />
      <WeekEditor path={[...path, "week"]} />
      <FieldRow>
        <SelectField
          label={common("field.zone")}
          options={zones}
          {...document.bind<string>([...path, "zone"])}
        />
        {users.length > 0 && <WhenClosedField calendarName={calendar.name} />}
      </FieldRow>
      <Holidays path={[...path, "holidays"]} zone={calendar.zone} />
    </Card>
  );
}

function listTimeZones() {
  const zones = new Set(["UTC", ...Intl.supportedValuesOf("timeZone")]);
  return [...zones].map((value) => ({
    value,
    label: value.replaceAll("_", " ").replaceAll("/", " / "),
  }));
}

/** Sets all queues of the calendar at once. */
function WhenClosedField({ calendarName }: { calendarName: string }) {
  const document = useDocument();
  const queues = document.draft.queues ?? [];
  const [first, ...others] = queues.filter(({ hours }) => hours === calendarName);
  const policy = first?.when_closed;
  const isShared =
    typeof policy !== "object" && others.every((queue) => isSameJson(queue.when_closed, policy));
  const options = [
    { value: "", label: common("value.form") },
    { value: "callback", label: common("value.callback") },
    { value: "wait", label: common("value.wait") },
    ...(isShared ? [] : [{ value: "differs", label: t("setInEachQueue") }]),
  ];
  const choose = (chosen: string | undefined) => {
    for (const [index, { hours }] of queues.entries())
      if (hours === calendarName) document.set(["queues", index, "when_closed"], chosen);
  };
  return (
    <SelectField
      label={common("field.when_closed")}
      options={options}
      value={isShared ? policy : "differs"}
      onChange={choose}
    />
  );
}

function Holidays({ path, zone }: { path: DocumentPath; zone: string }) {
  const document = useDocument();
  const dates = Object.keys(document.get<object>(path) ?? {}).sort();
  const [date = "", setDate] = useState<string>();
  const add = () => {
    if (!isDate(date)) return;
    if (!dates.includes(date)) document.set([...path, date], []);
    setDate(undefined);
  };
  useUnfinishedField(date !== "", {
    label: t("holidayDate"),
    finish: isDate(date) ? add : undefined,
    discard: () => setDate(undefined),
  });
  return (
    <FieldGroup label={common("field.holidays")} help={t("holidaysHelp")}>
      {dates.length > 0 && (
        <ul class="day-rows holiday-rows">
          {dates.map((holiday) => {
            const name = describeDate(holiday, PAGE_LANGUAGE);
            const remove = () => document.set([...path, holiday], undefined);
            return (
              <DayRow key={holiday} name={name} path={[...path, holiday]} closedValue={[]}>
                <RemoveItemButton name={name} remove={remove} />
              </DayRow>
            );
          })}
        </ul>
      )}
      <Form class="input-with-button" submit={add}>
        <TextField
          type="date"
          label={t("holidayDate")}
          hideLabel
          required
          value={date}
          onChange={setDate}
        />
        <button type="submit" class="secondary">
          {t("addHoliday")}
        </button>
      </Form>
      <HolidayImportButton {...{ path, zone }} />
    </FieldGroup>
  );
}
