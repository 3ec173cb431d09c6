// Suggests colleagues after an @ in a note or a room.

import { useEffect } from "preact/hooks";
import { usePinyin } from "../../kit/typed-match";
import { type Colleague, findMentionQuery, searchColleagues } from "../../store/chat/mentions";
import type { StaffChat } from "../../store/chat/staff-chat";
import { useColleagues } from "../../store/colleagues";
import type { StaffStore } from "../../store/staff-store";
import { useStaffStore } from "../../store/use-workspace";
import type { CompletedField } from "./composer-field";
import { type Suggestions, useSuggestions } from "./suggestion-list";

export function useMentionPicker(
  store: StaffStore,
  chat: StaffChat,
  field: CompletedField,
): Suggestions<Colleague> {
  const isWritingNote = chat.activeMode === "note";
  useEffect(() => void (isWritingNote && store.reloadTeam(0)), [store, isWritingNote]);
  return useColleagueSuggestions(isWritingNote ? "everybody" : "nobody", chat, field);
}

export function useColleagueSuggestions(
  offered: "everybody" | "people" | "nobody",
  draft: Pick<StaffChat, "mentionedColleagues">,
  field: CompletedField,
): Suggestions<Colleague> {
  const query = offered === "nobody" ? undefined : findMentionQuery(field.typedText);
  const colleagues = useOtherColleagues(query ?? "", offered === "everybody");
  usePinyin(query === undefined ? [] : colleagues.map(({ name }) => name));
  return useSuggestions({
    items: query === undefined ? [] : searchColleagues(colleagues, query),
    query,
    close: field.closeLists,
    choose(colleague) {
      draft.mentionedColleagues = [...draft.mentionedColleagues, colleague];
      // The typed sign may be a full-width one.
      field.insert(`@${colleague.name} `, { replacedLength: `@${query}`.length });
      field.closeLists();
    },
  });
}

export function useOtherColleagues(text: string, withBots: boolean): Colleague[] {
  const { me } = useStaffStore();
  const people = useColleagues(text).flatMap((state) => state.agent ?? []);
  const wanted = people.filter(({ kind }) => withBots || kind !== "PARTICIPANT_KIND_BOT");
  return wanted.flatMap(({ id, name }) => (id && name && id !== me.id ? { id, name } : []));
}
