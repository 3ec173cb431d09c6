// The lines of a conversation: messages, private notes and notices.

import type { Answer, ConversationEvent } from "@frontdesk/client";
import { Button } from "../../ui/buttons";
import { emptyStars, filledStars, formatDay, formatTimeOfDay } from "../../ui/format";
import {
  AlertIcon,
  CheckIcon,
  ClockIcon,
  DoubleCheckIcon,
  LockIcon,
  WhisperIcon,
} from "../../ui/icons";
import { LinkedText } from "../../ui/linked-text";
import { MessageText } from "../../ui/markdown-text";
import type { DeliveryStatus, MessageLine, ThreadLine } from "../../ui/thread-lines";
import { AgentAvatar } from "../agents/agent-avatar";
import { agentName } from "../agents/agent-name";
import { PAGE_LANGUAGE } from "../page-language";
import { isStaffMember } from "../store/staff-chat";
import type { StaffStore } from "../store/staff-store";
import { t } from "../texts";
import { IncomingMailHeading, OriginWarnings, OutgoingMailLabel } from "../tickets/mail-labels";
import {
  type AnswerMail,
  activityText,
  findMailOfMessage,
  getMailOutcome,
  getMailStatus,
} from "../tickets/mail-status";
import { ticketNoticeText } from "../tickets/ticket-texts";
import { StaffAttachment } from "./staff-attachment";
import { staffNoticeText } from "./staff-notices";

interface StaffThreadLineProps<Line = ThreadLine> {
  line: Line;
  store: StaffStore;
  /** The mails that carry answers of the staff. */
  answerMails?: readonly AnswerMail[];
}

export function StaffThreadLine({ line, store, answerMails }: StaffThreadLineProps) {
  if (line.kind === "day") {
    return (
      <p class="day-line">
        <span>{formatDay(line.timeMs, PAGE_LANGUAGE, store.serverTimeMs())}</span>
      </p>
    );
  }
  if (line.kind === "notice") {
    const mailDetails = getMailStatus(line.event)?.reason;
    return (
      <p class="notice-line" data-alarm={isAlarming(line.event)}>
        {ticketNoticeText(line.event, store.welcome, store.serverTimeMs()) ??
          activityText(line.event) ??
          staffNoticeText(line.event, store.queueTitle)}{" "}
        · {formatTimeOfDay(line.timeMs, PAGE_LANGUAGE)}
        {mailDetails && <small class="mail-details">{mailDetails}</small>}
      </p>
    );
  }
  return <StaffMessageBubble line={line} store={store} answerMails={answerMails} />;
}

function isAlarming(event: ConversationEvent): boolean {
  return Boolean(event.alarmRaised ?? event.targetMissed) || getMailOutcome(event) === "failed";
}

function StaffMessageBubble({ line, store, answerMails = [] }: StaffThreadLineProps<MessageLine>) {
  const { message, seq = 0 } = line.event ?? {};
  const mailOutcome = message && line.ours && findMailOfMessage(answerMails, seq)?.outcome;
  const origin = message?.origin;
  const isOwn = line.by.id === store.me.id;
  const name = isOwn ? t("you") : messageWriterName(line);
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
            <LockIcon /> {t("privateNote")}
          </span>
        )}
        {line.messageKind === "whisper" && line.firstInGroup && (
          <span class="message-kind-label">
            <WhisperIcon /> {t("whisperLabel")}
          </span>
        )}
        <span class="visually-hidden">{name}: </span>
        {origin?.channel === "email" && <IncomingMailHeading origin={origin} />}
        <MessageContent line={line} />
        {line.erased && <em>{t("erased")}</em>}
        {line.attachments.map((attachment) => (
          <StaffAttachment key={attachment.id} store={store} attachment={attachment} />
        ))}
        {origin?.sender && <OriginWarnings origin={origin} />}
      </div>
      {(line.lastInGroup ||
        line.deliveryStatus === "failed" ||
        line.deliveryStatus === "waiting") && (
        <p class="message-meta">
          {line.deliveryStatus === "failed" && line.outboxEntryId !== undefined ? (
            <StaffFailedMessageActions outboxEntryId={line.outboxEntryId} store={store} />
          ) : (
            <>
              {!isOwn && isStaffMember(line.by) && <AgentAvatar store={store} agent={line.by} />}
              {line.ours && !isOwn && <span>{name}</span>}
              <time dateTime={new Date(line.timeMs).toISOString()}>
                {formatTimeOfDay(line.timeMs, PAGE_LANGUAGE)}
              </time>
            </>
          )}
          {mailOutcome && <OutgoingMailLabel outcome={mailOutcome} />}
          {line.deliveryStatus &&
            !(mailOutcome && line.deliveryStatus === "sent") &&
            !(line.messageKind !== "message" && line.deliveryStatus === "read") && (
              <StaffDeliveryStatusIcon status={line.deliveryStatus} />
            )}
        </p>
      )}
    </div>
  );
}

function MessageContent({ line: { text, by, ask, answer } }: { line: MessageLine }) {
  if (ask?.prompt) {
    return (
      <>
        <span class="message-kind-label">{t("question")}</span>
        <MessageText text={ask.prompt} by={by} />
        {ask.choices && (
          <ul class="question-choices">
            {ask.choices.map(({ value, label }) => (
              <li key={value} dir="auto">
                {label}
              </li>
            ))}
          </ul>
        )}
      </>
    );
  }
  const result = answer && surveyResultText(answer);
  return (
    <>
      {answer && <span class="message-kind-label">{t("answer")}</span>}
      {result && <b class="survey-result">{result}</b>}
      {result
        ? answer.comment && <LinkedText text={answer.comment} />
        : text && <MessageText text={text} by={by} />}
    </>
  );
}

/** Undefined for other kinds of answers, and for erased ones. */
function surveyResultText({ kind, value = "" }: Answer): string | undefined {
  if (!/^\d{1,2}$/.test(value)) return undefined;
  const score = Number(value);
  if (kind === "QUESTION_KIND_STARS") return filledStars(score) + emptyStars(score);
  return kind === "QUESTION_KIND_SCORE" ? t("scoreOfTen", { score }) : undefined;
}

function messageWriterName({ by, ours }: MessageLine): string {
  if (by.kind === "PARTICIPANT_KIND_SYSTEM") return by.name || t("automaticMessage");
  return ours ? agentName(by) : by.name || t("visitor");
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
      <span class="send-error">{t("notSent")}</span>
      <Button class="link-button" onClick={() => store.retryMessage(outboxEntryId)}>
        {t("tryAgain")}
      </Button>
      <Button class="link-button" onClick={() => store.discardMessage(outboxEntryId)}>
        {t("remove")}
      </Button>
    </>
  );
}

const DELIVERY_STATUS_ICONS = {
  waiting: { Icon: ClockIcon, text: t("notSentYet") },
  sent: { Icon: CheckIcon, text: t("sent") },
  read: { Icon: DoubleCheckIcon, text: t("read") },
  failed: { Icon: AlertIcon, text: t("notSent") },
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
