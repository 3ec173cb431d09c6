// All that the reader may do with a conversation now. The header's buttons, its menu, the keys and
// Ctrl+K come from this one list.

import { findMissingFields } from "@frontdesk/client/staff";
import {
  AlarmClockIcon,
  BanIcon,
  BellIcon,
  BellOffIcon,
  CheckIcon,
  ChevronsUpIcon,
  ClipboardCheckIcon,
  DownloadIcon,
  FlaskConicalIcon,
  FolderInputIcon,
  ForwardIcon,
  LinkIcon,
  LogInIcon,
  LogOutIcon,
  MailIcon,
  MergeIcon,
  MessageSquareDotIcon,
  OctagonAlertIcon,
  PencilIcon,
  PhoneIcon,
  RotateCcwIcon,
  SendIcon,
  SplitIcon,
  Trash2Icon,
  Undo2Icon,
  UnlinkIcon,
  UserCheckIcon,
  UserMinusIcon,
  UserPenIcon,
  UserPlusIcon,
  UsersIcon,
} from "lucide-preact";
import { isMessenger } from "../../../channels/messengers/deliveries";
import { findOpenCall } from "../../../channels/voice-calls/open-call";
import type { UngroupedCommand } from "../../../navigation/commands";
import { navigate, routeHref } from "../../../navigation/router";
import {
  assignConversation,
  reopenConversation,
  setFollowing,
} from "../../../store/actions/conversation-updates";
import { sendDraft } from "../../../store/actions/drafting";
import type { ChatProps } from "../../../store/chat-props";
import { t } from "../texts";
import { markAsSpam, markAsUnread, resolveConversation } from "./conversation-changes";
import type { DialogName } from "./conversation-dialog";

const LOOKS = {
  resolve: { Icon: CheckIcon, keys: ["e", "alt+e"] },
  reopen: { Icon: RotateCcwIcon, keys: ["shift+e"] },
  snooze: { Icon: AlarmClockIcon, keys: ["s", "alt+s"] },
  assign: { Icon: UsersIcon, keys: ["a"] },
  pick: { Icon: UserCheckIcon, keys: ["m"] },
  transfer: { Icon: ForwardIcon, keys: ["t", "alt+t"] },
  invite: { Icon: UserPlusIcon, keys: ["alt+i"] },
  call: { Icon: PhoneIcon, keys: ["v"] },
  join: { Icon: LogInIcon },
  leave: { Icon: LogOutIcon },
  release: { Icon: Undo2Icon },
  move: { Icon: FolderInputIcon },
  subject: { Icon: PencilIcon },
  priority: { Icon: ChevronsUpIcon },
  unread: { Icon: MessageSquareDotIcon, keys: ["shift+u"] },
  follow: { Icon: BellIcon },
  unfollow: { Icon: BellOffIcon },
  forward: { Icon: SendIcon },
  merge: { Icon: MergeIcon },
  unmerge: { Icon: UnlinkIcon },
  split: { Icon: SplitIcon },
  changeCustomer: { Icon: UserPenIcon },
  review: { Icon: ClipboardCheckIcon },
  saveTest: { Icon: FlaskConicalIcon },
  copyLink: { Icon: LinkIcon },
  download: { Icon: DownloadIcon },
  email: { Icon: MailIcon },
  spam: { Icon: OctagonAlertIcon, keys: ["!"] },
  block: { Icon: BanIcon },
  remove: { Icon: Trash2Icon },
};

export type ActionName = keyof typeof LOOKS;

/** The menu has only the frequent actions, about ten at a time. Ctrl+K has them all. */
export const MENU_GROUPS: ActionName[][] = [
  ["pick", "transfer", "invite", "call"],
  ["unread", "follow", "unfollow", "forward", "merge", "unmerge"],
  ["spam", "block"],
];

interface ActionContext extends ChatProps {
  openDialog(name: DialogName): void;
  onDone(): void;
}

