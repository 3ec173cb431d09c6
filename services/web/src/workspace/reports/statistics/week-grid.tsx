// A number for each hour of the week. Higher numbers have a stronger colour.

import { Table } from "../../kit";
import { formatFigure } from "./report-figures";
import { HOUR_KEYS, hourName, weekdayName } from "./report-groups";

const WEEKDAY_KEYS = [..."1234567"];
/** These hours are always shown. Earlier and later ones are left out while they are empty. */
const OFFICE_HOURS = [8, 18];

export interface WeekCell {
  /** The weekday and the hour. */
  key: string[];
  value: number;
  /** Says the value in words. */
  text: string;
  href: string;
}

/** The cells are one stop for the Tab key, and the arrows move between them. */
export function WeekGrid({ label, cells }: { label: string; cells: WeekCell[] }) {
  const byKey = new Map(cells.map((cell) => [cell.key.join(), cell]));
  const highest = Math.max(1, ...cells.map(({ value }) => value));
  const usedHours = [...OFFICE_HOURS, ...cells.map(({ key }) => Number(key[1]))];
  const hours = HOUR_KEYS.slice(Math.min(...usedHours), Math.max(...usedHours) + 1);
  const renderCell = (day: string, hour: string) => {
    const cell = byKey.get(`${day},${hour}`);
    if (!cell) return <td key={hour} />;
    const text = `${weekdayName(day)} ${hourName(hour)} · ${cell.text}`;
    return (
      <td key={hour} style={{ "--strength": `${8 + (62 * cell.value) / highest}%` }}>
        <a
          href={cell.href}
          aria-label={text}
          data-tooltip={text}
          tabIndex={cell === cells[0] ? 0 : -1}
          onKeyDown={(event) => moveFocus(event, hours.length)}
        >
          {formatFigure("count", cell.value)}
        </a>
      </td>
    );
  };
  return (
    <div class="week-grid" style={{ "--hours": hours.length }}>
      <Table label={label} columns={["", ...hours.map((hour) => `${Number(hour)}`)]}>
        {WEEKDAY_KEYS.map((day) => (
          <tr key={day}>
            <th scope="row">{weekdayName(day)}</th>
            {hours.map((hour) => renderCell(day, hour))}
          </tr>
        ))}
      </Table>
    </div>
  );
}

function moveFocus(event: KeyboardEvent & { currentTarget: HTMLElement }, columns: number): void {
  const step = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -columns, ArrowDown: columns }[event.key];
  if (!step || event.altKey || event.metaKey) return;
  event.preventDefault();
  const cells = [...(event.currentTarget.closest("tbody")?.querySelectorAll("td") ?? [])];
  let index = cells.findIndex((cell) => cell.contains(event.currentTarget)) + step;
  while (cells[index]?.childElementCount === 0) index += step;
  cells[index]?.querySelector("a")?.focus();
}
