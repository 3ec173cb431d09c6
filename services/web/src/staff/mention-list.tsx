// The list of colleagues that opens after an @ in a note. The focus stays in the text field. Arrow
// keys select, Enter or Tab inserts the name, Esc closes the list.

import type { RefObject } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import {
  type Colleague,
  findMentionQuery,
  insertColleagueName,
  type MentionQuery,
  searchColleagues,
} from "./mentions";
import type { StaffChat } from "./staff-chat";
import type { StaffStore } from "./staff-store";
import { t } from "./texts";

const MENTION_LIST_ID = "mention-list";

export interface MentionPicker {
  suggestions: readonly Colleague[];
  /** Index of the selected colleague. */
  selectedIndex: number;
  /** ARIA attributes for the text field, which describe the list to screen readers. */
  ariaAttributes: Record<string, string>;
  /** Call this when the text or the caret may have changed. */
  updateQuery(): void;
  closeList(): void;
  insertMention(colleague: Colleague): void;
  /** Returns true when the list has handled the key. */
  onKeyDown(event: KeyboardEvent): boolean;
}

export function useMentionPicker(
  store: StaffStore,
  chat: StaffChat,
  textField: RefObject<HTMLTextAreaElement | null>,
): MentionPicker {
  const isWritingNote = chat.activeMode === "note";
  const team = useMentionableColleagues(store, isWritingNote);
  const [query, setQuery] = useState<MentionQuery>();
  const [selectedIndex, setSelectedIndex] = useState(0);
  const nextCaret = useRef<number>(undefined);
  useLayoutEffect(() => {
    if (nextCaret.current === undefined) return;
    textField.current?.setSelectionRange(nextCaret.current, nextCaret.current);
    nextCaret.current = undefined;
  });
  const suggestions = isWritingNote && query ? searchColleagues(team, query.text) : [];
  const close = () => setQuery(undefined);
  const updateQuery = () => {
    const { value = "", selectionStart } = textField.current ?? {};
    const nextQuery = isWritingNote ? findMentionQuery(value, selectionStart ?? 0) : undefined;
    if (nextQuery?.atSignIndex !== query?.atSignIndex || nextQuery?.text !== query?.text)
      setSelectedIndex(0);
    setQuery(nextQuery);
  };
  const insertMention = (colleague: Colleague) => {
    if (!query) return;
    const [text, caretAfterName] = insertColleagueName(chat.draft, query, colleague.name);
    chat.mentionedColleagues = [...chat.mentionedColleagues, colleague];
    nextCaret.current = caretAfterName;
    store.handleDraftInput(chat, text);
    close();
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const selectedColleague = suggestions[selectedIndex];
    if (!selectedColleague) return false;
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step !== undefined)
      setSelectedIndex((selectedIndex + step + suggestions.length) % suggestions.length);
    else if (event.key === "Enter" || event.key === "Tab") insertMention(selectedColleague);
    else if (event.key === "Escape") close();
    else return false;
    event.preventDefault();
    return true;
  };
  const aria: Record<string, string> = isWritingNote ? { "aria-autocomplete": "list" } : {};
  if (suggestions.length > 0) {
    aria["aria-controls"] = MENTION_LIST_ID;
    aria["aria-activedescendant"] = `${MENTION_LIST_ID}-${selectedIndex}`;
  }
  return {
    suggestions,
    selectedIndex,
    ariaAttributes: aria,
    updateQuery,
    closeList: close,
    insertMention,
    onKeyDown,
  };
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

export function MentionList({ picker }: { picker: MentionPicker }) {
  if (picker.suggestions.length === 0) return null;
  return (
    <div class="mention-list" id={MENTION_LIST_ID} role="listbox" aria-label={t("colleagues")}>
      {picker.suggestions.map((colleague, index) => (
        // biome-ignore lint/a11y/useKeyWithClickEvents: the text field has the keys for it.
        // biome-ignore lint/a11y/useFocusableInteractive: the focus stays in the text field.
        <div
          key={colleague.id}
          id={`${MENTION_LIST_ID}-${index}`}
          role="option"
          aria-selected={index === picker.selectedIndex}
          // This must happen before the text field loses the focus, because the list closes then.
          onPointerDown={(event) => event.preventDefault()}
          onClick={() => picker.insertMention(colleague)}
        >
          {colleague.name}
        </div>
      ))}
    </div>
  );
}
