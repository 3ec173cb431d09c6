// Shows the messages and the notices between and below them.

import type { Chat, Participant } from "@frontdesk/client";
import { CheckCheckIcon, CheckIcon, CircleAlertIcon, ClockIcon } from "lucide-preact";
import { AttachmentView } from "../ui/attachment-view";
import { formatDay, formatTimeOfDay } from "../ui/format";
import { MessageText } from "../ui/markdown-text";
import { useScrollToEnd } from "../ui/scroll-to-end";
import { isAssistantStep, type MessageLine, type ThreadLine } from "../ui/thread-lines";
import type { PanelStore } from "./panel-store";
import { OpenQuestion } from "./questions/open-question";
import { createVisitorLines, findContactReason } from "./visitor-lines";
import { expectedWaitText, staffName, visitorNoticeText } from "./visitor-notices";
import { fillPlaceholders } from "./widget-texts";

export interface ChatViewProps {
  store: PanelStore;
  chat: Chat;
}

export function ConversationView({ store, chat }: ChatViewProps) {
  const { texts } = store;
  const { scrollContainer, onScroll } = useScrollToEnd();
  const { phase, inQuickReplies, events } = chat.state;
  const isAssistantsTurn =
    phase === "waiting" && inQuickReplies && events.filter(isAssistantStep).at(-1)?.assistantAsked;
  const typing: Participant | undefined = isAssistantsTurn
    ? { kind: "PARTICIPANT_KIND_BOT" }
    : chat.state.typing;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: people without a mouse scroll it by keys.
    <div ref={scrollContainer} class="message-scroller" onScroll={onScroll} tabIndex={0}>
      <div class="message-log" role="log" aria-live="polite" aria-label={texts.messageListLabel}>
        {createVisitorLines(chat, texts).map((line) => (
          <VisitorThreadLine key={line.key} line={line} store={store} />
        ))}
      </div>
      <OpenQuestion store={store} chat={chat} />
      {phase === "waiting" && !inQuickReplies && <QueuePositionNotice store={store} chat={chat} />}
      {typing && (
        <p class="typing" role="status">
          <span class="typing-dots" aria-hidden="true">
            <i />
            <i />
            <i />
          </span>
          <span class="visually-hidden">
            {fillPlaceholders(texts.isTyping, { name: staffName(typing, texts) })}
          </span>
        </p>
      )}
    </div>
  );
}

function VisitorThreadLine({ line, store }: { line: ThreadLine; store: PanelStore }) {
  if (line.kind === "day")
    return <p class="day-line">{formatDay(line.timeMs, store.language, store.nowMs)}</p>;
  if (line.kind === "notice") {
    const text = visitorNoticeText(line.event, store.texts);
    return text ? <p class="notice-line">{text}</p> : null;
  }
  return <VisitorMessageBubble line={line} store={store} />;
}

function VisitorMessageBubble({ line, store }: { line: MessageLine; store: PanelStore }) {
  const { texts, language } = store;
  const name = line.ours ? texts.you : staffName(line.by, texts);
  return (
    <div
      class="message-line"
      data-ours={line.ours}
      data-first-in-group={line.firstInGroup}
      data-last-in-group={line.lastInGroup}
    >
      {line.firstInGroup && !line.ours && (
        <p class="message-writer" aria-hidden="true" dir="auto">
          {name}
        </p>
      )}
      <div
        class="message-bubble"
        part={line.ours ? "message own-message" : "message"}
        data-delivery-status={line.deliveryStatus}
      >
        <span class="visually-hidden">{name}: </span>
        {line.text && <MessageText text={line.text} by={line.by} />}
        {line.erased && <em>{texts.messageErased}</em>}
        {line.attachments.map((attachment) => (
          <AttachmentView
            key={attachment.id}
            attachment={attachment}
            language={language}
            label={fillPlaceholders(texts.downloadFile, { name: attachment.name ?? "" })}
            downloadFile={store.downloadFile}
            fetchVerdict={store.desk.state.welcome?.scansFiles ? store.fetchFileVerdict : undefined}
            verdictTexts={{
              waiting: texts.fileWaiting,
              infected: texts.fileInfected,
              unscannable: texts.fileUnscannable,
            }}
          />
        ))}
      </div>
      <VisitorMessageMeta line={line} store={store} />
    </div>
  );
}

/** The time and the delivery status, or the actions for a message that was rejected. */
function VisitorMessageMeta({ line, store }: { line: MessageLine; store: PanelStore }) {
  const { texts, chat } = store;
  const { deliveryStatus, key } = line;
  if (!line.lastInGroup && deliveryStatus !== "failed" && deliveryStatus !== "waiting") return null;
  const mark = deliveryStatus && DELIVERY_STATUS_ICONS[deliveryStatus];
  return (
    <p class="message-meta">
      {deliveryStatus === "failed" ? (
        <>
          <span class="send-error">{texts.statusFailed}</span>
          <button type="button" class="link-button" onClick={() => chat?.retry(key)}>
            {texts.retryMessage}
          </button>
          <button type="button" class="link-button" onClick={() => store.discardMessage(line)}>
            {texts.removeMessage}
          </button>
        </>
      ) : (
        <time dateTime={new Date(line.timeMs).toISOString()}>
          {formatTimeOfDay(line.timeMs, store.language)}
        </time>
      )}
      {mark && (
        <span
          class="delivery-status"
          data-delivery-status={deliveryStatus}
          title={texts[mark.text]}
        >
          <mark.Icon />
          <span class="visually-hidden">{texts[mark.text]}</span>
        </span>
      )}
    </p>
  );
}

const DELIVERY_STATUS_ICONS = {
  waiting: { Icon: ClockIcon, text: "statusWaiting" },
  sent: { Icon: CheckIcon, text: "statusSent" },
  read: { Icon: CheckCheckIcon, text: "statusRead" },
  failed: { Icon: CircleAlertIcon, text: "statusFailed" },
} as const;

/** Shows no place in the queue while nobody serves the queue. */
function QueuePositionNotice({ store, chat }: ChatViewProps) {
  const { texts, language } = store;
  const { queuePosition, contact } = chat.state;
  if (findContactReason(chat.state)) return null;
  const position = queuePosition?.position ?? 0;
  let title = fillPlaceholders(texts.queuePosition, {
    position: position.toLocaleString(language),
  });
  if (queuePosition && !queuePosition.hasAgentsOnline) title = texts.contactNobodyOnline;
  else if (position < 2) title = position === 1 ? texts.nextInLine : texts.waitingTitle;
  return (
    <div class="queue-position" role="status">
      <span class="waiting-pulse" aria-hidden="true" />
      <div>
        <strong>{title}</strong>
        <p>
          {contact
            ? texts.contactDetailsSaved
            : expectedWaitText(queuePosition, texts, language, store.nowMs)}
        </p>
      </div>
    </div>
  );
}
