// The rows that the agent has ticked, in order to change them together.

import type { ConversationState } from "@frontdesk/client/staff";
import { ListChecksIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { useCommands } from "../../navigation/commands";
import { useStaffStore } from "../../store/use-workspace";
import { t } from "./texts";
import type { ConversationList } from "./use-conversation-list";

export interface RowSelection {
  isAllowed: boolean;
  /** A row that leaves the list leaves the selection too. */
  rows: ConversationState[];
  /** `isRange` also ticks the rows between the last ticked one and this one. */
  toggle(id: string, isRange?: boolean): void;
  replace(ids: string[]): void;
}

export function useSelection({ key, rows }: ConversationList, currentId = ""): RowSelection {
  const isAllowed = useStaffStore().mayEdit;
  const [ticked, setTicked] = useState({ key, ids: new Set<string>() });
  const replace = (ids: string[]) => setTicked({ key, ids: new Set(ids) });
  if (ticked.key !== key) replace([]);
  const listedIds = rows.map((row) => row.conversationId);
  const selected = rows.filter((row) => ticked.ids.has(row.conversationId));
  const toggle = (id: string, isRange = false) => {
    const ids = [...ticked.ids];
    if (ticked.ids.has(id)) return replace(ids.filter((other) => other !== id));
    const ends = [id, isRange && ids.at(-1)]
      .map((end) => listedIds.indexOf(end || id))
      .filter((index) => index >= 0);
    replace([...ids, ...listedIds.slice(Math.min(...ends), Math.max(...ends) + 1)]);
  };
  useCommands(t("list"), [
    isAllowed && {
      id: "select",
      title: t("selectCurrent"),
      keys: ["x"],
      hidden: true,
      run: () => toggle(currentId),
    },
    isAllowed && {
      id: "select-all",
      title: t("selectAll"),
      keys: ["shift+x"],
      Icon: ListChecksIcon,
      run: () => replace(listedIds),
    },
  ]);
  return { isAllowed, rows: selected, toggle, replace };
}
