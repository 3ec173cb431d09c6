// Shows the messages and the notices between and below them.

import type { QueuePosition } from "@frontdesk/client";
import { AttachmentView } from "../ui/attachment-view";
import { formatDay, formatTimeOfDay } from "../ui/format";
import { AlertIcon, CheckIcon, ClockIcon, DoubleCheckIcon } from "../ui/icons";
import { LinkedText } from "../ui/linked-text";
import { useScrollToEnd } from "../ui/scroll-to-end";
import type { DeliveryStatus, MessageLine, ThreadLine } from "../ui/thread-lines";
import type { VisitorChat } from "./visitor-chat";
import { expectedWaitText, visitorNoticeText } from "./visitor-notices";
import { fillPlaceholders, type WidgetTexts } from "./widget-texts";

interface ConversationViewProps {
  chat: VisitorChat;
  texts: WidgetTexts;
  language: string;
}

export function ConversationView({ chat, texts, language }: ConversationViewProps) {
  const { scrollContainer, onScroll } = useScrollToEnd();
  const isWaiting =
    chat.phase === "CONVERSATION_PHASE_WAITING" ||
    chat.phase === "CONVERSATION_PHASE_OFFERED" ||
    !chat.phase;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: whoever has no mouse scrolls it by keys.
    <div ref={scrollContainer} class="message-scroller" onScroll={onScroll} tabIndex={0}>
      <div class="message-log" role="log" aria-live="polite" aria-label={texts.messageListLabel}>
        {chat.threadLines.map((line) => (
          <VisitorThreadLine
            key={line.key}
            line={line}
            chat={chat}
            texts={texts}
            language={language}
          />
        ))}
      </div>
      {isWaiting && <QueuePositionNotice chat={chat} texts={texts} language={language} />}
      {chat.typingParticipant && (
        <p class="typing" role="status">
          <span class="typing-dots" aria-hidden="true">
            <i />
            <i />
            <i />
          </span>
          <span class="visually-hidden">
            {fillPlaceholders(texts.isTyping, {
              name: chat.typingParticipant.name || texts.unnamedAgent,
            })}
          </span>
        </p>
      )}
    </div>
  );
}

function VisitorThreadLine({
  line,
  chat,
  texts,
  language,
}: ConversationViewProps & { line: ThreadLine }) {
  if (line.kind === "day") return <p class="day-line">{formatDay(line.timeMs, language)}</p>;
  if (line.kind === "notice") {
    const text = visitorNoticeText(line.event, texts);
    return text ? <p class="notice-line">{text}</p> : null;
  }
  return <VisitorMessageBubble line={line} chat={chat} texts={texts} language={language} />;
}

function VisitorMessageBubble({
  line,
  chat,
  texts,
  language,
}: ConversationViewProps & { line: MessageLine }) {
  const name = line.ours ? texts.you : messageWriterName(line, texts);
  return (
    <div
      class="message-line"
      data-ours={line.ours}
      data-first-in-group={line.firstInGroup}
      data-last-in-group={line.lastInGroup}
    >
      <div class="message-bubble" data-delivery-status={line.deliveryStatus}>
        <span class="visually-hidden">{name}: </span>
        {line.text && <LinkedText text={line.text} />}
        {line.erased && <em>{texts.messageErased}</em>}
        {line.attachments.map((attachment) => (
          <AttachmentView
            key={attachment.id}
            attachment={attachment}
            language={language}
            label={fillPlaceholders(texts.downloadFile, { name: attachment.name ?? "" })}
            downloadFile={chat.downloadFile}
          />
        ))}
      </div>
      {(line.lastInGroup ||
        line.deliveryStatus === "failed" ||
        line.deliveryStatus === "waiting") && (
        <p class="message-meta">
          {line.deliveryStatus === "failed" && line.outboxEntryId !== undefined ? (
            <VisitorFailedMessageActions
              outboxEntryId={line.outboxEntryId}
              chat={chat}
              texts={texts}
            />
          ) : (
            <time dateTime={new Date(line.timeMs).toISOString()}>
              {formatTimeOfDay(line.timeMs, language)}
            </time>
          )}
          {line.deliveryStatus && (
            <VisitorDeliveryStatusIcon status={line.deliveryStatus} texts={texts} />
          )}
        </p>
      )}
    </div>
  );
}

function messageWriterName({ by }: MessageLine, texts: WidgetTexts): string {
  return (
    by.name || (by.kind === "PARTICIPANT_KIND_SYSTEM" ? texts.automaticMessage : texts.unnamedAgent)
  );
}

function VisitorFailedMessageActions({
  outboxEntryId,
  chat,
  texts,
}: {
  outboxEntryId: string;
  chat: VisitorChat;
  texts: WidgetTexts;
}) {
  return (
    <>
      <span class="send-error">{texts.statusFailed}</span>
      <button type="button" class="link-button" onClick={() => chat.retryMessage(outboxEntryId)}>
        {texts.retryMessage}
      </button>
      <button type="button" class="link-button" onClick={() => chat.discardMessage(outboxEntryId)}>
        {texts.removeMessage}
      </button>
    </>
  );
}

const DELIVERY_STATUS_ICONS = {
  waiting: { Icon: ClockIcon, text: "statusWaiting" },
  sent: { Icon: CheckIcon, text: "statusSent" },
  read: { Icon: DoubleCheckIcon, text: "statusRead" },
  failed: { Icon: AlertIcon, text: "statusFailed" },
} as const;

function VisitorDeliveryStatusIcon({
  status,
  texts,
}: {
  status: DeliveryStatus;
  texts: WidgetTexts;
}) {
  const { Icon, text } = DELIVERY_STATUS_ICONS[status];
  return (
    <span class="delivery-status" data-delivery-status={status} title={texts[text]}>
      <Icon />
      <span class="visually-hidden">{texts[text]}</span>
    </span>
  );
}

function QueuePositionNotice({ chat, texts, language }: ConversationViewProps) {
  const { queuePosition } = chat;
  return (
    <div class="queue-position" role="status">
      <span class="waiting-pulse" aria-hidden="true" />
      <div>
        <strong>{queuePositionTitle(queuePosition, texts)}</strong>
        <p>
          {chat.contactDetails
            ? texts.contactDetailsSaved
            : expectedWaitText(queuePosition, texts, language)}
        </p>
      </div>
    </div>
  );
}

function queuePositionTitle(queuePosition: QueuePosition | undefined, texts: WidgetTexts): string {
  const position = queuePosition?.position ?? 0;
  if (position === 0) return texts.waitingTitle;
  return position === 1 ? texts.nextInLine : fillPlaceholders(texts.queuePosition, { position });
}
