// The one list of all that the screen tells an agent besides the messages, the most urgent first.
//
// The thread must keep its room, so only the first notice that applies gets the line above the
// composer. The others become chips in the header. A notice is data and never a component, because
// a component could take any height. Its text has its name in `texts/`, where the browser test of
// the screen's figures finds it.

import type { ConversationState, Participant } from "@frontdesk/client/staff";
import {
  AlarmClockIcon,
  BotIcon,
  CircleCheckIcon,
  CircleHelpIcon,
  EyeIcon,
  EyeOffIcon,
  FlagIcon,
  ForwardIcon,
  HourglassIcon,
  LanguagesIcon,
  MailIcon,
  MergeIcon,
  MessageCircleIcon,
  PauseIcon,
  PencilLineIcon,
  PhoneIcon,
  ReplyAllIcon,
  SendIcon,
  ShieldQuestionMarkIcon,
  SparklesIcon,
  Trash2Icon,
  TriangleAlertIcon,
  UserCheckIcon,
  UsersIcon,
} from "lucide-preact";
import type { ComponentType } from "preact";
import { findCopies, findSuggestions } from "../../../channels/email/reply-copies";
import { isMessenger } from "../../../channels/messengers/deliveries";
import { channelTitle } from "../../../channels/messengers/site-channels";
import { openCallTab } from "../../../channels/voice-calls/call-dialog";
import { findOpenCall } from "../../../channels/voice-calls/open-call";
import type { ReadersProps } from "../../../customers/addresses/reply-readers";
import {
  listDraftedArticles,
  offeredLanguage,
  translatedLanguage,
} from "../../../knowledge/copilot/chat-facts";
import { chooseLanguage } from "../../../knowledge/copilot/use-copilot";
import { languageName, PAGE_LANGUAGE } from "../../../language/page-language";
import { runCommand } from "../../../navigation/commands";
import { conversationHref } from "../../../navigation/router";
import { chooseCopies } from "../../../store/actions/drafting";
import { listUnsentReplies } from "../../../store/actions/scheduled-replies";
import { isStaffMember, type StaffChat } from "../../../store/chat/staff-chat";
import { agentName } from "../../../team/agents/agent-name";
import type { Destination } from "../../composer/reply-destination";
import { mergeConversation } from "../../merge-split/merge-dialogs";
import { snoozedText } from "../../tickets/ticket-texts";
import type { ActionName } from "../actions/conversation-actions";
import type { DialogName } from "../actions/conversation-dialog";
import { findChatOfOwner, findChatToAnswer, type ThreadProps } from "../linked-chats";
import { staffNoticeText } from "../messages/staff-notices";
import { findContactAction } from "./contact-action";
import { t } from "./texts";
import type english from "./texts/en.json";
import { offerOtherWays, offerUnusedAddress } from "./ways-to-customer";

export interface NoticeAction {
  title: string;
  run?(): unknown;
  href?: string;
}

export interface NoticeFacts extends ThreadProps, ReadersProps {
  /** Undefined unless the reader is about to reply in the widget or by email. */
  destination: Destination | undefined;
  /** The colleagues who have the conversation on their screen. */
  colleagues: Participant[];
  /** Another open conversation of the same customer. */
  other: ConversationState | undefined;
  hasModel: boolean;
  /** Undefined if the reader may not do it. */
  command(name: ActionName): NoticeAction | undefined;
  openDialog(name: DialogName): void;
}

interface Finding {
  /** Fills the placeholders of the text. */
  values?: Record<string, string>;
  /** At most two. */
  actions?: (NoticeAction | false | undefined)[];
  /** A click on a chip runs this. Otherwise it opens `detail` and the actions. */
  run?(): unknown;
  detail?: NoticeAction;
}

interface NoticeRule {
  Icon: ComponentType;
  tone?: "warning" | "bad";
  /** It never takes the line above the composer. Its text has two or three words. */
  isChip?: true;
  find(facts: NoticeFacts): Finding | false | "" | undefined;
}

type NoticeKind = Exclude<keyof typeof english, `${string}.${string}`>;

export interface Notice extends Omit<NoticeRule, "find">, Finding {
  kind: NoticeKind;
  text: string;
}

const NAME_LIST = new Intl.ListFormat(PAGE_LANGUAGE);

