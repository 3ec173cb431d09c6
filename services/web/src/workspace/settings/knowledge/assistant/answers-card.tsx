// Whether the assistant answers outright. The owner sees the site's own figure beside that choice.

import { useEffect } from "preact/hooks";
import { LoadFailure } from "../../../kit";
import { ProofNotice } from "../../../knowledge/questions/proof-notice";
import { routeHref } from "../../../navigation/router";
import { useQuery } from "../../../store/use-workspace";
import { Card, Setting } from "../../kit";
import { useDocument } from "../../settings-store";
import { t } from "../../texts";

export function AnswersCard() {
  const { assistant } = useDocument().saved;
  const { data, error, reload } = useQuery("GetAssistantAccuracy", {});
  useEffect(() => {
    if (data) reload();
  }, [assistant?.precision, assistant?.answers_without_proof]);

  const sort = (
    <a class="secondary" href={routeHref(["articles", "sort"])}>
      {t("sortQuestions")}
    </a>
  );
  return (
    <Card title={t("assistantAnswers")}>
      <LoadFailure error={error} reload={reload} />
      {data && <ProofNotice accuracy={data} action={sort} />}
      <Setting path={["assistant", "precision"]} />
      <Setting path={["assistant", "answers_without_proof"]} />
    </Card>
  );
}
