// The opening hours and the queues.

import "./queues.css";
import { useState } from "preact/hooks";
import { ClockIcon } from "../../../ui/icons";
import { PlusIcon } from "../admin-icons";
import { useAdmin } from "../admin-store";
import { Button, Card, EmptyState, NameDialog, Page } from "../kit";
import { t as common } from "../texts";
import { CalendarCard } from "./calendar-card";
import { addCalendar, MAIN_CALENDAR, toUniqueName } from "./queue-edits";
import { QueueEntry } from "./queue-entry";
import { t } from "./texts";

export function QueuesPage() {
  const { document } = useAdmin();
  const { calendars = [], queues = [] } = document.draft;
  const [adding, setAdding] = useState<"queue" | "calendar">();
  const [addedQueue, setAddedQueue] = useState<string>();
  const addHours = (name: string) => {
    const zone = calendars[0]?.zone ?? Intl.DateTimeFormat().resolvedOptions().timeZone;
    document.set([], addCalendar(document.draft, name, zone));
  };
  const add = (title: string) => {
    if (adding === "calendar") return addHours(toUniqueName(title, "hours", calendars));
    const name = toUniqueName(title, "queue", queues);
    document.set(["queues", queues.length], { name, title, hours: calendars[0]?.name });
    setAddedQueue(name);
  };
  const addButton = (kind: "queue" | "calendar") => (
    <Button onClick={() => setAdding(kind)}>
      <PlusIcon /> {t(`add.${kind}`)}
    </Button>
  );
  return (
    <Page title={common("page.queues")} description={t("intro")}>
      {calendars.length === 0 && <AlwaysOpenCard setHours={() => addHours(MAIN_CALENDAR)} />}
      {calendars.map((calendar, index) => (
        <CalendarCard key={calendar.name} {...{ calendar, index }} />
      ))}
      <Card
        title={common("field.queues")}
        description={t("queuesHelp")}
        actions={addButton("queue")}
      >
        <ul class="disclosure-list card-rows">
          {queues.map((queue, index) => (
            <QueueEntry key={queue.name} {...{ queue, index }} isNew={queue.name === addedQueue} />
          ))}
        </ul>
      </Card>
      {calendars.length > 0 && (
        <Card
          title={t("otherHours")}
          description={t("otherHoursHelp")}
          actions={addButton("calendar")}
        />
      )}
      {adding && (
        <NameDialog
          title={t(`add.${adding}`)}
          example={t(`example.${adding}`)}
          add={add}
          close={() => setAdding(undefined)}
        />
      )}
    </Page>
  );
}

function AlwaysOpenCard({ setHours }: { setHours(): void }) {
  const button = (
    <Button class="primary" onClick={setHours}>
      {t("setHours")}
    </Button>
  );
  return (
    <Card title={common("field.calendars")}>
      <EmptyState title={t("alwaysOpenTitle")} Icon={ClockIcon} action={button}>
        {t("alwaysOpenText")}
      </EmptyState>
    </Card>
  );
}
