// The week as a picture, with the times of each day beside it.

import { CopyIcon, PlusIcon, XIcon } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { PAGE_LANGUAGE } from "../../../language/page-language";
import type { DocumentPath } from "../../document/document-path";
import type { ShiftsByDay } from "../../document/site-document";
import { IconButton, SwitchField } from "../../kit";
import { useFieldNotes } from "../../kit/field";
import { useDocument } from "../../settings-store";
import { t as common } from "../../texts";
import {
  formatShift,
  formatTime,
  MINUTES_PER_DAY,
  parseShift,
  suggestNextShift,
  USUAL_SHIFT,
  WEEKDAYS,
  weekdayName,
} from "./opening-hours";
import { t } from "./texts";

const SCALE_HOURS = [0, 6, 12, 18, 24];

export function WeekEditor({ path }: { path: DocumentPath }) {
  const document = useDocument();
  const week = document.get<ShiftsByDay>(path) ?? {};
  const [firstOpen, ...otherOpen] = WEEKDAYS.filter((day) => week[day]?.length);
  const copyFirst = () => {
    for (const day of otherOpen) document.set([...path, day], firstOpen && week[firstOpen]);
  };
  return (
    <div>
      <div class="day-scale" aria-hidden="true">
        <div>
          {SCALE_HOURS.map((hour) => (
            <span key={hour}>{hour}</span>
          ))}
        </div>
      </div>
      <ul class="day-rows">
        {WEEKDAYS.map((day) => {
          const name = weekdayName(day, PAGE_LANGUAGE);
          return (
            <DayRow key={day} name={name} path={[...path, day]} closedValue={undefined}>
              {day === firstOpen && otherOpen.length > 0 && (
                <IconButton
                  Icon={CopyIcon}
                  label={t("copyToOpenDays", { day: name })}
                  onClick={copyFirst}
                />
              )}
            </DayRow>
          );
        })}
      </ul>
    </div>
  );
}

interface DayRowProps {
  name: string;
  path: DocumentPath;
  /** A closed weekday is absent from the document, but a closed holiday has an empty list. */
  closedValue: [] | undefined;
  /** A button at the end of the row. */
  children: ComponentChildren;
}

export function DayRow({ name, path, closedValue, children }: DayRowProps) {
  const document = useDocument();
  const shifts = document.get<string[]>(path) ?? [];
  const { control, notes } = useFieldNotes({ path });
  const { id: _id, ...description } = control;
  const next = suggestNextShift(shifts);
  const renderShift = (shift: string, index: number) => {
    const [start, end] = parseShift(shift);
    const day = index === 0 ? name : `${name} (${index + 1})`;
    const change = (from: number, to: number) =>
      // A time field cannot show 24:00.
      document.set([...path, index], formatShift(from, to || MINUTES_PER_DAY));
    return (
      <div key={index} class="day-shift">
        <TimeInput
          label={t("opensAt", { day })}
          minutes={start}
          onChange={(from) => change(from, end)}
          {...description}
        />
        <span aria-hidden="true">–</span>
        <TimeInput
          label={t("closesAt", { day })}
          minutes={end}
          onChange={(to) => change(start, to)}
          {...description}
        />
        {index > 0 && (
          <IconButton
            Icon={XIcon}
            label={common("removeItem", { name: day })}
            onClick={() => document.set([...path, index], undefined)}
          />
        )}
        {index === 0 && next && (
          <IconButton
            Icon={PlusIcon}
            label={t("addShift", { day })}
            onClick={() => document.set(path, [...shifts, next])}
          />
        )}
      </div>
    );
  };
  return (
    <li class="day-row" data-setting={control["data-setting"]}>
      <SwitchField
        label={name}
        value={shifts.length > 0}
        onChange={(isOpen) => document.set(path, isOpen ? [USUAL_SHIFT] : closedValue)}
      />
      <DayPicture shifts={shifts} />
      <div class="day-shifts">
        {shifts.length > 0 ? (
          shifts.map(renderShift)
        ) : (
          <span class="muted">{common("closed")}</span>
        )}
      </div>
      <div class="day-button">{children}</div>
      {notes}
    </li>
  );
}

function DayPicture({ shifts }: { shifts: readonly string[] }) {
  const share = (minutes: number) => `${(100 * Math.max(minutes, 0)) / MINUTES_PER_DAY}%`;
  return (
    <div class="day-picture" aria-hidden="true">
      {shifts.map(parseShift).map(([start, end], index) => (
        <i key={index} style={{ left: share(start), width: share(end - start) }} />
      ))}
    </div>
  );
}

interface TimeInputProps {
  label: string;
  minutes: number;
  onChange(minutes: number): void;
}

function TimeInput({ label, minutes, onChange, ...description }: TimeInputProps) {
  const time = formatTime(minutes % MINUTES_PER_DAY);
  return (
    <input
      type="time"
      aria-label={label}
      {...description}
      value={time}
      // The field is empty while a part of the time is missing.
      onInput={({ currentTarget: { value } }) => value && onChange(parseShift(value)[0])}
      onBlur={({ currentTarget }) => {
        currentTarget.value = time;
      }}
    />
  );
}
