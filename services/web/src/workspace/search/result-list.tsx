// A list of results with its states: loading, empty, incomplete and failed.

import type { ComponentChild } from "preact";
import { Button } from "../../ui/buttons";
import { AlertIcon, SearchIcon } from "../../ui/icons";
import type { PagedAnswer } from "./paged-answer";
import { t } from "./texts";

interface ResultListProps {
  answer: PagedAnswer<unknown>;
  label: string;
  emptyText: string;
  /** One `li` for each result. */
  rows: ComponentChild[];
}

export function ResultList({ answer, label, emptyText, rows }: ResultListProps) {
  const { status, isIncomplete, loadMore, reload } = answer;
  const isEmpty = rows.length === 0;
  return (
    <div class="history-results" data-status={status}>
      <div role="status">
        {isIncomplete && status !== "failed" && (
          <p class="history-warning">
            <AlertIcon /> {t("incomplete")}
          </p>
        )}
        {status === "loaded" && !isEmpty && (
          <p class="visually-hidden">{t("resultCount", { count: rows.length })}</p>
        )}
        {isEmpty && (
          <p class="history-empty muted">
            {status === "loading" ? <span class="spinner" /> : <SearchIcon />}
            {{ loading: t("loading"), failed: t("failed"), loaded: emptyText }[status]}
          </p>
        )}
      </div>
      {!isEmpty && (
        <ul class="history-list" aria-label={label} onKeyDown={moveFocusByArrows}>
          {rows}
        </ul>
      )}
      {(loadMore || status === "failed") && (
        <Button onClick={loadMore ?? reload}>{loadMore ? t("showMore") : t("tryAgain")}</Button>
      )}
    </div>
  );
}

/** Moves between the search field and the results. */
export function moveFocusByArrows(event: KeyboardEvent): void {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (!step || event.altKey || event.isComposing) return;
  const stops = [...document.querySelectorAll<HTMLElement>(".history-search input, .history-row")];
  const next = stops[stops.indexOf(event.target as HTMLElement) + step];
  if (!next) return;
  event.preventDefault();
  next.focus();
}
