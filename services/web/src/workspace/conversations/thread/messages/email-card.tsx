// An email in the thread: a card with its sender, recipients and time on top, or a folded line.

import { DownloadIcon, PaperclipIcon, TriangleAlertIcon, TypeIcon } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { saveBlob } from "../../../../ui/files/save-blob";
import type { MessageLine } from "../../../../ui/thread/thread-lines";
import { IconButton } from "../../../kit";
import type { ChatProps } from "../../../store/chat-props";
import { findBlindCopies } from "../../tickets/email-status";
import { blindCopiesText } from "../../tickets/event-details";
import { formatLineTime } from "../../tickets/ticket-texts";
import { t } from "../texts";
import "./email-card.css";

const MAX_PREVIEW_LENGTH = 200;
/** A longer list of Cc addresses would fill a phone's screen, so it is folded. */
const MAX_COPIES_IN_HEAD = 3;

interface EmailCardProps extends ChatProps {
  line: MessageLine;
  face: ComponentChildren;
  name: string;
  /** It starts as one line. */
  isOld: boolean;
  actions: ComponentChildren;
  children(prefersText: boolean): ComponentChildren;
}

export function EmailCard(props: EmailCardProps) {
  const { store, chat, line } = props;
  const [wantsOpen, setWantsOpen] = useState<boolean>();
  const [prefersText, setPrefersText] = useState(false);
  const isOpen = wantsOpen ?? !props.isOld;
  const origin = line.event?.message?.origin;
  const { htmlId, originalId, subject } = origin?.email ?? {};
  const download = async () => saveBlob(await store.downloadFile(originalId ?? ""), "original.eml");
  // The panel and the composer have the customer's own address.
  const isOtherSender = ![undefined, props.name, chat.ticket.emailAddress.toLowerCase()].includes(
    origin?.sender,
  );
  return (
    <div class="message-bubble email-card" data-delivery-status={line.deliveryStatus}>
      <button
        type="button"
        class="email-head"
        aria-expanded={isOpen}
        onClick={() => setWantsOpen(!isOpen)}
      >
        {props.face}
        <bdi class="email-sender truncated" title={origin?.sender}>
          <b>{props.name}</b> {isOtherSender && origin?.sender}
        </bdi>
        <span class={isOpen ? "email-to" : "email-to truncated"} dir="auto">
          {isOpen ? describeRecipients(props) : previewText(line)}
        </span>
        {!isOpen && origin?.senderCheck === "SENDER_CHECK_FAILED" && (
          <TriangleAlertIcon data-alarm="true" />
        )}
        {!isOpen && line.attachments.length > 0 && <PaperclipIcon />}
        <time dateTime={new Date(line.timeMs).toISOString()}>
          {formatLineTime(line.timeMs, store.serverTimeMs())}
        </time>
      </button>
      {isOpen && (
        <div class="email-body">
          <FoldedCopies copies={listCopies(line)} />
          {isNewSubject(subject, chat.ticket.subject) && (
            <p class="email-subject" dir="auto">
              {subject}
            </p>
          )}
          {props.children(prefersText)}
        </div>
      )}
      {isOpen && (
        <div class="email-actions">
          {htmlId && (
            <IconButton
              class="icon-button small"
              Icon={TypeIcon}
              label={t("plainText")}
              aria-pressed={prefersText}
              onClick={() => setPrefersText(!prefersText)}
            />
          )}
          {originalId && (
            <IconButton
              class="icon-button small"
              Icon={DownloadIcon}
              label={t("original")}
              onClick={() => store.attempt(download)}
            />
          )}
          {props.actions}
        </div>
      )}
    </div>
  );
}

function FoldedCopies({ copies }: { copies: readonly string[] }) {
  if (copies.length <= MAX_COPIES_IN_HEAD) return null;
  const [first, ...others] = copies;
  return (
    <details class="email-copies" dir="auto">
      <summary>{t("emailCopies", { addresses: `${first} +${others.length}` })}</summary>
      {others.join(", ")}
    </details>
  );
}

function listCopies({ event, ours }: MessageLine): readonly string[] {
  const { origin, delivery } = event?.message ?? {};
  return (ours ? delivery?.recipients?.copies : origin?.email?.cc) ?? [];
}

/** Mail programs put a word such as "Re:", "AW:" or "回复：" before the subject of a reply. */
function isNewSubject(subject: string | undefined, shown: string): boolean {
  const trim = (text: string) => text.replace(/^(?:\p{L}{1,4} ?[:：]\s*)+/u, "");
  return Boolean(subject) && trim(subject ?? "") !== trim(shown);
}

function describeRecipients({ chat, line }: EmailCardProps): string {
  const { event, ours } = line;
  const { origin, delivery } = event?.message ?? {};
  const mailboxes = [origin?.email?.to, ...(origin?.email?.alsoTo ?? [])].filter(Boolean);
  const to = ours ? delivery?.recipients?.to : mailboxes.join(", ");
  const isToCustomer = ours && (!to || to === chat.ticket.emailAddress.toLowerCase());
  const recipient = isToCustomer ? chat.shortName : to;
  const copies = listCopies(line);
  const areCopiesInHead = copies.length > 0 && copies.length <= MAX_COPIES_IN_HEAD;
  const blindCopies = event && findBlindCopies(chat.events, event.seq);
  return [
    recipient && t("emailTo", { recipient }),
    areCopiesInHead && t("emailCopies", { addresses: copies.join(", ") }),
    blindCopies && blindCopiesText(blindCopies),
  ]
    .filter(Boolean)
    .join(" · ");
}

/** Replies are Markdown, and the text of an HTML email draws its tables with signs. */
function previewText({ text, ours, erased, event }: MessageLine): string {
  if (erased) return t("erased");
  const start = [...text.slice(0, 2 * MAX_PREVIEW_LENGTH)].slice(0, MAX_PREVIEW_LENGTH).join("");
  if (!ours && !event?.message?.origin?.email?.htmlId) return start;
  return start.replace(/\\(.)|\]\([^)]*\)?|^ *(?:[-+>]|#+) |-{3,}|~~|[*`|[]/gm, "$1");
}
