// The small line below a message: its writer, its time, and what has become of a reply.

import type { OutboxEntry } from "@frontdesk/client/staff";
import { CheckCheckIcon, CheckIcon, ClockIcon } from "lucide-preact";
import type { MessageLine } from "../../../../ui/thread/thread-lines";
import { findDelivery, isMessenger, needsResending } from "../../../channels/messengers/deliveries";
import { DeliveryLabel } from "../../../channels/messengers/delivery-label";
import { channelTitle } from "../../../channels/messengers/site-channels";
import { Button } from "../../../kit";
import { runCommand } from "../../../navigation/commands";
import { conversationHref } from "../../../navigation/router";
import { requestErrorText } from "../../../problems/request-error-texts";
import { editAgain, sendAgain } from "../../../store/actions/drafting";
import type { ChatProps } from "../../../store/chat-props";
import { agentName } from "../../../team/agents/agent-name";
import { OutgoingEmailLabel } from "../../tickets/email-labels";
import { type AnswerEmail, findBlindCopies, findEmailOfMessage } from "../../tickets/email-status";
import { blindCopiesText } from "../../tickets/event-details";
import { formatLineTime } from "../../tickets/ticket-texts";
import { t } from "../texts";

const DELIVERY_ICONS = { waiting: ClockIcon, sent: CheckIcon, read: CheckCheckIcon };

export interface MessageMetaProps extends ChatProps {
  line: MessageLine;
  /** `chat` is linked to the shown conversation. */
  isLinked: boolean;
  /** An email before the customer's question. */
  isOld: boolean;
  /** The card of an email names its writer, its recipients and its time itself. */
  hasHead?: boolean;
  answerEmails: readonly AnswerEmail[];
}

export const isAutomatic = ({ by }: MessageLine) => by.kind === "PARTICIPANT_KIND_SYSTEM";
export const staffName = (line: MessageLine) =>
  isAutomatic(line) ? line.by.name || t("automaticMessage") : agentName(line.by);

export function MessageMeta(props: MessageMetaProps) {
  const { store, chat, line, isLinked, answerEmails, hasHead } = props;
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
  const bcc = isReply && !hasHead && findBlindCopies(chat.events, event.seq);
  const email = event?.message && line.ours && findEmailOfMessage(answerEmails, event.seq);
  const isLate = email && (email.outcome === "delayed" || email.outcome === "failed");
  const isQuiet = hasHead ? props.isOld && !isLate : !line.lastInGroup;
  if (isQuiet && !(isLinked && !hasHead) && !bcc && !hasProblem) return null;
  const saysMore =
    status === "waiting" || (line.messageKind === "message" && !(email && status === "sent"));
  const StatusIcon = status && saysMore && !delivery && DELIVERY_ICONS[status];
  return (
    <p class="message-meta">
      {!hasHead && line.ours && line.by.id !== store.me.id && <span>{staffName(line)}</span>}
      {!hasHead && (
        <time dateTime={new Date(line.timeMs).toISOString()}>
          {formatLineTime(line.timeMs, store.serverTimeMs())}
        </time>
      )}
      {isLinked && (
        <a href={conversationHref(chat.id)}>
          {chat.ticket.isWithThirdParty && !line.ours
            ? t("replyToSide", { address: chat.ticket.emailAddress })
            : t("inLinked", { reference: chat.ticket.subject || chat.ticket.reference })}
        </a>
      )}
      {isMessenger(source) && <span>{channelTitle(source)}</span>}
      {delivery && <DeliveryLabel {...delivery} />}
      {email && <OutgoingEmailLabel {...email} copies={hasHead ? [] : email.copies} />}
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
      {!isHeldBack && entry.error && (
        <span class="send-explanation">{requestErrorText(entry.error)}</span>
      )}
      <span class="send-error" role="alert">
        {t(isHeldBack ? "wasHeldBack" : "notSent")}
      </span>
      <span class="cluster">
        <Button class="secondary small" onClick={() => sendAgain(props, entry)}>
          {t(isHeldBack ? "sendAnyway" : "tryAgain")}
        </Button>
        {reply && !props.chat.hasDraft && (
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
