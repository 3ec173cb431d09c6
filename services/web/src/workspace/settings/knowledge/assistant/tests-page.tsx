// The assistant's tests, which here use the draft of the settings.

import { AssistantTests } from "../../../knowledge/assistant/assistant-tests";
import { Page } from "../../kit";
import { useDocument } from "../../settings-store";
import { t } from "../../texts";

export default function TestsPage() {
  const { draft, isDirty } = useDocument();
  return (
    <Page title={t("page.tests")} description={t("testsIntro")}>
      <AssistantTests draft={isDirty ? JSON.stringify(draft) : undefined} />
    </Page>
  );
}