const NOTICES: Record<NoticeKind, NoticeRule> = {
  removed: { Icon: Trash2Icon, find: ({ chat }) => chat.isErased && {} },
  accessLost: { Icon: EyeOffIcon, find: ({ chat }) => chat.isInaccessible && {} },

  // A reply would reach the wrong person, or nobody.
  colleagueWrites: {
    Icon: PencilLineIcon,
    tone: "warning",
    find({ chat }) {
      const written = [chat, ...chat.mergedChats].find(
        (one) => one.typingIndicator.visible && isStaffMember(one.typingParticipant),
      );
      return written && { values: { name: agentName(written.typingParticipant) } };
    },
  },
  sideConversation: {
    Icon: SendIcon,
    tone: "warning",
    find: ({ chat: { ticket } }) =>
      ticket.forwardedFromId && {
        values: { address: ticket.emailAddress },
        actions: [
          { title: t("action.backToCustomer"), href: conversationHref(ticket.forwardedFromId) },
        ],
      },
  },
  ownerIsLinked: {
    Icon: MailIcon,
    tone: "warning",
    find: (facts) => offerReplyIn(findChatOfOwner(facts)),
  },
  latestIsLinked: {
    Icon: MailIcon,
    tone: "warning",
    find: (facts) => !isLatestOfSameCustomer(facts) && offerReplyIn(findLatestChat(facts)),
  },
  latestIsMerged: {
    Icon: MailIcon,
    tone: "warning",
    find: (facts) => isLatestOfSameCustomer(facts) && offerReplyIn(findLatestChat(facts)),
  },
  // The thread says so too, but an agent who is writing may not look there.
  resolved: {
    Icon: CircleCheckIcon,
    find({ chat }) {
      const resolution =
        chat.isResolved && chat.hasDraft && chat.events.findLast((event) => event.resolved);
      return resolution && { values: { text: staffNoticeText(resolution) } };
    },
  },
  unusedAddress: { Icon: MailIcon, tone: "warning", find: offerUnusedAddress },
  importedMessenger: {
    Icon: TriangleAlertIcon,
    tone: "warning",
    find: (facts) =>
      facts.destination === "noWay" &&
      isFromMessenger(facts.chat) &&
      offerOtherWays(facts, { channel: channelTitle(facts.chat.channel) }),
  },
  noAddress: {
    Icon: TriangleAlertIcon,
    tone: "warning",
    find: (facts) =>
      facts.destination === "noWay" && !isFromMessenger(facts.chat) && offerOtherWays(facts),
  },
  notSeen: {
    Icon: EyeOffIcon,
    find: (facts) =>
      facts.destination === "absent" && facts.chat.ticket.isReplyUnseen && offerOtherWays(facts),
  },
  noWay: {
    Icon: TriangleAlertIcon,
    tone: "warning",
    find: ({ chat, destination }) =>
      destination === "noEmail" && { actions: [findContactAction(chat)] },
  },
  failingEmail: {
    Icon: TriangleAlertIcon,
    tone: "warning",
    find: ({ destination }) => destination === "failingEmail" && {},
  },
  claimedAddress: {
    Icon: CircleHelpIcon,
    tone: "warning",
    find: ({ destination, readers }) =>
      (destination === "email" || destination === "chatOrEmail") &&
      readers.data?.addresses?.some((one) => one.channel === "email" && !one.verification) &&
      {},
  },
  forwarded: { Icon: ForwardIcon, tone: "warning", find: offerOriginalSender },
  othersLeftOut: { Icon: ReplyAllIcon, tone: "warning", find: offerReplyToAll },

  // The conversation is not in its usual state.
  inCall: { Icon: PhoneIcon, find: (facts) => describeCall(facts, true) },
  callOffered: { Icon: PhoneIcon, find: (facts) => describeCall(facts, false) },
  snoozed: {
    Icon: AlarmClockIcon,
    find: ({ store, chat: { ticket }, command }) =>
      ticket.snooze && {
        values: { text: snoozedText(ticket.snooze, store.serverTimeMs()) },
        actions: [command("reopen")],
      },
  },
  guest: {
    Icon: UsersIcon,
    find: ({ chat, command }) => findPart(chat) === "guest" && { actions: [command("leave")] },
  },
  transferred: { Icon: HourglassIcon, find: ({ chat }) => findPart(chat) === "transferred" && {} },
  readingAlong: {
    Icon: EyeIcon,
    find: ({ chat, command }) =>
      findPart(chat) === "readingAlong" && { actions: [command("join"), command("pick")] },
  },
  withAssistant: {
    Icon: BotIcon,
    find: ({ chat, command }) => findPart(chat) === "assistant" && { actions: [command("pick")] },
  },
  waitsInChat: {
    Icon: HourglassIcon,
    find: (facts) => describeWait(facts, false),
  },
  leftTheQueue: { Icon: EyeOffIcon, find: (facts) => describeWait(facts, true) },
  absent: {
    Icon: MessageCircleIcon,
    find: (facts) =>
      facts.destination === "absent" && !facts.chat.ticket.isReplyUnseen && offerOtherWays(facts),
  },

  // An agent can answer without these.
  flagged: {
    Icon: FlagIcon,
    tone: "bad",
    isChip: true,
    find: ({ chat }) =>
      chat.isOpen && chat.flaggedByRule && { values: { rule: chat.flaggedByRule } },
  },
  heldReply: {
    Icon: PauseIcon,
    tone: "warning",
    isChip: true,
    find: (facts) =>
      listUnsentReplies(facts).some(({ state }) => state === "held") && { run: showThreadEnd },
  },
  approval: {
    Icon: ShieldQuestionMarkIcon,
    tone: "warning",
    isChip: true,
    find: ({ chat }) => chat.actionToApprove && { run: showThreadEnd },
  },
  suggestedReply: {
    Icon: SparklesIcon,
    isChip: true,
    find: ({ chat }) =>
      chat.canReply && listDraftedArticles(chat).length > 0 && { run: () => runCommand("suggest") },
  },
  unassigned: {
    Icon: UserCheckIcon,
    isChip: true,
    find: ({ chat, command }) =>
      findPart(chat) === "inbox" && !chat.ticket.assignee && command("pick"),
  },
  alsoHere: {
    Icon: EyeIcon,
    isChip: true,
    find: ({ colleagues }) =>
      colleagues.length > 0 && { values: { name: NAME_LIST.format(colleagues.map(agentName)) } },
  },
  otherConversation: { Icon: MergeIcon, isChip: true, find: offerMerge },
  translating: {
    Icon: LanguagesIcon,
    isChip: true,
    find: ({ chat }) =>
      translatedLanguage(chat) && {
        values: { language: languageName(translatedLanguage(chat)) },
        run: () => runCommand("translate"),
      },
  },
  translatable: { Icon: LanguagesIcon, isChip: true, find: offerTranslation },
};

