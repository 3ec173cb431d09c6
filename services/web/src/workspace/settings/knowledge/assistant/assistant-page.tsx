// The conversations that the assistant takes, the knowledge from which it answers, and how freely it answers.

import WebsitesView from "../../../knowledge/websites/websites-view";
import { routeHref } from "../../../navigation/router";
import { Card, CheckboxGroup, Page, Setting, useQueueOptions, useSetting } from "../../kit";
import { t } from "../../texts";
import { BuiltInModelCard } from "../models/built-in-card";
import { AnswersCard } from "./answers-card";
import { ChatModelCard } from "./chat-model-card";

export default function AssistantPage() {
  const articles = (
    <a class="secondary" href={routeHref(["articles"])}>
      {t("writeArticles")}
    </a>
  );
  return (
    <Page title={t("page.assistant")} description={t("assistantIntro")} actions={articles}>
      <Card title={t("assistantConversations")}>
        <Setting path={["assistant", "enabled"]} />
        <Setting path={["assistant", "answers_email"]} />
        <Setting path={["assistant", "name"]} placeholder={t("page.assistant")} />
        <CheckboxGroup
          {...useSetting<string[]>(["assistant", "queues"])}
          options={useQueueOptions()}
        />
      </Card>
      <WebsitesView />
      <BuiltInModelCard />
      <AnswersCard />
      <ChatModelCard />
    </Page>
  );
}
