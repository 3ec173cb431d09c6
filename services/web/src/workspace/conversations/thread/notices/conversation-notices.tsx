// Shows the most urgent notice above the composer, and the others as chips in the header.

import { createPortal } from "preact";
import { useStore } from "../../../../ui/observable-store";
import { Button, Popover } from "../../../kit";
import { offeredLanguage } from "../../../knowledge/copilot/chat-facts";
import { customerCache } from "../../../store/chat/customer-name";
import { useQuery } from "../../../store/use-workspace";
import { useDestination } from "../../composer/reply-destination";
import type { ActionProps } from "../conversation-header";
import type { ThreadProps } from "../linked-chats";
import { listNotices, type Notice, type NoticeAction, type NoticeFacts } from "./notice-list";
import { t } from "./texts";
import { useViewers } from "./viewers";
import "./notices.css";

type NoticesProps = ThreadProps &
  ActionProps &
  Pick<NoticeFacts, "readers" | "openDialog"> & {
    /** The part of the header that takes the chips. */
    chipPlace: HTMLElement | null;
  };

export default function ConversationNotices(props: NoticesProps) {
  const notices = listNotices(useNoticeFacts(props));
  const [first, ...displaced] = notices.filter(({ isChip }) => !isChip);
  const chips = (
    <>
      <DisplacedNotices notices={displaced} />
      {notices.map((notice) => notice.isChip && <Chip key={notice.kind} notice={notice} />)}
    </>
  );
  return (
    <div class="conversation-status" role="status">
      {first && <NoticeLine key={first.kind} notice={first} />}
      {props.chipPlace && createPortal(chips, props.chipPlace)}
    </div>
  );
}

function useNoticeFacts(props: NoticesProps): NoticeFacts {
  const { store, chat, actions } = props;
  const destination = useDestination(props);
  useStore(customerCache);
  // Most resolved conversations are only read, so a warning waits for the first letter.
  const isReplying = chat.canReply && !chat.ticket.messenger && (!chat.isResolved || chat.hasDraft);
  const present = [...useViewers(store, chat), ...chat.guests].filter(
    ({ id }) => id !== store.me.id,
  );
  const copilot = useQuery("GetCopilot", offeredLanguage(chat) ? {} : undefined);
  return {
    ...props,
    destination: isReplying ? destination : undefined,
    colleagues: [...new Map(present.map((one) => [one.id, one])).values()],
    other: useOtherConversation(props),
    hasModel: copilot.data?.hasChatModel ?? false,
    command: (name) => actions.find(({ id }) => id === name),
  };
}

/** Asks for the customer's record, so a mere claim of the same address is never offered. */
function useOtherConversation({ chat, linkedChats }: ThreadProps) {
  const mayMerge = chat.isInInbox && chat.canManage && !chat.ticket.forwardedFromId;
  const request = {
    customerId: chat.visitor.id,
    state: "LISTED_STATE_OPEN",
    pageSize: 10,
  } as const;
  const { data } = useQuery("ListConversations", mayMerge && chat.visitor.id ? request : undefined);

  // The staff has split or unmerged a linked one on purpose.
  if (chat.events.some(({ linked }) => linked?.kind === "LINK_KIND_SPLIT_FROM")) return undefined;
  const shown = [chat.id, ...linkedChats.map(({ id }) => id)];
  return data?.conversations?.find(
    ({ conversationId, phase, links }) =>
      phase === "CONVERSATION_PHASE_INBOX" &&
      !shown.includes(conversationId) &&
      !links?.some(
        (link) => link.conversationId === chat.id || link.kind === "LINK_KIND_FORWARDED_FROM",
      ),
  );
}

function NoticeLine({ notice, close }: { notice: Notice; close?(): void }) {
  const { Icon, text, detail, actions = [] } = notice;
  return (
    <p class="conversation-notice" data-tone={notice.tone}>
      <Icon />
      <span class="notice-text" title={detail?.title ?? text}>
        {detail ? <a href={detail.href}>{detail.title}</a> : text}
      </span>
      {actions.map((one) => one && <NoticeButton key={one.title} action={one} close={close} />)}
    </p>
  );
}

function NoticeButton({ action, close }: { action: NoticeAction; close?(): void }) {
  const content = { class: "ghost small", children: <span class="truncated">{action.title}</span> };
  const run = () => {
    close?.();
    return action.run?.();
  };
  return action.href ? (
    <a href={action.href} {...content} />
  ) : (
    <Button onClick={run} {...content} />
  );
}

/** They share one chip, because their texts are sentences. */
function DisplacedNotices({ notices }: { notices: Notice[] }) {
  const [first] = notices;
  if (!first) return null;
  const label = t("chip.more", { count: notices.length });
  return (
    <span class="notice-chip" data-tone={first.tone}>
      <Popover
        class="ghost small"
        label={label}
        Icon={first.Icon}
        trigger={<span class="truncated">{label}</span>}
      >
        {(close) => notices.map((one) => <NoticeLine key={one.kind} notice={one} close={close} />)}
      </Popover>
    </span>
  );
}

function Chip({ notice }: { notice: Notice }) {
  const { Icon, text, run } = notice;
  const label = <span class="truncated">{text}</span>;
  return (
    <span class="notice-chip" data-tone={notice.tone}>
      {run ? (
        <Button class="ghost small" onClick={run}>
          <Icon /> {label}
        </Button>
      ) : (
        // A narrow header cuts the text, so a click shows it whole.
        <Popover class="ghost small" label={text} Icon={Icon} trigger={label}>
          {(close) => <NoticeLine notice={notice} close={close} />}
        </Popover>
      )}
    </span>
  );
}
