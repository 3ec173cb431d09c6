// Everything that keeps unwanted messages out: the check of new visitors, blocks and the email filter.

import KeptOutList from "../../../channels/kept-out/kept-out-list";
import { useStaffStore } from "../../../store/use-workspace";
import { MailboxCard } from "../../channels/email/mailbox-card";
import { Card, Page, Setting } from "../../kit";
import { t } from "../../texts";
import { BlockedCard } from "../people/blocked-card";

export default function SpamPage() {
  const { isAdministrator } = useStaffStore();
  return (
    <Page title={t("page.spam")}>
      {isAdministrator && (
        <Card title={t("spamCheck")}>
          <Setting path={["proof_of_work_bits"]} />
        </Card>
      )}
      <BlockedCard />
      <MailboxCard onlyProblems />
      <Card title={t("filteredEmails")}>
        <KeptOutList />
      </Card>
    </Page>
  );
}
