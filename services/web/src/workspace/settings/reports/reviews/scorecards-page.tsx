// The settings of quality reviews. A new scorecard has three usual categories.

import type { DocumentCategory, DocumentScorecard } from "../../document/site-document";
import { Card, ListEditor, Page, Setting, SettingRow, useSetting } from "../../kit";
import { t } from "./texts";

export default function ScorecardsPage() {
  const scorecards = useSetting<DocumentScorecard[]>(["scorecards"]);
  const solution = { name: t("solution"), weight: 2, critical: true };
  const createScorecard = (): DocumentScorecard => ({
    name: `${t("scorecard")} ${(scorecards.value?.length ?? 0) + 1}`,
    categories: [solution, { name: t("tone") }, { name: t("clarity") }],
  });
  return (
    <Page title={scorecards.label} description={t("scorecardsHelp")}>
      <Card>
        <Setting path={["weekly_reviews"]} />
        <ListEditor
          {...scorecards}
          addLabel={t("addScorecard")}
          createItem={createScorecard}
          itemLabel={({ name }) => name}
          renderItem={(_, index) => <ScorecardFields index={index} />}
        />
      </Card>
    </Page>
  );
}

function ScorecardFields({ index }: { index: number }) {
  const path = ["scorecards", index, "categories"];
  const members = ["name", "scale", "weight", "critical"];
  return (
    <>
      <Setting path={["scorecards", index, "name"]} />
      <ListEditor
        {...useSetting<DocumentCategory[]>(path)}
        addLabel={t("addCategory")}
        createItem={() => ({ name: "" })}
        itemLabel={({ name }) => name}
        renderItem={(_, row) => <SettingRow path={[...path, row]} members={members} />}
      />
    </>
  );
}
