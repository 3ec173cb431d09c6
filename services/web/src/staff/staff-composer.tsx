// The text field of the staff for replies, private notes and a supervisor's whispers. Each mode
// looks different, so that nobody writes to the wrong people.

import { useLayoutEffect, useRef } from "preact/hooks";
import { EmojiPicker } from "../ui/emoji-picker";
import { FilePicker, UploadListView, type UploadTexts } from "../ui/file-upload";
import { LockIcon, SendIcon, WhisperIcon } from "../ui/icons";
import type { UploadList } from "../ui/uploads";
import { ExcessNotice } from "./excess-notice";
import { MentionList, useMentionPicker } from "./mention-list";
import { shortcutLabel } from "./shortcut-keys";
import type { ComposerMode, StaffChat } from "./staff-chat";
import type { StaffStore } from "./staff-store";
import { t } from "./texts";
import { VisitorLeftNotice } from "./visitor-left-notice";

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
    label: t("reply"),
    placeholder: (name) => t("replyTo", { name }),
    send: t("send"),
    hint: "",
  },
  note: {
    label: t("privateNote"),
    placeholder: () => t("writeNote"),
    send: t("addNote"),
    hint: t("noteHint"),
  },
  whisper: {
    label: t("whisper"),
    placeholder: () => t("writeWhisper"),
    send: t("whisper"),
    hint: t("whisperHint"),
  },
};

function createUploadTexts({ acceptedExtensions }: UploadList): UploadTexts {
  const accepted = acceptedExtensions.join(", ").toUpperCase();
  return {
    uploadingText: t("uploading"),
    retryText: t("tryAgain"),
    removeLabel: (name) => t("removeFile", { name }),
    errorTexts: {
      "too-large": t("tooLarge"),
      "type-refused": accepted ? t("acceptedTypes", { types: accepted }) : t("typeRefused"),
      failed: t("uploadFailed"),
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
  const insertAtCaret = (text: string) => {
    const input = field.current;
    if (!input) return;
    input.focus();
    input.setRangeText(text, input.selectionStart, input.selectionEnd, "end");
    store.handleDraftInput(chat, input.value);
  };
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
      {activeMode === "reply" && <VisitorLeftNotice store={store} chat={chat} />}
      <fieldset class="composer-modes" aria-label={t("messageType")}>
        {allowedModes.map((mode) => (
          <button
            key={mode}
            type="button"
            aria-pressed={mode === activeMode}
            title={mode === "whisper" ? undefined : shortcutLabel("N")}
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
        {acceptsFiles && <FilePicker label={t("attachFile")} addFiles={addFiles} />}
        <EmojiPicker label={t("emoji")} insert={insertAtCaret} />
        <span class="muted keyboard-hint">{t("keyboardHint")}</span>
        <button type="submit" class="primary" disabled={!chat.canSendDraft}>
          {texts.send} <SendIcon />
        </button>
      </div>
    </form>
  );
}
