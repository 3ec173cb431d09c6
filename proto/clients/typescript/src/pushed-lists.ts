// Applies the pushes that follow WatchInbox. The functions never change their arguments.

import type {
  Alert,
  AlertsPush,
  ListPush,
  PushedRow,
  View,
  ViewsPush,
} from "./generated/schema.js";

/** A watched list. `rows` has all watched rows in order; the rest is as in the last push. */
export type PushedList = Omit<ListPush, "rows" | "removedIds"> & { rows: PushedRow[] };

/** Returns the list after a push. Pass `undefined` before the first one. */
export function applyListPush(list: PushedList | undefined, push: ListPush): PushedList {
  const { rows: changed = [], removedIds = [], ...facts } = push;
  const idOf = (row: PushedRow) => row.conversation.conversationId;
  const replaced = new Set([...removedIds, ...changed.map(idOf)]);
  const kept = push.isSnapshot ? [] : (list?.rows ?? []).filter((row) => !replaced.has(idOf(row)));

  const rows = [...kept, ...changed].sort(
    (a, b) => (b.sortValue ?? 0) - (a.sortValue ?? 0) || (idOf(a) < idOf(b) ? 1 : -1),
  );
  return { ...facts, rows };
}

/** Returns the views with their counts after a push. */
export function applyViewsPush(views: readonly View[], push: ViewsPush): View[] {
  return (push.views?.length ? push.views : views).map((view, index) => ({
    ...view,
    unresolvedCount: push.unresolvedCounts?.[index] ?? view.unresolvedCount ?? 0,
  }));
}

/** Returns the alerts after a push, newest first. */
export function applyAlertsPush(alerts: readonly Alert[], push: AlertsPush): Alert[] {
  const { alerts: changed = [], removedIds = [] } = push;
  const replaced = new Set([...removedIds, ...changed.map((alert) => alert.conversationId)]);
  const kept = push.isSnapshot ? [] : alerts.filter((alert) => !replaced.has(alert.conversationId));
  const raisedAtMs = (alert: Alert) => Date.parse(alert.raisedAt ?? "");
  return [...changed, ...kept].sort((a, b) => raisedAtMs(b) - raisedAtMs(a));
}
