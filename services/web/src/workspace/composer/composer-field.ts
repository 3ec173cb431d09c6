// The caret of the composer's text field, for the lists that complete what is being typed.

import type { RefObject } from "preact";
import { useRef, useState } from "preact/hooks";
import type { StaffChat } from "../store/staff-chat";
import type { StaffStore } from "../store/staff-store";

export interface ComposerField {
  element: RefObject<HTMLTextAreaElement | null>;
  /** The caret after the last input. Undefined while no list may be open. */
  caret: number | undefined;
  handleInput(): void;
  closeLists(): void;
  /** Replaces the text from `start` to the caret, or else the selection. */
  replaceText(text: string, start?: number): void;
}

export function useComposerField(store: StaffStore, chat: StaffChat): ComposerField {
  const element = useRef<HTMLTextAreaElement>(null);
  const [caret, setCaret] = useState<number>();
  const handleInput = () => {
    store.handleDraftInput(chat, element.current?.value ?? "");
    setCaret(element.current?.selectionStart);
  };
  const closeLists = () => setCaret(undefined);
  const replaceText = (text: string, start?: number) => {
    const input = element.current;
    if (!input) return;
    input.focus();
    input.setRangeText(text, start ?? input.selectionStart, input.selectionEnd, "end");
    store.handleDraftInput(chat, input.value);
    closeLists();
  };
  return { element, caret, handleInput, closeLists, replaceText };
}
