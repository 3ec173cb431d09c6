// The alarms of a queue: actions for states that last too long.

import type { DocumentPath } from "../document/document-path";
import type { DocumentAlarm } from "../document/site-document";
import { Card, ListEditor, Setting, useSetting } from "../kit";
import { ActionFields } from "../rules/action-fields";
import { AddMenu } from "../rules/form-parts";
import type { ActionKind } from "../rules/rule-document";
import { t as common } from "../texts";
import { t } from "./texts";

type AlarmKind = DocumentAlarm["on"];

const ALWAYS_POSSIBLE: ActionKind[] = ["notify", "email", "transcript", "webhook"];

/** The further actions of each alarm, and its first delay if it has one. */
const ALARMS: Record<AlarmKind, { actions: ActionKind[]; after?: string }> = {
  "long-wait": { actions: ["message", "priority", "queue"], after: "2m" },
  "answer-overdue": { actions: ["message", "priority", "queue"] },
  unanswered: { actions: ["message"], after: "3m" },
  abandoned: { actions: [] },
  "visitor-lost": { actions: ["message", "resolve"], after: "5m" },
};

const OPTIONS = (Object.keys(ALARMS) as AlarmKind[]).map((value) => ({
  value,
  label: common(`value.${value}`),
}));

export function AlarmsCard({ path }: { path: DocumentPath }) {
  const { value: alarms = [], onChange, label, help } = useSetting<DocumentAlarm[]>(path);
  const add = (on: AlarmKind) => {
    // This alarm replaces the built-in one, without which such a chat would never end.
    const action = on === "visitor-lost" ? "resolve" : "notify";
    onChange([...alarms, { on, after: ALARMS[on].after, do: [action] }]);
  };
  return (
    <Card title={label} description={help}>
      <div class="action-fields rule-form" data-setting="queues.alarms.on">
        <ListEditor
          value={alarms}
          onChange={onChange}
          itemLabel={({ on }) => common(`value.${on}`)}
          renderItem={({ on }, index) => (
            <div class="choice-fields">
              <h3>{common(`value.${on}`)}</h3>
              {ALARMS[on].after && <Setting path={[...path, index, "after"]} />}
              <ActionFields
                path={[...path, index, "do"]}
                allowed={[...ALARMS[on].actions, ...ALWAYS_POSSIBLE]}
              />
            </div>
          )}
        />
        <AddMenu label={t("addAlarm")} options={OPTIONS} add={add} />
      </div>
    </Card>
  );
}
