// One message, note or whisper. People's words stand out, and automatic messages are quiet.

import type { Answer, OutboxEntry } from "@frontdesk/client/staff";
import { CheckCheckIcon, CheckIcon, ClockIcon, LockIcon, ZapIcon } from "lucide-preact";
import { type ComponentChildren, createContext } from "preact";
import { emptyStars, filledStars, formatTimeOfDay } from "../../ui/format";
import { LinkedText } from "../../ui/linked-text";
import { MessageText } from "../../ui/markdown-text";
import type { MessageLine } from "../../ui/thread-lines";
import { AgentAvatar } from "../agents/agent-avatar";
import { agentName } from "../agents/agent-name";
import { findDelivery, isMessenger, needsResending } from "../channels/deliveries";
import { DeliveryLabel } from "../channels/delivery-label";
import { channelTitle } from "../channels/site-channels";
import { MakeArticleLink } from "../copilot/make-article";
import { Avatar, Button } from "../kit";
import { runCommand } from "../navigation/commands";
import { lazyComponent } from "../navigation/lazy";
import { conversationHref } from "../navigation/router";
import { PAGE_LANGUAGE } from "../page-language";
import type { ChatProps } from "../store/chat-props";
import { editAgain, sendAgain } from "../store/drafting";
import { IncomingEmailHeading, OriginWarnings, OutgoingEmailLabel } from "../tickets/email-labels";
import { type AnswerEmail, findBlindCopies, findEmailOfMessage } from "../tickets/email-status";
import { blindCopiesText } from "../tickets/event-details";
import { findEditedText } from "./actions/note-edits";
import { RemoveMessageButton } from "./remove-message";
import { StaffAttachment } from "./staff-attachment";
import { t } from "./texts";

const TranslatedMessage = lazyComponent(async () => ({
  default: (await import("../copilot/translation")).TranslatedMessage,
}));
const EmailDetails = lazyComponent(() => import("../email/email-details"));
const EditNoteButton = lazyComponent(() => import("./actions/edit-note"));
const MessageReference = lazyComponent(() => import("../channels/message-reference"));
const DELIVERY_ICONS = { waiting: ClockIcon, sent: CheckIcon, read: CheckCheckIcon };

/** Lets a page show something of its own below each message. */
export const MessageFooter = createContext<(line: MessageLine) => ComponentChildren>(() => null);

interface ThreadMessageProps extends ChatProps {
  line: MessageLine;
  /** `chat` is linked to the shown conversation. */
  isLinked: boolean;
  isTranslated: boolean | undefined;
  answerEmails: readonly AnswerEmail[];
}

export function ThreadMessage(props: ThreadMessageProps) {
  const editedText = findEditedText(props.chat.events, props.line.event);
  const line = { ...props.line, text: editedText ?? props.line.text };
  const isOwnNote = !!line.event?.note && !line.erased && line.by.id === props.store.me.id;
  const isSide = props.isLinked && props.chat.ticket.isWithThirdParty;
  const origin = line.event?.message?.origin;
  const content = line.erased ? <em>{t("erased")}</em> : <MessageContent line={line} />;
  const text =
    props.isTranslated && line.text ? (
      <TranslatedMessage {...props}>{content}</TranslatedMessage>
    ) : (
      content
    );
  // A file without a type has no preview.
  const files = (shownIds: string[]) =>
    line.attachments.map((file) => (
      <StaffAttachment
        key={file.id}
        {...props}
        attachment={shownIds.includes(file.id) ? { ...file, mediaType: "" } : file}
      />
    ));
  return (
    <div
      class="message-line"
      data-ours={line.ours}
      data-quiet={isAutomatic(line) || line.erased}
      data-message-kind={line.messageKind}
      data-side={isSide}
      data-first-in-group={line.firstInGroup}
      data-last-in-group={line.lastInGroup}
    >
      <div class="message-row">
        <span class="message-face">{line.lastInGroup && <WriterFace {...props} />}</span>
        <div class="message-bubble" data-delivery-status={line.deliveryStatus}>
          {line.messageKind !== "message" && line.firstInGroup && (
            <span class="message-kind-label">
              <LockIcon /> {t(`label.${line.messageKind}`)}
            </span>
          )}
          {isSide && (
            <span class="message-kind-label">
              <LockIcon /> {t("sideWith", { address: props.chat.ticket.emailAddress })}
            </span>
          )}
          <span class="visually-hidden">{line.ours ? staffName(line) : writerName(props)}: </span>
          {origin?.channel === "email" && (
            <IncomingEmailHeading origin={origin} shownSubject={props.chat.ticket.subject} />
          )}
          {origin && (origin.quotedSeq !== undefined || origin.referral) && (
            <MessageReference chat={props.chat} origin={origin} />
          )}
          {origin?.channel === "email" ? (
            <EmailDetails
              origin={origin}
              attachments={line.attachments}
              files={files}
              isTranslated={props.isTranslated}
            >
              {text}
            </EmailDetails>
          ) : (
            <>
              {text}
              {files([])}
            </>
          )}
          {!!editedText && <p class="caption">{t("noteEdited")}</p>}
          {origin?.sender && <OriginWarnings origin={origin} />}
        </div>
        {isOwnNote && <EditNoteButton line={line} chat={props.chat} />}
        <MakeArticleLink {...props} />
        {line.event && !line.erased && <RemoveMessageButton event={line.event} />}
      </div>
      <MessageMeta {...props} />
      <MessageFooter.Consumer>{(renderFooter) => renderFooter(line)}</MessageFooter.Consumer>
    </div>
  );
}

