// Takes holidays from a calendar file into the draft, after showing what they would change.

import { type ApiResponse, HttpError } from "@frontdesk/client/api";
import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import { PAGE_LANGUAGE } from "../../../language/page-language";
import { describeFailure } from "../../../problems/problem-texts";
import type { DocumentPath } from "../../document/document-path";
import type { ShiftsByDay } from "../../document/site-document";
import { Button, CheckboxGroup, FormDialog, Notice } from "../../kit";
import { useSettings } from "../../settings-store";
import { t as common } from "../../texts";
import { describeDate } from "./opening-hours";
import { t } from "./texts";

type FoundHolidays = ApiResponse<"PreviewHolidays">;

function readAsBase64(file: File): Promise<string> {
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(String(reader.result).split(",")[1] ?? "");
    reader.onerror = () => reject(reader.error);
    reader.readAsDataURL(file);
  });
}

/** `path` leads to the holidays of opening hours in this time zone. */
export function HolidayImportButton({
  path,
  zone,
}: {
  path: DocumentPath;
  zone: string;
}): JSX.Element {
  const { staff } = useSettings();
  const input = useRef<HTMLInputElement>(null);
  const [found, setFound] = useState<FoundHolidays>();
  const read = async (file: File) => {
    try {
      setFound(await staff.call("PreviewHolidays", { content: await readAsBase64(file), zone }));
    } catch (error) {
      const isBadFile =
        error instanceof HttpError &&
        (error.status === 413 || error.problems[0]?.field === "content");
      staff.showToast(isBadFile ? t("noCalendarFile") : describeFailure(error));
    }
  };
  return (
    <div class="holiday-import">
      <Button onClick={() => input.current?.click()}>{t("importHolidays")}</Button>
      <input
        ref={input}
        type="file"
        accept=".ics,text/calendar"
        hidden
        onChange={({ currentTarget }) => {
          const [file] = currentTarget.files ?? [];
          if (file) void read(file);
          currentTarget.value = "";
        }}
      />
      {found && <HolidayImportDialog {...{ path, found }} close={() => setFound(undefined)} />}
    </div>
  );
}

interface HolidayImportDialogProps {
  path: DocumentPath;
  found: FoundHolidays;
  close(): void;
}

function HolidayImportDialog({ path, found, close }: HolidayImportDialogProps): JSX.Element {
  const { document } = useSettings();
  const { holidays = [], rejected = [] } = found;
  const [chosen = [], setChosen] = useState<string[] | undefined>(
    holidays.map(({ title = "" }) => title),
  );
  const stored = document.get<ShiftsByDay>(path) ?? {};

  const chosenHolidays = holidays.filter(({ title = "" }) => chosen.includes(title));
  const dates = [...new Set(chosenHolidays.flatMap((holiday) => holiday.dates ?? []))];
  const added = dates.filter((date) => !stored[date]);
  const changed = dates.filter((date) => stored[date]?.length);
  const counts = {
    added: added.length,
    changed: changed.length,
    unchanged: dates.length - added.length - changed.length,
    rejected: rejected.length,
  };
  const options = holidays.map(({ title = "", dates: [first = "", ...later] = [] }) => ({
    value: title,
    label: `${title} · ${describeDate(first, PAGE_LANGUAGE)}${later.length > 0 ? ` +${later.length}` : ""}`,
  }));
  const add = () =>
    document.set(path, { ...stored, ...Object.fromEntries(dates.map((date) => [date, []])) });

  return (
    <FormDialog
      title={t("importHolidays")}
      submitLabel={t("addHolidays")}
      canSubmit={added.length + changed.length > 0}
      submit={add}
      close={close}
    >
      <p role="status">
        <strong>{t("holidayCounts", counts)}</strong>
      </p>
      {options.length > 0 && (
        <CheckboxGroup
          label={common("field.holidays")}
          help={t("importHolidaysText")}
          options={options}
          value={chosen}
          onChange={setChosen}
        />
      )}
      {changed.length > 0 && (
        <Notice tone="warning">
          {t("losesSpecialHours", {
            dates: changed.map((date) => describeDate(date, PAGE_LANGUAGE)).join("; "),
          })}
        </Notice>
      )}
      <RejectedEvents events={rejected} />
    </FormDialog>
  );
}

function RejectedEvents({
  events,
}: {
  events: NonNullable<FoundHolidays["rejected"]>;
}): JSX.Element {
  // Google lists an event once for each year.
  const reasons = new Set(
    events.map(
      ({ title = "", cause, reason, line = 0 }) =>
        t.optional(`rejectedEvent.${cause}`, { title, line }) ?? `${title} ${reason}`,
    ),
  );
  return (
    <ul class="rejected-events muted">
      {[...reasons].map((reason) => (
        <li key={reason}>{reason}</li>
      ))}
    </ul>
  );
}
