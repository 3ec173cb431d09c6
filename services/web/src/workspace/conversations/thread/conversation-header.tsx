// The head of a conversation. Its first row has the title and the actions with one main button. Its
// second row is the one place of the assignee and the queue, and takes the chips of the notices.

import {
  AlarmClockIcon,
  ArrowLeftIcon,
  CommandIcon,
  InboxIcon,
  PencilIcon,
  UserRoundIcon,
} from "lucide-preact";
import type { RenderableProps } from "preact";
import { Button, IconButton, Menu, type MenuEntry } from "../../kit";
import { keysLabel, runCommand, type UngroupedCommand } from "../../navigation/commands";
import type { ChatProps } from "../../store/chat-props";
import { AgentAvatar } from "../../team/agents/agent-avatar";
import { agentName } from "../../team/agents/agent-name";
import { type ActionName, MENU_GROUPS } from "./actions/conversation-actions";
import type { ConversationPaneProps } from "./conversation-pane";
import { t } from "./texts";

export interface ActionProps {
  actions: readonly UngroupedCommand[];
}

const findAction = (actions: readonly UngroupedCommand[], name: ActionName) =>
  actions.find(({ id }) => id === name);
const describeKeys = (action?: UngroupedCommand) => action?.keys?.[0] && keysLabel(action.keys[0]);

interface HeaderProps
  extends ChatProps,
    ActionProps,
    Pick<ConversationPaneProps, "onBack" | "headerEnd"> {
  setChipPlace(element: HTMLElement | null): void;
}

export function ConversationHeader(props: HeaderProps) {
  const { chat, actions, onBack } = props;
  const snooze = findAction(actions, "snooze");
  const editSubject = chat.ticket.subject && findAction(actions, "subject");
  const isReadable = chat.allowedModes.length > 0;
  return (
    <header class="conversation-header">
      <div class="pane-header">
        {onBack && (
          <IconButton
            class="icon-button back-button"
            Icon={ArrowLeftIcon}
            label={t("backToList")}
            onClick={onBack}
          />
        )}
        <div class="conversation-title grow">
          <h2 dir="auto" title={chat.ticket.subject}>
            {chat.phase ? chat.ticket.subject || chat.shortName : t("conversation")}
          </h2>
          {editSubject && (
            <IconButton
              class="icon-button small message-action"
              Icon={PencilIcon}
              label={editSubject.title}
              onClick={editSubject.run}
            />
          )}
        </div>
        {snooze && (
          <IconButton
            Icon={AlarmClockIcon}
            label={snooze.title}
            data-keys={describeKeys(snooze)}
            onClick={snooze.run}
          />
        )}
        {isReadable && <Menu label={t("moreActions")} items={listMenuEntries(actions)} />}
        <ActionButton
          actions={actions}
          name={chat.isResolved ? "reopen" : "resolve"}
          class={chat.isResolved ? "secondary" : "primary"}
        />
        {props.headerEnd}
      </div>
      {chat.phase && <ConversationFacts {...props} />}
    </header>
  );
}

function ConversationFacts({ store, chat, actions, setChipPlace }: HeaderProps) {
  const { assignee, subject } = chat.ticket;
  return (
    <div class="conversation-facts">
      {subject && !chat.wroteByEmail && <bdi class="truncated">{chat.shortName}</bdi>}
      <FactButton
        action={findAction(actions, "assign")}
        label={t("assignee")}
        value={assignee ? agentName(assignee) : t("noAssignee")}
      >
        {assignee ? <AgentAvatar store={store} agent={assignee} size="xs" /> : <UserRoundIcon />}
      </FactButton>
      <FactButton
        action={findAction(actions, "move")}
        label={t("queue")}
        value={store.queueTitle(chat.queue)}
      >
        <InboxIcon />
      </FactButton>
      <div class="notice-chips" ref={setChipPlace} />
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
      {action.Icon && <action.Icon />} <span>{action.title}</span>
    </Button>
  );
}

function FactButton(
  props: RenderableProps<{ action: UngroupedCommand | undefined; label: string; value: string }>,
) {
  const { action } = props;
  return (
    <Button
      class="ghost small fact-button"
      data-tooltip={action?.title}
      data-keys={describeKeys(action)}
      disabled={!action}
      onClick={action?.run}
    >
      {props.children}
      <span class="visually-hidden">{props.label} </span>
      <span class="truncated">{props.value}</span>
    </Button>
  );
}

function listMenuEntries(actions: readonly UngroupedCommand[]): MenuEntry[] {
  const groups = MENU_GROUPS.map((names) =>
    names
      .flatMap((name) => findAction(actions, name) ?? [])
      .map((action) => ({ ...action, label: action.title, keys: describeKeys(action) })),
  );
  return [
    ...groups.flatMap((group): MenuEntry[] => (group.length > 0 ? [...group, "separator"] : [])),
    {
      label: t("allActions"),
      Icon: CommandIcon,
      keys: keysLabel("mod+k"),
      run: () => runCommand("palette"),
    },
  ];
}