const writerName = ({ chat, line }: ThreadMessageProps) =>
  line.event?.message?.origin?.email?.colleague ?? chat.visitorName;
const isAutomatic = ({ by }: MessageLine) => by.kind === "PARTICIPANT_KIND_SYSTEM";
const staffName = (line: MessageLine) =>
  isAutomatic(line) ? line.by.name || t("automaticMessage") : agentName(line.by);

function WriterFace(props: ThreadMessageProps) {
  const { store, line } = props;
  if (isAutomatic(line)) return <ZapIcon />;
  return line.ours ? (
    <AgentAvatar store={store} agent={line.by} size="sm" />
  ) : (
    <Avatar name={writerName(props)} size="sm" />
  );
}

function MessageMeta({ store, chat, line, isLinked, answerEmails }: ThreadMessageProps) {
  const { event, deliveryStatus: status } = line;
  if (status === "failed") {
    const entry = store.client.outbox
      .getConversationEntries(chat.id)
      .find(({ id }) => id === line.outboxEntryId);
    return entry && <RejectedMessage store={store} chat={chat} entry={entry} />;
  }
  const source = event?.message?.origin?.channel;
  const delivery = event && findDelivery(chat.events, event);
  const isReply = event?.message && line.ours && !line.erased && !isAutomatic(line);
  const lostSeq = isReply && needsResending(chat.events, event.seq) ? event.seq : undefined;
  const hasProblem = status === "waiting" || delivery?.problem || lostSeq;
  const bcc = isReply && findBlindCopies(chat.events, event.seq);
  if (!line.lastInGroup && !isLinked && !bcc && !hasProblem) return null;
  const email = event?.message && line.ours && findEmailOfMessage(answerEmails, event.seq);
  const saysMore =
    status === "waiting" || (line.messageKind === "message" && !(email && status === "sent"));
  const StatusIcon = status && saysMore && !delivery && DELIVERY_ICONS[status];
  return (
    <p class="message-meta">
      {line.ours && line.by.id !== store.me.id && <span>{staffName(line)}</span>}
      <time dateTime={new Date(line.timeMs).toISOString()}>
        {formatTimeOfDay(line.timeMs, PAGE_LANGUAGE)}
      </time>
      {isLinked && (
        <a href={conversationHref(chat.id)}>
          {chat.ticket.isWithThirdParty && !line.ours
            ? t("replyToSide", { address: chat.ticket.emailAddress })
            : t("inLinked", { reference: chat.ticket.subject || chat.ticket.reference })}
        </a>
      )}
      {isMessenger(source) && <span>{channelTitle(source)}</span>}
      {delivery && <DeliveryLabel {...delivery} />}
      {email && <OutgoingEmailLabel {...email} />}
      {bcc && <span>{blindCopiesText(bcc)}</span>}
      {lostSeq && chat.canReply && <ResendButton store={store} chat={chat} seq={lostSeq} />}
      {StatusIcon && (
        <span
          class="delivery-status"
          data-delivery-status={status}
          data-tooltip={t(`delivery.${status}`)}
        >
          <StatusIcon />
          <span class="visually-hidden">{t(`delivery.${status}`)}</span>
        </span>
      )}
    </p>
  );
}

function ResendButton({ store, chat, seq }: ChatProps & { seq: number }) {
  const resend = async () => {
    // The pressed button disappears.
    runCommand("reply");
    await store.attempt(() => store.call("ResendMessage", { conversationId: chat.id, seq }));
  };
  return (
    <Button class="secondary small" onClick={resend}>
      {t("sendAgain")}
    </Button>
  );
}

function RejectedMessage({ entry, ...props }: ChatProps & { entry: OutboxEntry }) {
  const isHeldBack = entry.error?.reason === "unseen_messages";
  const reply = "send" in entry.request ? entry.request.send : undefined;
  const edit = () => {
    editAgain(props, entry, reply?.text ?? "");
    runCommand("reply");
  };
  return (
    <p class="message-meta">
      <span class="send-error" role="alert">
        {t(isHeldBack ? "wasHeldBack" : "notSent")}
      </span>
      <span class="cluster">
        <Button class="secondary small" onClick={() => sendAgain(props, entry)}>
          {t(isHeldBack ? "sendAnyway" : "tryAgain")}
        </Button>
        {reply && !reply.attachmentIds && props.chat.draft === "" && (
          <Button class="secondary small" onClick={edit}>
            {t("edit")}
          </Button>
        )}
        <Button
          class="secondary small"
          onClick={() => props.store.client.outbox.removeEntry(entry.id)}
        >
          {t("discard")}
        </Button>
      </span>
    </p>
  );
}

function MessageContent({ line: { text, by, ask, answer } }: { line: MessageLine }) {
  if (ask?.prompt) {
    return (
      <>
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
