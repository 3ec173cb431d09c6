// The settings of the whole site: its name, its languages, and who gets in.

import { Card, Page, Setting } from "../kit";
import { t } from "../texts";

export default function GeneralPage() {
  return (
    <Page title={t("page.general")} description={t("generalIntro")}>
      <Card title={t("yourSite")}>
        <Setting path={["title"]} />
        <Setting path={["languages"]} />
      </Card>
      <Card title={t("group.team")}>
        <Setting path={["require_two_factor"]} />
        <Setting path={["limit_agents_to_own_queues"]} />
        <Setting path={["away_after_missed"]} />
      </Card>
      <Card title={t("field.help_centre")}>
        <Setting path={["help_centre", "domain"]} />
      </Card>
      <Card title={t("spam")}>
        <Setting path={["proof_of_work_bits"]} />
      </Card>
    </Page>
  );
}
