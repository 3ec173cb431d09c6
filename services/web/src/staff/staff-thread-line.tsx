// The lines of a conversation: messages, private notes and notices.

import { AttachmentView } from "../ui/attachment-view";
import { formatDay, formatTimeOfDay } from "../ui/format";
import {
  AlertIcon,
  CheckIcon,
  ClockIcon,
  DoubleCheckIcon,
  LockIcon,
  WhisperIcon,
} from "../ui/icons";
import { LinkedText } from "../ui/linked-text";
import type { DeliveryStatus, MessageLine, ThreadLine } from "../ui/thread-lines";
import { agentName } from "./agent-name";
import { PAGE_LANGUAGE } from "./page-language";
import { staffNoticeText } from "./staff-notices";
import type { StaffStore } from "./staff-store";

export function StaffThreadLine({ line, store }: { line: ThreadLine; store: StaffStore }) {
  if (line.kind === "day") {
    return (
      <p class="day-line">
        <span>{formatDay(line.timeMs, PAGE_LANGUAGE)}</span>
      </p>
    );
  }
  if (line.kind === "notice") {
    return (
      <p class="notice-line" data-alarm={line.event.alarmRaised !== undefined}>
        {staffNoticeText(line.event)} · {formatTimeOfDay(line.timeMs, PAGE_LANGUAGE)}
      </p>
    );
  }
  return <StaffMessageBubble line={line} store={store} />;
}

function StaffMessageBubble({ line, store }: { line: MessageLine; store: StaffStore }) {
  const isOwn = line.by.id === store.me.id;
  const name = isOwn ? "You" : messageWriterName(line);
  return (
    <div
      class="message-line"
      data-ours={line.ours}
      data-message-kind={line.messageKind}
      data-first-in-group={line.firstInGroup}
      data-last-in-group={line.lastInGroup}
    >
      <div class="message-bubble" data-delivery-status={line.deliveryStatus}>
        {line.messageKind === "note" && line.firstInGroup && (
          <span class="message-kind-label">
            <LockIcon /> Private note
          </span>
        )}
        {line.messageKind === "whisper" && line.firstInGroup && (
          <span class="message-kind-label">
            <WhisperIcon /> Whisper, hidden from the visitor
          </span>
        )}
        <span class="visually-hidden">{name}: </span>
        {line.text && <LinkedText text={line.text} />}
        {line.erased && <em>erased</em>}
        {line.attachments.map((attachment) => (
          <AttachmentView
            key={attachment.id}
            attachment={attachment}
            language={PAGE_LANGUAGE}
            label={`Download ${attachment.name ?? "file"}`}
            downloadFile={store.downloadFile}
          />
        ))}
      </div>
      {(line.lastInGroup ||
        line.deliveryStatus === "failed" ||
        line.deliveryStatus === "waiting") && (
        <p class="message-meta">
          {line.deliveryStatus === "failed" && line.outboxEntryId !== undefined ? (
            <StaffFailedMessageActions outboxEntryId={line.outboxEntryId} store={store} />
          ) : (
            <>
              {line.ours && !isOwn && <span>{name}</span>}
              <time dateTime={new Date(line.timeMs).toISOString()}>
                {formatTimeOfDay(line.timeMs, PAGE_LANGUAGE)}
              </time>
            </>
          )}
          {line.deliveryStatus &&
            !(line.messageKind !== "message" && line.deliveryStatus === "read") && (
              <StaffDeliveryStatusIcon status={line.deliveryStatus} />
            )}
        </p>
      )}
    </div>
  );
}

function messageWriterName({ by, ours }: MessageLine): string {
  if (by.kind === "PARTICIPANT_KIND_SYSTEM") return by.name || "Automatic message";
  return ours ? agentName(by) : by.name || "Visitor";
}

function StaffFailedMessageActions({
  outboxEntryId,
  store,
}: {
  outboxEntryId: string;
  store: StaffStore;
}) {
  return (
    <>
      <span class="send-error">Not sent</span>
      <button type="button" class="link-button" onClick={() => store.retryMessage(outboxEntryId)}>
        Try again
      </button>
      <button type="button" class="link-button" onClick={() => store.discardMessage(outboxEntryId)}>
        Remove
      </button>
    </>
  );
}

const DELIVERY_STATUS_ICONS = {
  waiting: { Icon: ClockIcon, text: "Not sent yet" },
  sent: { Icon: CheckIcon, text: "Sent" },
  read: { Icon: DoubleCheckIcon, text: "Read" },
  failed: { Icon: AlertIcon, text: "Not sent" },
} as const;

function StaffDeliveryStatusIcon({ status }: { status: DeliveryStatus }) {
  const { Icon, text } = DELIVERY_STATUS_ICONS[status];
  return (
    <span class="delivery-status" data-delivery-status={status} title={text}>
      <Icon />
      <span class="visually-hidden">{text}</span>
    </span>
  );
}