/** Follows `services/lib/conversation/src/chat/decisions/permissions.rs`. */
function findAllowedActions({ store, chat }: ChatProps): Partial<Record<ActionName, boolean>> {
  if (!chat.phase || chat.isErased) return {};
  if (chat.isInaccessible)
    return { pick: store.mayPick && chat.needsPickToReply && chat.events.length === 0 };
  const { canManage, isAssignee, isResolved, role } = chat;
  const isFollowing = chat.ticket.followerIds.has(store.me.id);
  const canLink = canManage && !chat.ticket.forwardedFromId;
  const isServed = chat.phase === "CONVERSATION_PHASE_ASSIGNED";
  return {
    resolve: canManage && !isResolved,
    reopen: canManage && (isResolved || chat.ticket.snooze !== undefined),
    snooze: canManage,
    assign: canManage,
    pick: store.mayPick && (chat.isLive ? !chat.isOwn && (canManage || !isServed) : !isAssignee),
    transfer: chat.isOwn,
    invite: canManage && isServed,
    call:
      (store.mayPick || isAssignee) && chat.canReply && !isResolved && !findOpenCall(chat.events),
    join: store.mayEdit && isServed && role === "observer",
    leave: role === "guest",
    release: isServed && store.isSupervisor,
    move: canManage,
    subject: canManage,
    priority: store.isSupervisor && !isResolved,
    follow: store.welcome?.sendsEmail && !isFollowing,
    unfollow: isFollowing,
    forward: canLink && store.welcome?.sendsEmail,
    merge: canLink,
    unmerge: canLink && chat.ticket.mergedIds.length > 0,
    split: canLink && !isMessenger(chat.channel),
    changeCustomer: canLink && store.welcome?.sendsEmail,
    review: store.isSupervisor && store.views.unreadReviews !== undefined,
    saveTest: store.isSupervisor,
    copyLink: navigator.clipboard !== undefined,
    download: true,
    email: (store.mayPick || canManage) && store.welcome?.sendsEmail,
    unread: canManage && chat.isInInbox,
    spam: canManage && !isResolved,
    block: isAssignee || store.isSupervisor,
    remove: store.isAdministrator,
  };
}

const conversationLink = (id: string) =>
  new URL(routeHref(["inbox", "all", id]), location.href).href;

async function runAction(context: ActionContext, name: ActionName): Promise<unknown> {
  const { store, chat, openDialog, onDone } = context;
  switch (name) {
    case "resolve":
      if (findMissingFields(store.welcome?.fields, chat.ticket.fields).length > 0)
        return openDialog(name);
      return (await resolveConversation(context)) && onDone();
    case "reopen":
      return reopenConversation(context);
    case "spam":
      return (await markAsSpam(context)) && onDone();
    case "unread":
      return markAsUnread(context);
    case "pick":
      return assignConversation(context, store.me.id);
    case "follow":
    case "unfollow":
      return setFollowing(context, name === "follow");
    case "join":
      return store.joinChat(chat.id);
    case "leave":
      return store.actions.trySend({ leave: { conversationId: chat.id } });
    case "review":
      return navigate(routeHref(["reviews", chat.id]));
    case "saveTest":
      return navigate(routeHref(["articles", "assistant"], { conversation: chat.id }));
    case "copyLink":
      return store.attempt(async () => {
        await navigator.clipboard.writeText(conversationLink(chat.id));
        store.showToast(t("linkCopied"));
      });
    default:
      return openDialog(name);
  }
}

/** A dialog asks for empty required fields after the reply is on its way. */
export async function sendAndResolve(context: ActionContext): Promise<void> {
  const { store, chat } = context;
  const resolve = findMissingFields(store.welcome?.fields, chat.ticket.fields).length === 0;
  const destination = await sendDraft(context, { resolve });
  // The agent may have gone on to another conversation while a file was uploading.
  const onDone = () => {
    if (store.chats.selected === chat) context.onDone();
  };
  if (destination === "scheduled" && resolve) onDone();
  else if (destination !== "nowhere") await runAction({ ...context, onDone }, "resolve");
}

export function listConversationActions(context: ActionContext): UngroupedCommand[] {
  const { store, chat } = context;
  const allowed = findAllowedActions(context);
  const isSpam = chat.outcome === "OUTCOME_SPAM";
  const actions = (Object.keys(LOOKS) as ActionName[])
    .filter((id) => allowed[id])
    .map((id) => ({
      id,
      title: id === "reopen" && isSpam ? t("notSpam") : t(`command.${id}`),
      ...LOOKS[id],
      run: () => runAction(context, id),
    }));
  const dismissals = chat.guests
    .filter(({ id }) => allowed.invite && id !== store.me.id)
    .map(({ id, name = "" }) => ({
      id: `dismiss-${id}`,
      title: t("removeGuest", { name }),
      Icon: UserMinusIcon,
      run: () => store.actions.trySend({ leave: { conversationId: chat.id, agentId: id } }),
    }));
  const listShares = () =>
    store.features.flatMap(
      (feature) => feature.shareCommand?.(chat, conversationLink(chat.id)) ?? [],
    );
  return [
    ...dismissals,
    ...actions.flatMap((one) => (one.id === "download" ? [...listShares(), one] : [one])),
  ];
}
