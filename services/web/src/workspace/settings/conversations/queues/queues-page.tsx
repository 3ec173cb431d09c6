// The list of the queues.

import { describeValue } from "../../document/change-texts";
import { type DocumentQueue, queueTitle, type SiteDocument } from "../../document/site-document";
import {
  AddNamedButton,
  Card,
  Page,
  SelectField,
  Setting,
  useQueueOptions,
  useSetting,
} from "../../kit";
import { openSettings, useOnlyItemWithSetting } from "../../routing";
import { useDocument } from "../../settings-store";
import { t as common } from "../../texts";
import { ItemRow } from "../rules/list-parts";
import { calendarTitle } from "./calendar-title";
import { defaultHours, toUniqueName } from "./queue-edits";
import { QueuePage } from "./queue-page";
import { t } from "./texts";

export default function QueuesPage({ rest }: { rest: string }) {
  const { draft } = useDocument();
  const onlyQueue = useOnlyItemWithSetting("queues", draft.queues);
  const name = rest || onlyQueue?.name;
  const index = draft.queues?.findIndex((queue) => queue.name === name) ?? -1;
  const queue = draft.queues?.[index];
  return queue ? <QueuePage key={name} queue={queue} path={["queues", index]} /> : <QueueList />;
}

function summarize({ hours, answer_within: target }: DocumentQueue, site: SiteDocument): string {
  const open = hours ? calendarTitle(hours, site) : t("alwaysOpen");
  return target ? `${open} · ${t("targetSummary", { time: describeValue(target, [], {}) })}` : open;
}

function QueueList() {
  const document = useDocument();
  const { queues = [] } = document.draft;
  const add = (title: string) => {
    const name = toUniqueName(title, "queue", queues);
    document.set(["queues", queues.length], { name, title, hours: defaultHours(document.draft) });
    openSettings(`queues/${name}`);
  };
  const addButton = (
    <AddNamedButton class="primary" title={t("add.queue")} example={t("example.queue")} add={add} />
  );
  return (
    <Page title={common("page.queues")} description={t("queuesHelp")} actions={addButton}>
      <Card>
        <ul class="card-rows">
          {queues.map((queue, index) => (
            <ItemRow
              key={queue.name}
              route={`queues/${queue.name}`}
              path={["queues", index]}
              title={queueTitle(queue)}
              summary={summarize(queue, document.draft)}
            />
          ))}
        </ul>
      </Card>
      <Card>
        <SelectField {...useSetting<string>(["default_queue"])} options={useQueueOptions()} />
        <Setting path={["away_after_missed"]} />
      </Card>
    </Page>
  );
}
