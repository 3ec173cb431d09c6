// The conversations that the assistant takes, and how freely it answers.

import { routeHref } from "../../navigation/router";
import { Card, CheckboxGroup, Notice, Page, Setting, useQueueOptions, useSetting } from "../kit";
import { useDocument } from "../settings-store";
import { t } from "../texts";

export default function AssistantPage() {
  const { assistant } = useDocument().draft;
  const trial = (
    <a class="secondary" href={routeHref(["articles", "assistant"])}>
      {t("tryAssistant")}
    </a>
  );
  return (
    <Page title={t("page.assistant")} description={t("assistantIntro")} actions={trial}>
      <Card title={t("assistantConversations")}>
        <Setting path={["assistant", "enabled"]} />
        <Setting path={["assistant", "chat_only"]} />
        <Setting path={["assistant", "name"]} placeholder={t("page.assistant")} />
        <CheckboxGroup
          {...useSetting<string[]>(["assistant", "queues"])}
          options={useQueueOptions()}
        />
      </Card>
      <Card title={t("assistantAnswers")}>
        <Setting path={["assistant", "precision"]} />
        <Setting path={["assistant", "free_wording"]} />
        {assistant?.free_wording && <Notice tone="warning">{t("freeWordingWarning")}</Notice>}
      </Card>
    </Page>
  );
}
