// The SLA targets of all queues, side by side.

import { queueTitle } from "../../document/site-document";
import { Card, FieldRow, Page, Setting } from "../../kit";
import { useDocument } from "../../settings-store";
import { t as common } from "../../texts";
import { calendarTitle } from "./calendar-title";
import { t } from "./texts";

export default function SlaPage() {
  const site = useDocument().draft;
  const { queues = [] } = site;
  return (
    <Page title={common("page.sla")} description={t("targetsHelp")}>
      {queues.map((queue, index) => (
        <Card
          key={queue.name}
          title={queueTitle(queue)}
          description={queue.hours ? calendarTitle(queue.hours, site) : t("alwaysOpen")}
        >
          <FieldRow>
            <Setting path={["queues", index, "answer_within"]} />
            <Setting path={["queues", index, "reply_within"]} />
            <Setting path={["queues", index, "resolve_within"]} units={["h", "d"]} />
          </FieldRow>
        </Card>
      ))}
    </Page>
  );
}
