// Suggests colleagues after an @ in a note.

import { useEffect, useState } from "preact/hooks";
import type { StaffChat } from "../store/staff-chat";
import type { StaffStore } from "../store/staff-store";
import type { ComposerField } from "./composer-field";
import { type Colleague, findMentionQuery, searchColleagues } from "./mentions";
import { type Suggestions, useSuggestions } from "./suggestion-list";

export function useMentionPicker(
  store: StaffStore,
  chat: StaffChat,
  field: ComposerField,
): Suggestions<Colleague> {
  const isWritingNote = chat.activeMode === "note";
  const team = useMentionableColleagues(store, isWritingNote);
  const query = isWritingNote ? findMentionQuery(chat.draft, field.caret ?? 0) : undefined;
  return useSuggestions({
    items: query ? searchColleagues(team, query.text) : [],
    query: query?.text,
    close: field.closeLists,
    choose(colleague) {
      chat.mentionedColleagues = [...chat.mentionedColleagues, colleague];
      field.replaceText(`@${colleague.name} `, query?.atSignIndex);
    },
  });
}

/** Loads the available colleagues when the agent starts a note. */
function useMentionableColleagues(store: StaffStore, isWritingNote: boolean): Colleague[] {
  const [colleagues, setTeam] = useState<Colleague[]>([]);
  useEffect(() => {
    if (!isWritingNote) return;
    void store.actions.sendOrIgnoreError({ listTeam: {} }).then((reply) => {
      const agents = (reply?.team?.agents ?? []).flatMap((state) => state.agent ?? []);
      const others = agents.filter((agent) => agent.id !== store.me.id);
      setTeam(others.flatMap(({ id, name }) => (id && name ? { id, name } : [])));
    });
  }, [store, isWritingNote]);
  return colleagues;
}
