// A table of the board with heading, columns and a text for an empty table. A click on some rows
// filters the list of conversations.

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Button } from "../../ui/buttons";
import { t } from "./texts";

interface BoardTableProps {
  /** Id of the heading and class of the section. */
  name: string;
  title: string;
  columns: readonly string[];
  /** Shown when the table has no rows. */
  emptyText: string;
  rows: readonly ComponentChildren[];
  /** Shown beside the heading. */
  headerTools?: ComponentChildren;
  /** Shown below the table. */
  footerText?: string | false | undefined;
}

/** The board changes every second, and hundreds of rows would delay clicks meanwhile. */
const ROWS_PER_STEP = 50;

export function BoardTable({
  name,
  title,
  columns,
  emptyText,
  rows,
  headerTools,
  footerText,
}: BoardTableProps) {
  const [rowCount, setRowCount] = useState(ROWS_PER_STEP);
  const hiddenCount = rows.length - rowCount;
  const heading = <h2 id={name}>{title}</h2>;
  return (
    <section class={`board-table ${name}`} aria-labelledby={name}>
      {headerTools ? (
        <header>
          {heading}
          {headerTools}
        </header>
      ) : (
        heading
      )}
      {rows.length === 0 ? (
        <p class="muted empty-message">{emptyText}</p>
      ) : (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: whoever has no mouse scrolls it by keys.
        <section class="table-scroller" aria-label={t("asTable", { title })} tabIndex={0}>
          <table>
            <thead>
              <tr>
                {columns.map((column) => (
                  <th key={column} scope="col">
                    {column}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>{rows.slice(0, rowCount)}</tbody>
          </table>
        </section>
      )}
      {hiddenCount > 0 && (
        <p class="table-footer">
          <Button onClick={() => setRowCount(rowCount + ROWS_PER_STEP)}>
            {t("showMore", { count: hiddenCount })}
          </Button>
        </p>
      )}
      {footerText && <p class="muted table-footer">{footerText}</p>}
    </section>
  );
}

interface SelectableRowProps {
  /** Whether the list is filtered by this row. */
  isSelected: boolean;
  name: string;
  title: string;
  toggle(): void;
  /** Shown beside the name. */
  nameDetails: ComponentChildren;
  /** The remaining cells. */
  children: ComponentChildren;
}

/**
 * A row whose name is a button that selects it, as a filter or to watch. A second click undoes that.
 */
export function SelectableRow({
  isSelected,
  name,
  title,
  toggle,
  nameDetails,
  children,
}: SelectableRowProps) {
  return (
    <tr data-selected={isSelected}>
      <th scope="row">
        <button
          type="button"
          class="row-button"
          aria-pressed={isSelected}
          title={title}
          onClick={toggle}
        >
          {name}
        </button>
        {nameDetails}
      </th>
      {children}
    </tr>
  );
}
