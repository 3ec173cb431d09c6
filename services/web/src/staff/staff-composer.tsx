// The text field of the staff for replies, private notes and a supervisor's whispers. Each mode
// looks different, so that nobody writes to the wrong people.

import { useLayoutEffect, useRef } from "preact/hooks";
import { FilePicker, UploadListView, type UploadTexts } from "../ui/file-upload";
import { LockIcon, SendIcon, WhisperIcon } from "../ui/icons";
import { ExcessNotice } from "../ui/text-limit";
import type { UploadList } from "../ui/uploads";
import { MentionList, useMentionPicker } from "./mention-list";
import type { ComposerMode, StaffChat } from "./staff-chat";
import type { StaffStore } from "./staff-store";

interface StaffComposerProps {
  store: StaffStore;
  chat: StaffChat;
}

interface ComposerModeTexts {
  label: string;
  placeholder(name: string): string;
  send: string;
  hint: string;
}

const COMPOSER_MODE_TEXTS: Record<ComposerMode, ComposerModeTexts> = {
  reply: {
    label: "Reply",
    placeholder: (name) => `Reply to ${name}…`,
    send: "Send",
    hint: "",
  },
  note: {
    label: "Private note",
    placeholder: () => "Write a note for your team; @ names a colleague…",
    send: "Add note",
    hint: "Only your team sees this",
  },
  whisper: {
    label: "Whisper",
    placeholder: () => "Whisper to the agent…",
    send: "Whisper",
    hint: "Only the agents in this chat see this",
  },
};

function createUploadTexts({ acceptedExtensions }: UploadList): UploadTexts {
  const accepted = acceptedExtensions.join(", ").toUpperCase();
  return {
    uploadingText: "Uploading",
    retryText: "Try again",
    removeLabel: (name) => `Remove ${name}`,
    errorTexts: {
      "too-large": "too large",
      "type-refused": accepted
        ? `accepted are only: ${accepted}`
        : "this kind of file is not accepted",
      failed: "the upload failed",
    },
  };
}

export function StaffComposer({ store, chat }: StaffComposerProps) {
  const field = useRef<HTMLTextAreaElement>(null);
  const { allowedModes, uploads, activeMode } = chat;
  const texts = COMPOSER_MODE_TEXTS[activeMode];
  const mentionPicker = useMentionPicker(store, chat, field);
  useLayoutEffect(() => field.current?.focus(), [activeMode]);
  const acceptsFiles = activeMode === "reply";
  const canSend =
    !uploads.isUploading &&
    chat.draftExcess === 0 &&
    (chat.draft.trim() !== "" || (acceptsFiles && uploads.uploadedAttachments.length > 0));
  const addFiles = (list: FileList | undefined | null) => {
    if (acceptsFiles) uploads.addFiles(list ?? []);
  };
  return (
    <form
      class="composer"
      data-mode={activeMode}
      onSubmit={(event) => {
        event.preventDefault();
        store.sendDraft(chat);
      }}
      onDragOver={(event) => event.preventDefault()}
      onDrop={(event) => {
        event.preventDefault();
        addFiles(event.dataTransfer?.files);
      }}
    >
      <fieldset class="composer-modes" aria-label="Message type">
        {allowedModes.map((mode) => (
          <button
            key={mode}
            type="button"
            aria-pressed={mode === activeMode}
            title={mode === "whisper" ? undefined : "Alt+N"}
            onClick={() => store.chooseComposerMode(chat, mode)}
          >
            {mode === "note" && <LockIcon />}
            {mode === "whisper" && <WhisperIcon />}
            {COMPOSER_MODE_TEXTS[mode].label}
          </button>
        ))}
        {texts.hint && <span class="muted">{texts.hint}</span>}
      </fieldset>
      {acceptsFiles && <UploadListView uploads={uploads} texts={createUploadTexts(uploads)} />}
      <MentionList picker={mentionPicker} />
      <textarea
        ref={field}
        rows={2}
        dir="auto"
        aria-label={texts.label}
        placeholder={texts.placeholder(chat.visitorName)}
        value={chat.draft}
        {...mentionPicker.ariaAttributes}
        onInput={(event) => {
          store.handleDraftInput(chat, event.currentTarget.value);
          mentionPicker.updateQuery();
        }}
        onKeyUp={() => mentionPicker.updateQuery()}
        onBlur={() => mentionPicker.closeList()}
        onKeyDown={(event) => {
          // Enter also selects a word in an input method. That key press must not send the message.
          if (event.isComposing || mentionPicker.onKeyDown(event)) return;
          if (event.key !== "Enter" || event.shiftKey) return;
          event.preventDefault();
          store.sendDraft(chat);
        }}
        onPaste={(event) => addFiles(event.clipboardData?.files)}
      />
      <div class="composer-buttons">
        <ExcessNotice excess={chat.draftExcess} />
        {acceptsFiles && <FilePicker label="Attach a file" addFiles={addFiles} />}
        <span class="muted keyboard-hint">Enter to send, Shift + Enter for a new line</span>
        <button type="submit" class="primary" disabled={!canSend}>
          {texts.send} <SendIcon />
        </button>
      </div>
    </form>
  );
}
