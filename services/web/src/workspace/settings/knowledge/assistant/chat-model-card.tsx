// How a chat model leads the assistant's conversations, and how much one request may cost.

import { routeHref } from "../../../navigation/router";
import { Card, Notice, Setting, SettingRow, TextField, useSetting } from "../../kit";
import { useDocument } from "../../settings-store";
import { t } from "../../texts";

export function ChatModelCard() {
  const { assistant } = useDocument().draft;
  const models = (
    <a class="secondary" href={routeHref(["settings", "models"])}>
      {t("page.models")}
    </a>
  );
  return (
    <Card title={t("withChatModel")} description={t("withChatModelHelp")} actions={models}>
      <TextField multiline {...useSetting<string>(["assistant", "guidance"])} />
      <Setting path={["assistant", "free_wording"]} />
      {assistant?.free_wording && <Notice tone="warning">{t("freeWordingWarning")}</Notice>}
      <SettingRow path={["assistant"]} members={["max_steps", "max_tokens"]} />
      <SettingRow path={["assistant"]} members={["max_seconds", "step_timeout_seconds"]} />
    </Card>
  );
}
