// One queue in the list, which opens to its settings.

import { useState } from "preact/hooks";
import { ChevronDownIcon } from "../../../ui/icons";
import { useAdmin } from "../admin-store";
import {
  type DocumentQueue,
  type DocumentUnservedPolicy,
  queueTitle,
} from "../document/site-document";
import {
  Badge,
  Button,
  ConfirmDialog,
  DurationField,
  FieldRow,
  NumberField,
  SelectField,
  TextField,
} from "../kit";
import { t as common } from "../texts";
import { calendarTitle } from "./calendar-title";
import { defaultQueueName } from "./queue-edits";
import { t } from "./texts";

interface QueueProps {
  queue: DocumentQueue;
  index: number;
}

/** The server refuses a policy without the limit that it belongs to. */
const POLICY_OF_LIMIT: Record<string, string> = {
  hours: "when_closed",
  max_wait: "when_max_wait_reached",
  max_waiting: "when_full",
};
const AGENT_SELECTIONS = ["longest-idle", "best-proficiency", "round-robin"] as const;
const QUEUE_PREFIX = "queue:";

export function QueueEntry({ queue, index, isNew }: QueueProps & { isNew: boolean }) {
  const { document } = useAdmin();
  const hasProblem = document.problemsAt(["queues", index]).length > 0;
  const [wantsOpen, setOpen] = useState(isNew);
  const isOpen = wantsOpen || hasProblem;
  return (
    <li>
      <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
        <summary>
          <span class="disclosure-title">
            <strong>{queueTitle(queue)}</strong>
            <span class="muted">{queue.hours ? calendarTitle(queue.hours) : t("alwaysOpen")}</span>
          </span>
          {queue.name === defaultQueueName(document.draft) && <Badge>{t("isDefault")}</Badge>}
          <ChevronDownIcon />
        </summary>
        {isOpen && (
          <div class="disclosure-body">
            <QueueFields {...{ queue, index }} />
            <QueueActions {...{ queue, index }} />
          </div>
        )}
      </details>
    </li>
  );
}

function useQueueSettings(index: number) {
  const { document } = useAdmin();
  return <Value,>(member: string) => ({
    label: common.optional(`field.${member}`) ?? member,
    help: t.optional(`help.${member}`),
    ...document.bind<Value>(["queues", index, member]),
    onChange: (value: Value | undefined) => {
      document.set(["queues", index, member], value);
      const policy = POLICY_OF_LIMIT[member];
      if (policy && value === undefined) document.set(["queues", index, policy], undefined);
    },
  });
}

function QueueFields({ queue, index }: QueueProps) {
  const { calendars = [] } = useAdmin().document.draft;
  const setting = useQueueSettings(index);
  const hours = calendars.map(({ name }) => ({ value: name, label: calendarTitle(name) }));
  const policyField = (limit: keyof DocumentQueue) =>
    queue[limit] !== undefined && <PolicyField {...{ queue, index, limit }} />;
  return (
    <>
      <TextField {...setting<string>("title")} placeholder={queue.name} maxLength={80} />
      <FieldRow>
        <SelectField
          {...setting<string>("hours")}
          options={[{ value: "", label: t("alwaysOpen") }, ...hours]}
        />
        {policyField("hours")}
      </FieldRow>
      <FieldRow>
        <DurationField {...setting<string>("answer_within")} />
        <DurationField {...setting<string>("reply_within")} />
      </FieldRow>
      <FieldRow>
        <DurationField {...setting<string>("resolve_within")} units={["h", "d"]} />
        <DurationField {...setting<string>("ask_for_contact_after")} placeholder="3" />
      </FieldRow>
      <FieldRow>
        <DurationField {...setting<string>("max_wait")} />
        {policyField("max_wait")}
      </FieldRow>
      <FieldRow>
        <NumberField {...setting<number>("max_waiting")} min={1} />
        {policyField("max_waiting")}
      </FieldRow>
      <AssignmentFields index={index} />
    </>
  );
}

function AssignmentFields({ index }: { index: number }) {
  const { document } = useAdmin();
  const setting = useQueueSettings(index);
  const hasProblem = ["offer_timeout", "wrap_up", "priority"].some(
    (member) => document.problemsAt(["queues", index, member]).length > 0,
  );
  const [isOpen, setOpen] = useState(false);
  const acceptances = [
    { value: "", label: common("value.offer") },
    { value: "auto", label: common("value.auto") },
  ];
  const selections = [
    { value: "", label: common("value.least-loaded") },
    ...AGENT_SELECTIONS.map((value) => ({ value, label: common(`value.${value}`) })),
  ];
  return (
    <details
      class="more-settings"
      open={isOpen || hasProblem}
      onToggle={(event) => setOpen(event.currentTarget.open)}
    >
      <summary>{t("assignment")}</summary>
      <div class="stack">
        <FieldRow>
          <SelectField {...setting<string>("acceptance")} options={acceptances} />
          <SelectField {...setting<string>("agent_selection")} options={selections} />
        </FieldRow>
        <FieldRow>
          <DurationField {...setting<string>("offer_timeout")} units={["s"]} placeholder="30" />
          <DurationField {...setting<string>("wrap_up")} units={["s"]} placeholder="10" />
          <DurationField {...setting<string>("priority")} units={["m", "h"]} placeholder="0" />
        </FieldRow>
      </div>
    </details>
  );
}

/** Chooses how a visitor is handled when the queue's `limit` is reached. */
function PolicyField({ queue, index, limit }: QueueProps & { limit: string }) {
  const { queues = [] } = useAdmin().document.draft;
  const policy = useQueueSettings(index)<DocumentUnservedPolicy>(POLICY_OF_LIMIT[limit] ?? "");
  const options = [
    { value: "", label: common("value.form") },
    { value: "callback", label: common("value.callback") },
    ...(limit === "hours" ? [{ value: "wait", label: common("value.wait") }] : []),
    ...queues
      .filter((other) => other.name !== queue.name)
      .map((other) => ({
        value: QUEUE_PREFIX + other.name,
        label: t("moveToQueue", { queue: queueTitle(other) }),
      })),
  ];
  const choose = (chosen: string | undefined) =>
    policy.onChange(
      chosen?.startsWith(QUEUE_PREFIX)
        ? { queue: chosen.slice(QUEUE_PREFIX.length) }
        : (chosen as DocumentUnservedPolicy | undefined),
    );
  const value = typeof policy.value === "object" ? QUEUE_PREFIX + policy.value.queue : policy.value;
  return <SelectField<string> {...policy} options={options} value={value} onChange={choose} />;
}

function QueueActions({ queue, index }: QueueProps) {
  const { document } = useAdmin();
  const [isAsking, setAsking] = useState(false);
  // The default queue cannot be removed, so a site always keeps one.
  if (queue.name === defaultQueueName(document.draft)) return null;
  return (
    <div class="section-actions">
      <Button onClick={() => document.set(["default_queue"], queue.name)}>
        {t("makeDefault")}
      </Button>
      <Button class="secondary danger" onClick={() => setAsking(true)}>
        {t("removeQueue")}
      </Button>
      {isAsking && (
        <ConfirmDialog
          title={common("removeItem", { name: queueTitle(queue) })}
          confirmLabel={t("removeQueue")}
          danger
          confirm={() => document.set(["queues", index], undefined)}
          close={() => setAsking(false)}
        >
          <p>{t("removeQueueText")}</p>
        </ConfirmDialog>
      )}
    </div>
  );
}
