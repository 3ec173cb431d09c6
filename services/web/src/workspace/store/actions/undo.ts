// Offers the Undo of a change to conversations. Each such action has a name in
// `undoable-actions.json`, because the browser test `undo.test.mjs` takes its cases from that file.

import { t } from "../../texts";
import type { StaffStore } from "../staff-store";
import type actions from "./undoable-actions.json";

export type UndoableAction = keyof typeof actions;

/** `undo` must bring back all that the action has changed. */
export function offerUndo(
  store: StaffStore,
  offer: { action: UndoableAction; text: string; undo(): unknown },
): void {
  store.showToast(offer.text, { label: t("undo"), run: offer.undo });
}
