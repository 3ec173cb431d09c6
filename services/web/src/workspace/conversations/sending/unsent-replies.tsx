// Shows the replies that have not left yet, at the end of the thread.

import { ClockIcon, PauseIcon, SendIcon, Trash2Icon, Undo2Icon } from "lucide-preact";
import { useCurrentTime } from "../../../ui/observable-store";
import { MessageText } from "../../../ui/text/markdown-text";
import { Button } from "../../kit";
import { runCommand, useCommands } from "../../navigation/commands";
import { prepareReply } from "../../store/actions/drafting";
import {
  listUnsentReplies,
  takeReplyBack,
  type UnsentReply,
} from "../../store/actions/scheduled-replies";
import type { ChatProps } from "../../store/chat-props";
import { formatMoment } from "../tickets/ticket-texts";
import { t } from "./texts";
import "./sending.css";

type ReplyProps = ChatProps & { reply: UnsentReply };

export default function UnsentReplies(props: ChatProps) {
  useCurrentTime(1_000);
  return (
    <div class="unsent-replies">
      {listUnsentReplies(props).map((reply) => (
        <UnsentReplyCard key={reply.event.seq} {...props} reply={reply} />
      ))}
    </div>
  );
}

function listReplyActions(props: ReplyProps) {
  const { store, chat } = props;
  const { event, content, state } = props.reply;
  const { seq } = event;
  const send = async () => {
    // The pressed button disappears.
    runCommand("reply");
    if ((await prepareReply(props)) === false) return;
    await store.attempt(() => store.call("SendScheduledReply", { conversationId: chat.id, seq }));
  };
  const actions = [
    {
      id: `edit-reply-${seq}`,
      title: t(state === "undoable" ? "undo" : "edit"),
      Icon: Undo2Icon,
      keys: state === "undoable" && event.by?.id === store.me.id ? ["z", "alt+z"] : [],
      run: () => takeReplyBack(props, seq, content),
    },
    {
      id: `send-reply-${seq}`,
      title: t(state === "held" ? "sendAnyway" : "sendNow"),
      Icon: SendIcon,
      run: send,
    },
  ];
  const discard = {
    id: `discard-reply-${seq}`,
    title: t("discard"),
    Icon: Trash2Icon,
    run: () => takeReplyBack(props, seq),
  };
  return state === "undoable" ? actions : [...actions, discard];
}

function UnsentReplyCard(props: ReplyProps) {
  const { store, chat } = props;
  const { event, content, state, sendAtMs } = props.reply;
  const actions = chat.canManage ? listReplyActions(props) : [];
  useCommands(t("scheduledReply"), actions);

  const now = store.serverTimeMs();
  const seconds = Math.max(1, Math.round((sendAtMs - now) / 1_000));
  const { to, copies } = content.delivery?.recipients ?? {};
  const facts = [
    event.by?.id !== store.me.id && event.by?.name,
    to !== chat.ticket.emailAddress.toLowerCase() && to,
    copies && t("cc", { addresses: copies.join(", ") }),
    content.blindCopies && t("bcc", { addresses: content.blindCopies.join(", ") }),
    ...(content.attachments ?? []).map(({ name }) => name),
    content.resolves && state !== "held" && t("thenResolves"),
  ];
  return (
    <section class="unsent-reply" data-state={state} aria-label={t("scheduledReply")}>
      <div class="cluster">
        <b class="grow" role={state === "held" ? "alert" : undefined}>
          {state === "held" ? <PauseIcon /> : <ClockIcon />}
          {t(`state.${state}`, { seconds, time: formatMoment(sendAtMs, now) })}
        </b>
        {actions.map(({ id, title, run }) => (
          <Button key={id} class="secondary small" onClick={run}>
            {title}
          </Button>
        ))}
      </div>
      {content.text && <MessageText text={content.text} by={event.by ?? {}} />}
      <p class="caption">{facts.filter(Boolean).join(" · ")}</p>
    </section>
  );
}
