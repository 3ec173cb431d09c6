// The actions for the ticked rows. They take the conversation's place and its keys, so that a key
// never has two meanings.

import {
  AlarmClockIcon,
  ArrowRightLeftIcon,
  CheckIcon,
  FlagIcon,
  MessageSquareDotIcon,
  OctagonAlertIcon,
  RotateCcwIcon,
  TagIcon,
  UserRoundCheckIcon,
  UserRoundIcon,
} from "lucide-preact";
import { useState } from "preact/hooks";
import { Avatar, Button, Keys, PickerDialog } from "../../kit";
import { keysLabel, runCommand, useCommands } from "../../navigation/commands";
import { getCustomerName } from "../../store/chat/customer-name";
import { useKnownTags } from "../../store/known-tags";
import { useStaffStore } from "../../store/use-workspace";
import { useAssigneeOptions } from "../thread/actions/assignee-options";
import { SnoozeDialog } from "../thread/actions/snooze-dialog";
import { priorityText } from "../tickets/ticket-texts";
import { type BulkChange, changeRows } from "./bulk-change";
import { listTags } from "./conditions";
import { getListedState } from "./current-rows";
import { t } from "./texts";
import type { ConversationList } from "./use-conversation-list";
import type { RowSelection } from "./use-selection";

const MAX_FACES = 5;
const ACTIONS = [
  { name: "resolve", key: "e", Icon: CheckIcon },
  { name: "reopen", key: "shift+e", Icon: RotateCcwIcon },
  { name: "take", key: "m", Icon: UserRoundCheckIcon },
  { name: "assign", key: "a", Icon: UserRoundIcon },
  { name: "snooze", key: "s", Icon: AlarmClockIcon },
  { name: "tag", key: "l", Icon: TagIcon },
  { name: "priority", key: "p", Icon: FlagIcon },
  { name: "queue", key: "q", Icon: ArrowRightLeftIcon },
  { name: "unread", key: "shift+u", Icon: MessageSquareDotIcon },
  { name: "spam", key: "!", Icon: OctagonAlertIcon },
] as const;

type Choice = "assign" | "tag" | "priority" | "queue";

interface BulkPanelProps {
  list: ConversationList;
  selection: RowSelection;
  closeConversation(): void;
}

export default function BulkPanel(props: BulkPanelProps) {
  const { rows, replace } = props.selection;
  const { actions, asked, apply, close } = useBulkActions(props);
  const title = t("selected", { count: rows.length });
  const clear = () => replace([]);
  useCommands(title, [
    ...actions.map(({ name, key, Icon, run }) => ({
      id: `bulk-${name}`,
      title: t(`bulk.${name}`),
      keys: [key],
      Icon,
      run,
    })),
    { id: "clear-selection", title: t("clearSelection"), keys: ["escape"], run: clear },
  ]);
  return (
    <section class="inbox-detail inbox-blank bulk-panel" aria-label={title}>
      <div class="bulk-faces">
        {rows.slice(0, MAX_FACES).map((row) => (
          <Avatar key={row.conversationId} name={getCustomerName(row.visitor)} size="lg" />
        ))}
      </div>
      <h2 aria-live="polite">{title}</h2>
      <div class="cluster muted">
        {rows.length < props.list.rows.length && (
          <Button class="ghost small" onClick={() => runCommand("select-all")}>
            {t("selectCount", { count: props.list.rows.length })}
          </Button>
        )}
        <Button class="ghost small" onClick={clear}>
          {t("clearSelection")}
        </Button>
      </div>
      <div class="inbox-actions">
        {actions.map(({ name, key, Icon, run }) => (
          <Button key={name} class="nav-item" onClick={run}>
            <Icon /> <span class="grow">{t(`bulk.${name}`)}</span> <Keys keys={keysLabel(key)} />
          </Button>
        ))}
      </div>
      {asked === "snooze" && (
        <SnoozeDialog onSnooze={(until) => apply({ snooze: { until } })} close={close} />
      )}
      {asked && asked !== "snooze" && (
        <BulkDialog {...props} choice={asked} apply={apply} close={close} />
      )}
    </section>
  );
}