/** The most urgent one comes first. */
export function listNotices(facts: NoticeFacts): Notice[] {
  return (Object.keys(NOTICES) as NoticeKind[]).flatMap((kind) => {
    const { find, ...look } = NOTICES[kind];
    const finding = find(facts);
    return finding ? { ...finding, ...look, kind, text: t(kind, finding.values) } : [];
  });
}

/** Says who has an open conversation that is not the reader's own. */
function findPart(chat: StaffChat) {
  if (chat.isReadOnly || chat.isResolved || chat.ticket.snooze || chat.isOwn) return undefined;
  if (chat.role === "guest") return "guest";
  if (chat.isTransferring) return "transferred";
  if (chat.phase === "CONVERSATION_PHASE_ASSIGNED") return "readingAlong";
  if (chat.isWithAssistant) return "assistant";
  return chat.isLive ? "waiting" : "inbox";
}

function describeWait(
  { store, chat, command }: NoticeFacts,
  hasLeft: boolean,
): Finding | undefined {
  const applies =
    findPart(chat) === "waiting" && chat.hasVisitorLeft(store.serverTimeMs()) === hasLeft;
  return applies ? { values: { name: chat.visitorName }, actions: [command("pick")] } : undefined;
}

const isFromMessenger = ({ channel, events }: StaffChat) =>
  channel !== "web" && isMessenger(channel) && events.some(({ imported }) => imported);

const findLatestChat = (facts: NoticeFacts) =>
  findChatOfOwner(facts) ? undefined : findChatToAnswer(facts);
const isLatestOfSameCustomer = (facts: NoticeFacts) =>
  findLatestChat(facts)?.visitor.id === facts.chat.visitor.id;

function offerReplyIn(other: StaffChat | undefined): Finding | undefined {
  return (
    other && { actions: [{ title: t("action.replyThere"), href: conversationHref(other.id) }] }
  );
}

function offerOriginalSender(facts: NoticeFacts): Finding | false | undefined {
  const sender = facts.destination === "email" && findSuggestions(facts).originalSender;
  const run = () => facts.openDialog("originalSender");
  return (
    sender && {
      values: { address: sender.email },
      actions: [{ title: t("action.makeCustomer"), run }],
    }
  );
}

function offerReplyToAll(facts: NoticeFacts): Finding | false {
  const isKnown = facts.destination === "email" && !facts.readers.isLoading;
  const missing = isKnown ? findSuggestions(facts).missing : [];
  const run = () => {
    // The pressed button disappears.
    runCommand("reply");
    return chooseCopies(facts, [...findCopies(facts), ...missing]);
  };
  return (
    missing.length > 0 && {
      values: { addresses: missing.join(", ") },
      actions: [{ title: t("action.replyToAll"), run }],
    }
  );
}

function describeCall(facts: NoticeFacts, hasStarted: boolean): Finding | undefined {
  const call = facts.chat.isReadOnly ? undefined : findOpenCall(facts.chat.events);
  if (!call || Boolean(call.hasStarted) !== hasStarted) return undefined;
  const mayOpen = call.agent?.id === facts.store.me.id && !hasStarted;
  return {
    values: { name: agentName(call.agent) },
    actions: [mayOpen && { title: t("action.openCall"), run: () => openCallTab(facts) }],
  };
}

function offerMerge(facts: NoticeFacts): Finding | undefined {
  if (!facts.other) return undefined;
  const { conversationId, subject, preview, reference = "" } = facts.other;
  const title = [subject, preview].filter(Boolean).join(" – ") || reference;
  return {
    detail: { title, href: conversationHref(conversationId) },
    actions: [{ title: t("action.merge"), run: () => mergeConversation(facts, conversationId) }],
  };
}

function offerTranslation(facts: NoticeFacts): Finding | undefined {
  const { chat, hasModel } = facts;
  const language = offeredLanguage(chat);
  const isDecided = chat.chosenLanguage !== undefined || translatedLanguage(chat) !== "";
  if (!hasModel || !language || isDecided) return undefined;
  return {
    values: { language: languageName(language) },
    run: () => chooseLanguage(facts, language),
  };
}

function showThreadEnd(): void {
  document.querySelector(".thread-end")?.scrollIntoView({ block: "end" });
}
