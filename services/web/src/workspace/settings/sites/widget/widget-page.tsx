// The look and the texts of the widget, beside the real widget that shows the draft.

import "./widget.css";
import { useState } from "preact/hooks";
import { WidgetPreview } from "../../../../widget/preview-frame";
import { TEXTS_LANGUAGE } from "../../../language/page-language";
import { Card, Page, SegmentedField, Setting } from "../../kit";
import { useDocument } from "../../settings-store";
import { t as common } from "../../texts";
import { ColorField } from "./color-field";
import { PictureField } from "./picture-field";
import { t } from "./texts";
import { WidgetTextsCard } from "./widget-texts-card";

export default function WidgetPage() {
  const document = useDocument();
  const [language, setLanguage] = useState(document.draft.languages?.[0] ?? TEXTS_LANGUAGE);
  return (
    <Page title={common("page.widget")} description={t("intro")} wide>
      <div class="widget-editor">
        <AppearanceCard />
        <Preview language={language} />
        <WidgetTextsCard {...{ language, setLanguage }} />
        <Card title={t("privacy")}>
          <Setting path={["widget", "hide_team"]} />
          <Setting path={["widget", "hide_reply_time"]} />
          <Setting path={["widget", "hide_microphone"]} />
          <Setting path={["widget", "show_typing_text"]} />
          <Setting path={["widget", "show_visited_pages"]} />
          <Setting path={["widget", "goals"]} placeholder="purchase" />
        </Card>
      </div>
    </Page>
  );
}

function AppearanceCard() {
  const document = useDocument();
  const bind = (member: string) => ({
    label: common.optional(`field.${member}`) ?? member,
    ...document.bind<string>(["widget", member]),
  });
  const options = (...values: ("left" | "right" | "light" | "dark")[]) => [
    { value: "", label: t("automatic") },
    ...values.map((value) => ({ value, label: common(`value.${value}`) })),
  ];
  return (
    <Card title={t("appearance")}>
      <ColorField {...bind("color")} />
      <PictureField {...bind("logo")} help={t("logoHelp")} longestSide={256} />
      <PictureField {...bind("team_picture")} help={t("teamPictureHelp")} longestSide={640} />
      <SegmentedField {...bind("position")} options={options("left", "right")} />
      <SegmentedField {...bind("theme")} options={options("light", "dark")} />
    </Card>
  );
}

function Preview({ language }: { language: string }) {
  const { widget = {} } = useDocument().draft;
  const [view, setView] = useState<"button">();
  return (
    <section class="widget-stage" aria-label={t("preview")}>
      <div class="widget-stage-bar">
        <h2>{t("preview")}</h2>
        <SegmentedField<"button">
          label={t("previewShows")}
          hideLabel
          options={[
            { value: "", label: t("previewWindow") },
            { value: "button", label: t("previewButton") },
          ]}
          value={view}
          onChange={setView}
        />
      </div>
      <WidgetPreview
        title={t("previewFrame")}
        document={widget}
        language={language}
        open={view === undefined}
      />
    </section>
  );
}
