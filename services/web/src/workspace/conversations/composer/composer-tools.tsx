// The composer's buttons for formats, files, emoji and canned replies.

import {
  BoldIcon,
  BookmarkPlusIcon,
  CodeIcon,
  ItalicIcon,
  LinkIcon,
  ListIcon,
  ListOrderedIcon,
  SquareSlashIcon,
  TextQuoteIcon,
} from "lucide-preact";
import { useState } from "preact/hooks";
import { FilePicker } from "../../../ui/files/file-upload";
import { FormDialog, IconButton, Labeled, ProblemText } from "../../kit";
import { keysLabel, useCommands } from "../../navigation/commands";
import { lazyComponent } from "../../navigation/lazy";
import type { StaffChat } from "../../store/chat/staff-chat";
import type { FieldProps, TextFormat } from "./composer-field";
import { t } from "./texts";
import "../../../ui/emoji-picker.css";

const EmojiPicker = lazyComponent(
  async () => ({ default: (await import("../../../ui/emoji-picker")).EmojiPicker }),
  <span class="icon-button" />,
);

const OwnRepliesDialog = lazyComponent(() => import("./own-replies-dialog"));

const FORMATS = [
  ["strong", BoldIcon, "mod+b"],
  ["em", ItalicIcon, "mod+i"],
  ["link", LinkIcon],
  ["bulletList", ListIcon],
  ["orderedList", ListOrderedIcon],
  ["quote", TextQuoteIcon],
  ["code", CodeIcon],
] as const;

type ToolProps = Pick<FieldProps, "controls">;

export function ComposerTools({ chat, controls }: ToolProps & { chat: StaffChat }) {
  const isReply = chat.activeMode === "reply";
  return (
    <div class="composer-tools">
      <FormatButtons controls={controls} />
      {chat.activeMode !== "whisper" && (
        <FilePicker
          label={t("attachFile")}
          addFiles={(files) => chat.uploads.addFiles(files ?? [])}
        />
      )}
      <EmojiPicker label={t("emoji")} insert={(emoji) => controls.current?.insert(emoji)} />
      {isReply && (
        <IconButton
          Icon={SquareSlashIcon}
          label={t("cannedReplies")}
          data-keys="/"
          onClick={() => controls.current?.insert("/", { beginsWord: true })}
        />
      )}
      {isReply && <OwnRepliesButton chat={chat} />}
    </div>
  );
}

export function FormatButtons({ controls }: ToolProps) {
  const [asksForLink, setAsksForLink] = useState(false);
  const toggle = (format: TextFormat) => {
    const { formats, focus } = controls.current ?? {};
    focus?.();
    if (format === "link" && formats && !formats.has(format)) setAsksForLink(true);
    else formats?.toggle(format);
  };
  return (
    <>
      {FORMATS.map(([format, Icon, keys]) => (
        <IconButton
          key={format}
          Icon={Icon}
          label={t(`format.${format}`)}
          data-format={format}
          data-keys={keys && keysLabel(keys)}
          aria-pressed={controls.current?.formats?.has(format) ?? false}
          onClick={() => toggle(format)}
        />
      ))}
      {asksForLink && <LinkDialog controls={controls} close={() => setAsksForLink(false)} />}
    </>
  );
}

function OwnRepliesButton({ chat }: { chat: StaffChat }) {
  const [isOpen, setOpen] = useState(false);
  const title = t("ownReplies");
  const run = () => setOpen(true);
  useCommands(t("writing"), [{ id: "own-replies", title, Icon: BookmarkPlusIcon, run }]);
  return (
    <>
      <IconButton Icon={BookmarkPlusIcon} label={title} onClick={run} />
      {isOpen && <OwnRepliesDialog chat={chat} close={() => setOpen(false)} />}
    </>
  );
}

function LinkDialog({ controls, close }: ToolProps & { close(): void }) {
  const [{ address, isRejected }, setInput] = useState({ address: "", isRejected: false });
  const submit = () => {
    const scheme = /^[a-z]+:/i.test(address)
      ? ""
      : /^[^/]+@/.test(address)
        ? "mailto:"
        : "https://";
    // An article also takes the slug of another article.
    const attempts = /^[\w#/-]+$/.test(address) ? [address, scheme + address] : [scheme + address];
    const isAdded = attempts.some((one) => controls.current?.formats?.addLink(one));
    setInput({ address, isRejected: !isAdded });
    return isAdded;
  };
  return (
    <FormDialog title={t("format.link")} submitLabel={t("addLink")} submit={submit} close={close}>
      <Labeled label={t("address")}>
        <input
          autofocus
          inputMode="url"
          placeholder="https://"
          onInput={(event) =>
            setInput({ address: event.currentTarget.value.trim(), isRejected: false })
          }
        />
      </Labeled>
      {isRejected && <ProblemText>{t("linkRejected")}</ProblemText>}
    </FormDialog>
  );
}