function useBulkActions({ list, selection, closeConversation }: BulkPanelProps) {
  const store = useStaffStore();
  const [asked, setAsked] = useState<Choice | "snooze">();
  const close = () => setAsked(undefined);
  const apply = async (change: BulkChange, rows = selection.rows) => {
    close();
    closeConversation();
    // After a tag or a priority, the agent often does more with the same rows.
    if (!change.update) selection.replace([]);
    const rejected = await changeRows(
      store,
      list,
      rows.map((row) => row.conversationId),
      change,
    );
    if (rejected.length > 0) selection.replace(rejected);
  };
  const unresolved = selection.rows.filter(
    (row) => getListedState(row) !== "LISTED_STATE_RESOLVED",
  );
  const notOpen = selection.rows.filter((row) => getListedState(row) !== "LISTED_STATE_OPEN");
  const inInbox = selection.rows.filter((row) => row.phase === "CONVERSATION_PHASE_INBOX");
  const runAction = (name: (typeof ACTIONS)[number]["name"]) => {
    if (name === "resolve") return apply({ resolve: {} }, unresolved);
    if (name === "spam") return apply({ markSpam: {} }, unresolved);
    if (name === "unread") return apply({ markUnread: {} }, inInbox);
    if (name === "reopen") return apply({ reopen: {} }, notOpen);
    return name === "take" ? apply({ assign: { agentId: store.me.id } }) : setAsked(name);
  };
  const isOffered: Record<string, boolean> = {
    resolve: unresolved.length > 0,
    spam: unresolved.length > 0,
    unread: inInbox.length > 0,
    reopen: notOpen.length > 0,
    priority: !!store.welcome?.priorities?.length,
    queue: store.team?.queues?.length !== 1,
  };
  const actions = ACTIONS.filter(({ name }) => isOffered[name] ?? true).map((action) => ({
    ...action,
    run: () => runAction(action.name),
  }));
  return { actions, asked, apply, close };
}

interface BulkDialogProps extends BulkPanelProps {
  choice: Choice;
  apply(change: BulkChange): void;
  close(): void;
}

function BulkDialog({ list, selection, choice, apply, close }: BulkDialogProps) {
  const { welcome, team, queueTitle } = useStaffStore();
  const minutes = new Set([...(welcome?.priorities ?? []).map((one) => one.minutes ?? 0), 0]);
  const sharedTags = listTags(selection.rows).filter((tag) =>
    selection.rows.every((row) => row.tags?.includes(tag)),
  );
  const knownTags = useKnownTags(listTags(list.rows), choice === "tag");
  const toggleTag = (tag: string) =>
    apply({ update: sharedTags.includes(tag) ? { removeTags: [tag] } : { addTags: [tag] } });
  const choices = {
    assign: {
      ...useAssigneeOptions(),
      onPick: (agentId: string) => apply(agentId ? { assign: { agentId } } : { unassign: {} }),
    },
    tag: {
      options: knownTags.map((tag) => ({ value: tag, label: tag })),
      value: sharedTags,
      onPick: toggleTag,
      create: toggleTag,
    },
    priority: {
      options: [...minutes].map((value) => ({
        value: `${value}`,
        label: priorityText(welcome, value),
      })),
      onPick: (value: string) => apply({ update: { extraPriorityMinutes: Number(value) } }),
    },
    queue: {
      options: (team?.queues ?? []).map((queue) => ({ value: queue, label: queueTitle(queue) })),
      onPick: (queue: string) => apply({ update: { queue } }),
    },
  };
  return <PickerDialog label={t(`bulk.${choice}`)} close={close} {...choices[choice]} />;
}
