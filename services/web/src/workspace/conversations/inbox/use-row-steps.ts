// Moves through a list by keyboard. It loads the neighbours of the open conversation ahead, so that
// they open without a wait.

import type { ConversationState } from "@frontdesk/client/staff";
import { useEffect, useRef } from "preact/hooks";
import { useCommands } from "../../navigation/commands";
import { navigate } from "../../navigation/router";
import { useStaffStore } from "../../store/use-workspace";
import { t } from "./texts";

/** A held key passes rows more quickly than this, and then loads nothing ahead. */
const PREFETCH_DELAY_MS = 80;
const COMPOSER = ".composer-field";
const CURRENT_ROW = ".conversation-row[aria-current=true]";
const ROW_NUMBERS = [1, 2, 3, 4, 5, 6, 7, 8, 9];

export type RowSteps = ReturnType<typeof useRowSteps>;

/** `hrefOf` without an id gives the address of the list alone. */
export function useRowSteps(
  rows: ConversationState[],
  currentId: string | undefined,
  hrefOf: (id?: string) => string,
) {
  const store = useStaffStore();
  // A conversation that leaves the list while it is open keeps its place for the next step.
  const place = useRef({ id: currentId, index: 0 });
  const found = rows.findIndex((row) => row.conversationId === currentId);
  if (found >= 0 || place.current.id !== currentId)
    place.current = { id: currentId, index: Math.max(0, found) };
  const index = Math.min(place.current.index, rows.length);
  const [previous, next] = [rows[index - 1], rows[found < 0 ? index : index + 1]];

  useEffect(() => {
    if (!currentId) return;
    const timer = setTimeout(() => {
      // An agent may read a waiting chat only after picking it.
      for (const row of [next, previous])
        if (row && (store.isSupervisor || !/WAITING|OFFERED/.test(row.phase ?? "")))
          store.chats.open(row.conversationId, row);
    }, PREFETCH_DELAY_MS);
    return () => clearTimeout(timer);
  }, [currentId, next?.conversationId, previous?.conversationId]);

  const open = (row: ConversationState | undefined) => {
    if (!row) return;
    const isWriting = document.activeElement?.matches(COMPOSER);
    navigate(hrefOf(row.conversationId), { replace: currentId !== undefined });
    // Somebody who was writing goes on typing, and those letters must not become commands.
    requestAnimationFrame(() => moveFocus(isWriting ? COMPOSER : CURRENT_ROW));
  };
  const close = () => navigate(hrefOf());
  const commands = [
    { id: "next", title: t("next"), keys: ["j", "alt+arrowdown"], run: () => open(next) },
    { id: "previous", title: t("previous"), keys: ["k", "alt+arrowup"], run: () => open(previous) },
    ...ROW_NUMBERS.map((number) => ({
      id: `row-${number}`,
      title: t("openByNumber"),
      keys: [`alt+${number}`],
      run: () => open(rows[number - 1]),
    })),
    { id: "back-to-list", title: t("backToList"), keys: ["u"], run: close },
  ].map((command) => ({ ...command, hidden: true }));
  useCommands(t("list"), commands);
  return {
    close,
    advance() {
      if (next ?? previous) open(next ?? previous);
      else close();
    },
    onListKeyDown(event: KeyboardEvent) {
      const isRow = (event.target as Element).matches(".conversation-row, [type=search]");
      if (!isRow || !/^Arrow(Up|Down)$/.test(event.key)) return;
      event.preventDefault();
      open(event.key === "ArrowDown" ? next : previous);
    },
  };
}

/** A field or a dialog that has just taken the focus keeps it. */
function moveFocus(selector: string): void {
  if (document.activeElement?.closest(`${COMPOSER}, dialog, .popover`)) return;
  document.querySelector<HTMLElement>(selector)?.focus();
}
