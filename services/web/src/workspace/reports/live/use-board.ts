// Follows the board. The server sends only the agents on the screen, and only while the page is open.

import { applyBoardPush, type BoardPush } from "@frontdesk/client/staff";
import { useLayoutEffect, useState } from "preact/hooks";
import { TYPING_PAUSE_MS } from "../../store/colleagues";
import { useFrames, useWorkspace } from "../../store/use-workspace";

export const AGENTS_PER_STEP = 30;

export interface BoardSelection {
  query: string;
  agentLimit: number;
}

export function useBoard() {
  const store = useWorkspace();
  const [board, setBoard] = useState<BoardPush>();
  const [selection, select] = useState<BoardSelection>({ query: "", agentLimit: AGENTS_PER_STEP });
  useFrames(({ board: push }) => push && setBoard((known) => applyBoardPush(known, push)));

  useLayoutEffect(() => {
    if (!store.welcome) return;
    const watch = () =>
      store.actions.sendUntilAnswered({ watchBoard: { enabled: true, ...selection } });
    const timer = setTimeout(watch, selection.query ? TYPING_PAUSE_MS : 0);
    return () => clearTimeout(timer);
  }, [store, store.welcome, selection]);
  useLayoutEffect(
    () => () => void store.actions.sendOrIgnoreError({ watchBoard: { enabled: false } }),
    [store],
  );
  return { board, selection, select };
}
