// The routes, which choose the queue of a new conversation: their list, and the form of one.

import { SplitIcon } from "lucide-preact";
import type { DocumentRoute } from "../../document/site-document";
import { Card, FieldRow, SelectField, Setting, useQueueOptions, useSetting } from "../../kit";
import { openSettings } from "../../routing";
import { useDocument } from "../../settings-store";
import { ConditionFields } from "./condition-fields";
import { EditorPage, RuleNameField } from "./form-parts";
import { ItemRow, ListPage, MoveButtons } from "./list-parts";
import { uniqueName } from "./rule-document";
import { describeRoute, queueTitle } from "./rule-sentences";
import { t } from "./texts";
import { type OpenItem, useOpenItem, useRuleContext } from "./use-rule-editing";

const CONDITIONS = [
  "text",
  "page",
  "language",
  "channel",
  "company",
  "during",
  "attributes",
] as const;

export default function RoutesPage({ rest }: { rest: string }) {
  const open = useOpenItem("routes", rest);
  return open ? <RouteForm key={rest} open={open} /> : <RouteList />;
}

function RouteList() {
  const document = useDocument();
  const site = useRuleContext();
  const { routes = [] } = site;
  const add = () => {
    const name = uniqueName(t("newRoute"), routes);
    document.set(["routes", routes.length], { name, queue: site.queues.at(-1)?.name });
    openSettings(`routes/${name}`);
  };
  const move = (index: number) => (step: number) => {
    if (!routes[index + step]) return;
    document.set(["routes", index], routes[index + step]);
    document.set(["routes", index + step], routes[index]);
  };
  const description = t("intro.routes", { queue: queueTitle(site.default_queue, site) });
  return (
    <ListPage
      page="routes"
      Icon={SplitIcon}
      addLabel={t("addRoute")}
      add={add}
      description={description}
    >
      {routes.map((route, index) => (
        <ItemRow
          key={route.name}
          route={`routes/${route.name}`}
          path={["routes", index]}
          title={route.name}
          summary={describeRoute(route, site)}
        >
          {routes.length > 1 && <MoveButtons name={route.name} move={move(index)} />}
        </ItemRow>
      ))}
    </ListPage>
  );
}

function RouteForm({ open }: { open: OpenItem<DocumentRoute> }) {
  const { item: route, path } = open;
  const description = describeRoute(route, useRuleContext());
  const fieldPaths = [["name"], ["queue"], ["priority"], ...CONDITIONS.map((one) => ["when", one])];
  return (
    <EditorPage page="routes" title={route.name} {...{ description, path, fieldPaths }}>
      <Card>
        <RuleNameField open={open} label={t("name")} help={t("ruleNameHelp")} />
      </Card>
      <Card title={t("onlyIf")} description={t("routeConditionsHelp")}>
        <ConditionFields rule={route} path={path} allowed={CONDITIONS} pinned={["text"]} />
      </Card>
      <Card title={t("then")}>
        <FieldRow>
          <SelectField {...useSetting<string>([...path, "queue"])} options={useQueueOptions()} />
          <Setting path={[...path, "priority"]} />
        </FieldRow>
      </Card>
    </EditorPage>
  );
}
