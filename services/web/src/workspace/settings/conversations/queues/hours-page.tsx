// The opening hours of the site, and those of teams that differ.

import "./queues.css";
import { ClockIcon } from "lucide-preact";
import { AddNamedButton, Button, Card, EmptyState, Page } from "../../kit";
import { useDocument } from "../../settings-store";
import { t as common } from "../../texts";
import { CalendarCard } from "./calendar-card";
import { addCalendar, defaultHours, MAIN_CALENDAR, toUniqueName } from "./queue-edits";
import { t } from "./texts";

export default function HoursPage() {
  const document = useDocument();
  const { calendars = [] } = document.draft;
  const add = (name: string, title?: string) => {
    const usual = calendars.find((other) => other.name === defaultHours(document.draft));
    const zone = (usual ?? calendars[0])?.zone ?? Intl.DateTimeFormat().resolvedOptions().timeZone;
    document.set([], addCalendar(document.draft, { name, zone, ...(title && { title }) }));
  };
  const addNamed = (title: string) => add(toUniqueName(title, "hours", calendars), title);
  const addFirst = (
    <Button class="primary" onClick={() => add(MAIN_CALENDAR)}>
      {t("setHours")}
    </Button>
  );
  const addOther = (
    <AddNamedButton title={t("add.calendar")} example={t("example.calendar")} add={addNamed} />
  );
  return (
    <Page title={common("page.hours")} description={t("hoursIntro")}>
      {calendars.map((calendar, index) => (
        <CalendarCard key={calendar.name} {...{ calendar, index }} />
      ))}
      {calendars.length > 0 ? (
        <Card title={t("otherHours")} description={t("otherHoursHelp")} actions={addOther} />
      ) : (
        <Card>
          <EmptyState title={t("alwaysOpenTitle")} Icon={ClockIcon} action={addFirst}>
            {t("alwaysOpenText")}
          </EmptyState>
        </Card>
      )}
    </Page>
  );
}
