// The bar above a conversation: the customer, the assignee, and the actions with one main button.

import {
  AlarmClockIcon,
  ArrowLeftIcon,
  BellRingIcon,
  PencilIcon,
  UserRoundIcon,
} from "lucide-preact";
import type { ReadersProps } from "../addresses/reply-readers";
import { VerificationMark } from "../addresses/verification-mark";
import { AgentAvatar } from "../agents/agent-avatar";
import { agentName } from "../agents/agent-name";
import { addressTitle } from "../channels/site-channels";
import { Badge, Button, IconButton, Menu, type MenuEntry } from "../kit";
import { keysLabel, type UngroupedCommand } from "../navigation/commands";
import type { ChatProps } from "../store/chat-props";
import type { ActionName } from "./actions/conversation-actions";
import type { ConversationPaneProps } from "./conversation-pane";
import { t } from "./texts";

export interface ActionProps {
  actions: readonly UngroupedCommand[];
}

const findAction = (actions: readonly UngroupedCommand[], name: ActionName) =>
  actions.find(({ id }) => id === name);
const describeKeys = (action?: UngroupedCommand) => action?.keys?.[0] && keysLabel(action.keys[0]);

export function ConversationHeader(
  props: ChatProps &
    ActionProps &
    ReadersProps &
    Pick<ConversationPaneProps, "onBack" | "headerEnd">,
) {
  const { store, chat, actions, onBack } = props;
  const unfollow = findAction(actions, "unfollow");
  const snooze = findAction(actions, "snooze");
  const address = props.readers.data?.addresses?.[0];
  const isReadable = chat.allowedModes.length > 0;
  return (
    <header class="pane-header conversation-header">
      {onBack && (
        <IconButton
          class="icon-button back-button"
          Icon={ArrowLeftIcon}
          label={t("backToList")}
          onClick={onBack}
        />
      )}
      <div class="conversation-title grow">
        <h2 class="truncated">{chat.phase ? chat.visitorName : t("conversation")}</h2>
        <p class="caption truncated">
          {address && <VerificationMark verification={address.verification} />}{" "}
          {[address && addressTitle(address), store.queueTitle(chat.queue)]
            .filter(Boolean)
            .join(" · ")}
        </p>
      </div>
      {chat.isOpen && chat.flaggedByRule && <Badge tone="bad">{chat.flaggedByRule}</Badge>}
      {unfollow && <IconButton Icon={BellRingIcon} label={unfollow.title} onClick={unfollow.run} />}
      {isReadable && <AssigneeButton {...props} />}
      {snooze && (
        <IconButton
          class="icon-button snooze-button"
          Icon={AlarmClockIcon}
          label={snooze.title}
          data-keys={describeKeys(snooze)}
          onClick={snooze.run}
        />
      )}
      {isReadable && <Menu label={t("moreActions")} items={actions.flatMap(createMenuEntries)} />}
      <ActionButton
        actions={actions}
        name={chat.isResolved ? "reopen" : "resolve"}
        class={chat.isResolved ? "secondary" : "primary"}
      />
      {props.headerEnd}
    </header>
  );
}

/** Has a line of its own, because the buttons leave little room in the header. */
export function SubjectLine({ chat, actions }: ChatProps & ActionProps) {
  const edit = findAction(actions, "subject");
  if (!chat.ticket.subject) return null;
  return (
    <div class="subject-line">
      <h3 dir="auto">{chat.ticket.subject}</h3>
      {edit && <IconButton Icon={PencilIcon} label={edit.title} onClick={edit.run} />}
    </div>
  );
}

/** Shows nothing if the reader may not do it. */
export function ActionButton(props: ActionProps & { name: ActionName; class: string }) {
  const action = findAction(props.actions, props.name);
  const keys = describeKeys(action);
  if (!action) return null;
  return (
    <Button
      class={props.class}
      data-tooltip={keys && action.title}
      data-keys={keys}
      // The second click of a double click would resolve the next conversation.
      onClick={(event) => event.detail < 2 && action.run()}
    >
      {action.Icon && <action.Icon />} {action.title}
    </Button>
  );
}

function AssigneeButton({ store, chat, actions }: ChatProps & ActionProps) {
  const { assignee } = chat.ticket;
  const name = assignee ? agentName(assignee) : t("noAssignee");
  const assign = findAction(actions, "assign");
  return (
    <Button
      class="ghost assignee-button"
      data-tooltip={assign?.title}
      data-keys={describeKeys(assign)}
      disabled={!assign}
      onClick={assign?.run}
    >
      {assignee ? <AgentAvatar store={store} agent={assignee} size="xs" /> : <UserRoundIcon />}
      <span class="visually-hidden">{t("assignee")} </span>
      <span class="truncated">{name}</span>
    </Button>
  );
}

function createMenuEntries(action: UngroupedCommand): MenuEntry[] {
  const { id, title, Icon, run } = action;
  if (id === "resolve" || id === "reopen") return [];
  const danger = id === "block" || id === "remove";
  const beginsGroup = id === "block" || id === "copyLink";
  return [
    beginsGroup && "separator",
    { label: title, Icon, run, danger, keys: describeKeys(action) },
  ];
}
