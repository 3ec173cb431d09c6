// Suggests colleagues after an @ in a note.

import { useEffect } from "preact/hooks";
import type { StaffChat } from "../store/staff-chat";
import type { StaffStore } from "../store/staff-store";
import type { CompletedField } from "./composer-field";
import { type Colleague, findMentionQuery, searchColleagues } from "./mentions";
import { type Suggestions, useSuggestions } from "./suggestion-list";

export function useMentionPicker(
  store: StaffStore,
  chat: StaffChat,
  field: CompletedField,
): Suggestions<Colleague> {
  const isWritingNote = chat.activeMode === "note";
  useEffect(() => void (isWritingNote && store.reloadTeam(0)), [store, isWritingNote]);
  const query = isWritingNote
    ? findMentionQuery(field.typedText, field.typedText.length)
    : undefined;
  return useSuggestions({
    items: query ? searchColleagues(listColleagues(store), query.text) : [],
    query: query?.text,
    close: field.closeLists,
    choose(colleague) {
      chat.mentionedColleagues = [...chat.mentionedColleagues, colleague];
      field.insert(`${colleague.name} `, { replacedLength: query?.text.length });
      field.closeLists();
    },
  });
}

function listColleagues({
  team: { agents = [], offlineAgents = [] } = {},
  me,
}: StaffStore): Colleague[] {
  const people = [...agents.flatMap((state) => state.agent ?? []), ...offlineAgents];
  return people.flatMap(({ id, name }) => (id && name && id !== me.id ? { id, name } : []));
}
