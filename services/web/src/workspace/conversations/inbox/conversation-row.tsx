// A conversation in a list: the name, the channel, one clock, and a whole line for the customer's
// last words. Badges get a line of their own, so that they never shorten those words.

import "./conversation-row.css";
import type { ConversationState } from "@frontdesk/client/staff";
import { FlagIcon, PencilIcon } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { useMemo } from "preact/hooks";
import { ChannelIcon, channelTitle, findChannel } from "../../channels/messengers/site-channels";
import { useRenameCheck } from "../../customers/records/use-customer";
import { Avatar, Badge, RatingBadge } from "../../kit";
import { useCustomerName } from "../../store/chat/customer-name";
import { ALERT_TITLES } from "../../store/incoming/alert-list";
import { useStaffStore } from "../../store/use-workspace";
import { AgentAvatar } from "../../team/agents/agent-avatar";
import { agentName } from "../../team/agents/agent-name";
import { outcomeName } from "../tickets/outcomes";
import { formatMoment, priorityText } from "../tickets/ticket-texts";
import { getListedState } from "./current-rows";
import type { ListQuery } from "./list-query";
import { chooseRowClock } from "./row-clock";
import { t } from "./texts";

interface ConversationRowProps {
  conversation: ConversationState;
  href: string;
  isCurrent?: boolean;
  /** The row leaves out the facts that all rows of this list share. */
  query?: ListQuery;
  /** Stands in place of the customer's last words. */
  children?: ComponentChildren;
}

/** The store changes with each key and each message, and most rows then stay as they are. */
export function ConversationRow(props: ConversationRowProps) {
  const { children, ...facts } = props;
  const store = useStaffStore();
  const chat = store.chats.get(props.conversation.conversationId);
  const now = store.serverTimeMs();
  const typist = chat?.typingIndicator.visible && chat.typingParticipant;
  const changing = [
    chooseRowClock(props.conversation, now),
    typist,
    findChannel(props.conversation.channel)?.title,
    !chat?.hasDraft,
    store.alerts.isUndelivered(props.conversation.conversationId),
    chat?.hasVisitorLeft(now),
  ];
  return useMemo(
    () => <RowContent {...props} />,
    [JSON.stringify([facts, changing]), children, store.team, store.welcome],
  );
}

function RowContent(props: ConversationRowProps) {
  const { conversation: row, href, isCurrent, query, children } = props;
  const store = useStaffStore();
  useRenameCheck(row.visitor);
  const knownName = useCustomerName(row.visitor, row.visitor?.name || row.emailAddress);
  // The mark must not stand beside another address than its own.
  const name = (/^\S+@\S+$/.test(knownName) && row.emailAddress) || knownName;
  const chat = store.chats.get(row.conversationId);
  const isTyping =
    chat?.typingIndicator.visible && chat.typingParticipant?.kind === "PARTICIPANT_KIND_VISITOR";
  const now = store.serverTimeMs();
  const clock = chooseRowClock(row, now);
  const isHere = /WAITING|OFFERED|ASSIGNED/.test(row.phase ?? "") && !chat?.hasVisitorLeft(now);
  const isUnread = row.unread && getListedState(row) === "LISTED_STATE_OPEN";
  const showsQueue = !row.assignee && !query?.queue && (store.team?.queues?.length ?? 0) > 1;
  return (
    <a class="conversation-row" href={href} aria-current={isCurrent} data-unread={isUnread}>
      <Avatar name={name} status={isHere ? "AGENT_STATUS_ONLINE" : undefined} />
      <span class="row-heading">
        <bdi class="row-name truncated">{name}</bdi>
        <Described as={channelTitle(row.channel)}>
          <ChannelIcon name={row.channel} />
        </Described>
        <span class="grow truncated">{showsQueue && store.queueTitle(row.queue)}</span>
        {row.assignee && !query?.assignee && (
          <Described as={t("assignedTo", { name: agentName(row.assignee) })}>
            <AgentAvatar store={store} agent={row.assignee} size="xs" />
          </Described>
        )}
        <span class="row-clock" data-tone={clock.tone} data-tooltip={clock.meaning}>
          {clock.Icon && (
            <Described as={clock.meaning}>
              <clock.Icon />
            </Described>
          )}
          {clock.text}
        </span>
      </span>
      {row.subject && <bdi class="row-subject truncated">{row.subject}</bdi>}
      <span class="row-words truncated" dir="auto">
        {children ??
          (isTyping ? (
            <em>{t("isTyping")}</em>
          ) : row.lastReply && !row.waitingSince ? (
            t("repliedWith", { text: row.lastReply })
          ) : (
            row.lastCustomerMessage || row.preview || <em>{t("noWords")}</em>
          ))}
      </span>
      <RowBadges {...props} />
      {isUnread && <span class="row-unread" role="img" aria-label={t("unread")} />}
    </a>
  );
}

function Described({ as, children }: { as: string; children: ComponentChildren }) {
  return (
    <span role="img" aria-label={as} data-tooltip={as}>
      {children}
    </span>
  );
}

function RowBadges({ conversation: row, isCurrent, query }: ConversationRowProps) {
  const store = useStaffStore();
  const chat = store.chats.get(row.conversationId);
  const { rating = 0, extraPriorityMinutes: minutes = 0 } = row;
  const isResolved = row.phase === "CONVERSATION_PHASE_RESOLVED";
  const alarm = !isResolved && row.flaggedByRule;
  const isUsualEnd = row.outcome === "OUTCOME_ANSWERED" || row.outcome === "OUTCOME_IMPORTED";
  const outcome = isResolved && !isUsualEnd && !query?.outcome && outcomeName(row.outcome);
  const hasLeft =
    /WAITING|OFFERED|ASSIGNED/.test(row.phase ?? "") && chat?.hasVisitorLeft(store.serverTimeMs());
  return (
    <span class="row-badges">
      {chat?.hasDraft && !isCurrent && (
        <Badge tone="info">
          <PencilIcon /> {t("draft")}
        </Badge>
      )}
      {row.replyNotSeen ? (
        <Badge tone={row.waitingSince ? "warning" : "neutral"}>
          {outcomeName("OUTCOME_UNREACHABLE")}
        </Badge>
      ) : (
        store.alerts.isUndelivered(row.conversationId) && (
          <Badge tone="bad">{ALERT_TITLES.undelivered}</Badge>
        )
      )}
      {row.hasHeldReply && <Badge tone="warning">{t("replyHeld")}</Badge>}
      {row.nextReplyAt && !isResolved && (
        <Badge tone="info">
          {t("replyScheduled", {
            time: formatMoment(Date.parse(row.nextReplyAt), store.serverTimeMs()),
          })}
        </Badge>
      )}
      {!!alarm && <Badge tone="bad">{alarm}</Badge>}
      {isResolved && !query?.state && !query?.outcome && (
        <Badge>{t("value.state.LISTED_STATE_RESOLVED")}</Badge>
      )}
      {!!outcome && <Badge>{outcome}</Badge>}
      {minutes !== 0 && !isResolved && (
        <Badge tone={minutes > 0 ? "warning" : "neutral"}>
          <FlagIcon /> {priorityText(store.welcome, minutes)}
        </Badge>
      )}
      {row.withAssistant && <Badge tone="info">{t("withAssistant")}</Badge>}
      {rating > 0 && <RatingBadge score={rating} />}
      {chat?.role === "guest" && <Badge>{t("guest")}</Badge>}
      {hasLeft && <Badge>{t("hasLeft")}</Badge>}
      {row.tags?.map((tag) => (
        <Badge key={tag}>{tag}</Badge>
      ))}
    </span>
  );
}
