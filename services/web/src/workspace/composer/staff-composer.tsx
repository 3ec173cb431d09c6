// The text field of the staff for replies, private notes and a supervisor's whispers. Each mode
// looks different, so that nobody writes to the wrong people.

import { useLayoutEffect } from "preact/hooks";
import { IconButton } from "../../ui/buttons";
import { EmojiPicker } from "../../ui/emoji-picker";
import { FilePicker, UploadListView, type UploadTexts } from "../../ui/file-upload";
import { LockIcon, SendIcon, SlashIcon, WhisperIcon } from "../../ui/icons";
import type { UploadList } from "../../ui/uploads";
import { shortcutLabel } from "../shortcut-keys";
import type { ChatProps } from "../store/chat-props";
import type { ComposerMode } from "../store/staff-chat";
import { t } from "../texts";
import { type ComposerField, useComposerField } from "./composer-field";
import { ExcessNotice } from "./excess-notice";
import { MacroDialog, MacroList, useMacroPicker } from "./macro-picker";
import { useMentionPicker } from "./mention-picker";
import { SuggestionList } from "./suggestion-list";
import { VisitorLeftNotice } from "./visitor-left-notice";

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

/** These keys move the caret away from the word that a list completes. */
const CARET_KEYS = /^(Arrow|Home|End|Page|Escape)/;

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

export function StaffComposer({ store, chat }: ChatProps) {
  const { uploads, activeMode } = chat;
  const texts = COMPOSER_MODE_TEXTS[activeMode];
  const field = useComposerField(store, chat);
  const mentions = useMentionPicker(store, chat, field);
  const macros = useMacroPicker(store, chat, field);
  const suggestions = activeMode === "note" ? mentions : macros;
  useLayoutEffect(() => field.element.current?.focus(), [activeMode]);
  const isReply = activeMode === "reply";
  const addFiles = (list: FileList | undefined | null) => {
    if (isReply) uploads.addFiles(list ?? []);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    // Enter also selects a word in an input method. That key press must not send the message.
    if (event.isComposing || suggestions.onKeyDown(event)) return;
    if (CARET_KEYS.test(event.key)) field.closeLists();
    if (event.key !== "Enter" || event.shiftKey) return;
    event.preventDefault();
    store.sendDraft(chat);
  };
  return (
    <>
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
        {isReply && <VisitorLeftNotice store={store} chat={chat} />}
        <ComposerModes store={store} chat={chat} />
        {isReply && <UploadListView uploads={uploads} texts={createUploadTexts(uploads)} />}
        <SuggestionList
          label={t("colleagues")}
          suggestions={mentions}
          renderItem={({ name }) => name}
        />
        <MacroList picker={macros} />
        <textarea
          ref={field.element}
          rows={2}
          dir="auto"
          aria-label={texts.label}
          aria-autocomplete="list"
          placeholder={texts.placeholder(chat.visitorName)}
          value={chat.draft}
          {...suggestions.ariaAttributes}
          onInput={field.handleInput}
          onPointerDown={field.closeLists}
          onBlur={field.closeLists}
          onKeyDown={onKeyDown}
          onPaste={(event) => addFiles(event.clipboardData?.files)}
        />
        <div class="composer-buttons">
          <ExcessNotice excess={chat.draftExcess} />
          {isReply && <FilePicker label={t("attachFile")} addFiles={addFiles} />}
          <EmojiPicker label={t("emoji")} insert={field.replaceText} />
          {isReply && <CannedRepliesButton field={field} />}
          <span class="muted keyboard-hint truncated">{t("keyboardHint")}</span>
          <button type="submit" class="primary" disabled={!chat.canSendDraft}>
            {texts.send} <SendIcon />
          </button>
        </div>
      </form>
      {macros.macroToConfirm && (
        <MacroDialog
          store={store}
          chat={chat}
          macro={macros.macroToConfirm}
          close={macros.closeDialog}
        />
      )}
    </>
  );
}

function ComposerModes({ store, chat }: ChatProps) {
  const { hint } = COMPOSER_MODE_TEXTS[chat.activeMode];
  return (
    <fieldset class="composer-modes" aria-label={t("messageType")}>
      {chat.allowedModes.map((mode) => (
        <button
          key={mode}
          type="button"
          aria-pressed={mode === chat.activeMode}
          title={mode === "whisper" ? undefined : shortcutLabel("N")}
          onClick={() => store.chooseComposerMode(chat, mode)}
        >
          {mode === "note" && <LockIcon />}
          {mode === "whisper" && <WhisperIcon />}
          {COMPOSER_MODE_TEXTS[mode].label}
        </button>
      ))}
      {hint && <span class="muted">{hint}</span>}
    </fieldset>
  );
}

/** Types the slash that opens the list. */
function CannedRepliesButton({ field }: { field: ComposerField }) {
  const openList = () => {
    const { value = "", selectionStart = 0 } = field.element.current ?? {};
    field.replaceText(value.charAt(selectionStart - 1).trim() ? " /" : "/");
    field.handleInput();
  };
  return (
    <IconButton
      Icon={SlashIcon}
      label={t("cannedReplies")}
      title={`${t("cannedReplies")} (/)`}
      onClick={openList}
    />
  );
}
