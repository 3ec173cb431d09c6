// The access of the team, the text to which visitors agree, the data that the site accepts, and how
// long it keeps them.

import { parseDuration } from "../../../language/document-durations";
import { inSiteLanguages } from "../../conversations/rules/rule-templates";
import SAMPLES from "../../conversations/rules/sample-texts.json";
import { Card, FieldRow, Notice, Page, Setting, SettingRow, SwitchField } from "../../kit";
import { useDocument } from "../../settings-store";
import { t } from "../../texts";

const RETAINED_DATA = ["resolved", "attachments"] as const;

export default function PrivacyPage() {
  const toExtension = (text: string) => text.replace(/^\*?\./, "").toLowerCase();
  return (
    <Page title={t("page.privacy")} description={t("privacyIntro")}>
      <Card title={t("teamAccess")}>
        <Setting path={["require_two_factor"]} />
        <Setting path={["limit_agents_to_own_queues"]} />
      </Card>
      <ConsentCard />
      <RetentionCard />
      <Card title={t("acceptedData")}>
        <Setting path={["file_extensions"]} normalize={toExtension} />
        <Setting path={["page_parameters"]} />
        <Setting path={["keep_card_numbers"]} />
      </Card>
    </Page>
  );
}

function ConsentCard() {
  const document = useDocument();
  const { saved, draft } = document;
  const first = saved.consent ?? {
    version: new Date().toISOString().slice(0, "2000-01-01".length),
    text: inSiteLanguages(SAMPLES.consent, draft),
  };
  return (
    <Card title={t("field.consent")}>
      <SwitchField
        label={t("askForConsent")}
        value={draft.consent !== undefined}
        onChange={(isOn) => document.set(["consent"], isOn ? first : undefined)}
      />
      {draft.consent && <Setting path={["consent", "text"]} />}
      {draft.consent && <SettingRow path={["consent"]} members={["link", "version"]} />}
    </Card>
  );
}

function RetentionCard() {
  const { saved, draft } = useDocument();
  const seconds = (period: string | undefined) => parseDuration(period) ?? Infinity;
  const isShortened = RETAINED_DATA.some(
    (data) => seconds(draft.retention?.[data]) < seconds(saved.retention?.[data]),
  );
  return (
    <Card title={t("field.retention")}>
      <FieldRow>
        {RETAINED_DATA.map((data) => (
          <Setting key={data} path={["retention", data]} units={["d", "h"]} />
        ))}
      </FieldRow>
      {isShortened && <Notice tone="warning">{t("erasureWarning")}</Notice>}
    </Card>
  );
}
