// The lines above the composer. They say what an agent must know before writing: the state of the
// conversation, and who else is here.

import {
  AlarmClockIcon,
  BotIcon,
  CircleCheckIcon,
  EyeIcon,
  EyeOffIcon,
  HourglassIcon,
  InboxIcon,
  MailIcon,
  Trash2Icon,
  UsersIcon,
} from "lucide-preact";
import type { ComponentType } from "preact";
import { AgentAvatar } from "../agents/agent-avatar";
import { agentName } from "../agents/agent-name";
import { lazyComponent } from "../navigation/lazy";
import { conversationHref } from "../navigation/router";
import { PAGE_LANGUAGE } from "../page-language";
import type { ChatProps } from "../store/chat-props";
import { isStaffMember } from "../store/staff-chat";
import { snoozedText } from "../tickets/ticket-texts";
import { findOpenCall } from "../voice-calls/open-call";
import type { ActionName } from "./actions/conversation-actions";
import { ActionButton, type ActionProps } from "./conversation-header";
import { findChatOfOwner, findChatToAnswer, type ThreadProps } from "./linked-chats";
import { staffNoticeText } from "./staff-notices";
import { t } from "./texts";
import { useViewers } from "./viewers";

const NAME_LIST = new Intl.ListFormat(PAGE_LANGUAGE);
const MAX_FACES = 3;
const LinkStatus = lazyComponent(() => import("../links/link-status"));
const CallStatus = lazyComponent(async () => ({
  default: (await import("../voice-calls/call-dialog")).CallStatus,
}));

export function ConversationStatus({ actions, ...props }: ThreadProps & ActionProps) {
  const [Icon, text, ...actionNames] = describeState(props) ?? [];
  const chatOfOwner = findChatOfOwner(props);
  const chatToAnswer = chatOfOwner ?? findChatToAnswer(props);
  const latestKey =
    chatToAnswer?.visitor.id === props.chat.visitor.id ? "latestIsMerged" : "latestIsLinked";
  const call = !props.chat.isReadOnly && findOpenCall(props.chat.events);
  return (
    <div class="conversation-status" role="status">
      <Colleagues {...props} />
      {call && <CallStatus {...props} {...call} />}
      {Icon && (
        <p>
          <Icon />
          <span class="grow">{text}</span>
          {actionNames.map((name) => (
            <ActionButton key={name} actions={actions} name={name} class="ghost small" />
          ))}
        </p>
      )}
      {(props.chat.isInInbox || props.chat.ticket.forwardedFromId) && <LinkStatus {...props} />}
      {chatToAnswer && (
        <p data-warns>
          <MailIcon />
          <span class="grow">
            {t(chatOfOwner ? "ownerIsLinked" : latestKey, {
              reference: chatToAnswer.ticket.reference,
            })}
          </span>
          <a class="ghost small" href={conversationHref(chatToAnswer.id)}>
            {t("replyThere")}
          </a>
        </p>
      )}
    </div>
  );
}

/** Undefined for an open conversation of the reader. */
function describeState({
  store,
  chat,
}: ChatProps): [ComponentType, string, ...ActionName[]] | undefined {
  const { assignee, snooze } = chat.ticket;
  const name = agentName(assignee);
  const resolution = chat.isResolved && chat.events.findLast((event) => event.resolved);
  if (chat.isErased) return [Trash2Icon, t("wasRemoved")];
  if (chat.isInaccessible) return [EyeOffIcon, t("accessLost")];
  if (resolution) return [CircleCheckIcon, staffNoticeText(resolution)];
  if (snooze) return [AlarmClockIcon, snoozedText(snooze, store.serverTimeMs()), "reopen"];
  if (!chat.phase || chat.isResolved || chat.isOwn) return undefined;
  if (chat.role === "guest") return [UsersIcon, t("youAreGuest"), "leave"];
  if (chat.isTransferring) return [HourglassIcon, t("joinAfterTransfer")];
  if (chat.phase === "CONVERSATION_PHASE_ASSIGNED")
    return [EyeIcon, t("readingAlong", { name }), "join", "pick"];
  if (chat.isWithAssistant) return [BotIcon, t("withAssistant"), "pick"];
  if (chat.isLive) return [HourglassIcon, t("waitsInChat", { name: chat.visitorName }), "pick"];
  if (!assignee && !chat.canReply) return undefined;
  return assignee
    ? [UsersIcon, t("assignedTo", { name }), "pick"]
    : [InboxIcon, t("replyPicks"), "pick"];
}

function Colleagues({ store, chat }: ChatProps) {
  const present = [...useViewers(store, chat), ...chat.guests].filter(
    ({ id }) => id !== store.me.id,
  );
  const writer =
    chat.typingIndicator.visible && isStaffMember(chat.typingParticipant) && chat.typingParticipant;
  const people = writer ? [writer] : [...new Map(present.map((one) => [one.id, one])).values()];
  if (people.length === 0) return null;
  const name = NAME_LIST.format(people.map(agentName));
  return (
    <p data-warns={writer ? "" : undefined}>
      {people.slice(0, MAX_FACES).map((agent) => (
        <AgentAvatar key={agent.id} store={store} agent={agent} size="xs" />
      ))}
      <span>{t(writer ? "isReplying" : "alsoHere", { name })}</span>
    </p>
  );
}
