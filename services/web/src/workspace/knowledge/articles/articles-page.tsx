// The page Articles: its tabs at `#/articles/NAME`, and the editor at `new` and `edit/ID`.

import "./articles.css";
import { ExternalLinkIcon, PlusIcon } from "lucide-preact";
import { Button, Page, Tabs } from "../../kit";
import { useCommands } from "../../navigation/commands";
import { lazyComponent } from "../../navigation/lazy";
import { navigate, routeHref, usePageTitle, useRoute } from "../../navigation/router";
import { useStaffStore } from "../../store/use-workspace";
import { ArticleEditorPage } from "./article-editor";
import { ArticleList } from "./article-list";
import { t } from "./texts";

const LIST = { id: "", label: t("articles"), View: ArticleList };
const QuestionsView = lazyComponent(() => import("../questions/questions-view"));
const AssistantSwitch = lazyComponent(
  () => import("../../settings/knowledge/assistant/assistant-switch"),
);
const WEBSITES = {
  id: "websites",
  label: t("tab.websites"),
  View: lazyComponent(() => import("../websites/websites-view")),
};
const SECTIONS = [
  LIST,
  ...(["sort", "frequent", "next", "assistant"] as const).map((id) => ({
    id,
    label: t(`tab.${id}`),
    View: QuestionsView,
  })),
];

export default function ArticlesPage() {
  const [name, id] = useRoute().path;
  const isEditor = name === "new" || name === "edit";
  return isEditor ? <ArticleEditorPage key={id} id={id} /> : <ArticleSections name={name} />;
}

function ArticleSections({ name }: { name: string | undefined }) {
  const { isSupervisor, isAdministrator, mayEdit, site } = useStaffStore();
  const sections = [...(isSupervisor ? SECTIONS : [LIST]), ...(isAdministrator ? [WEBSITES] : [])];
  const section = sections.find(({ id }) => id === name) ?? LIST;
  const tabs = sections.map((tab) => ({ ...tab, href: routeHref(["articles", tab.id]) }));
  const run = () => navigate(routeHref(["articles", "new"]));
  usePageTitle(section.label);
  useCommands(t("articles"), [
    mayEdit && { id: "new-article", title: t("new"), Icon: PlusIcon, run },
  ]);
  const actions = (
    <>
      <Button onClick={() => open(`help/${site}/`)}>
        <ExternalLinkIcon /> {t("helpCentre")}
      </Button>
      {mayEdit && (
        <Button class="primary" onClick={run}>
          <PlusIcon /> {t("new")}
        </Button>
      )}
    </>
  );
  return (
    <Page wide title={t("articles")} actions={actions}>
      {tabs.length > 1 && <Tabs label={t("articles")} current={section.id} tabs={tabs} />}
      {isAdministrator && ["", "assistant", "websites"].includes(section.id) && <AssistantSwitch />}
      <section.View />
    </Page>
  );
}
