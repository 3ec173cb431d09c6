// The emails that wait in the mailbox, and those that did not become messages.

import KeptOutList from "../../kept-out/kept-out-list";
import { Card, Page } from "../kit";
import { t as common } from "../texts";
import { MailboxCard } from "./mailbox-card";

export default function KeptOutPage() {
  return (
    <Page title={common("page.kept-out")}>
      <MailboxCard onlyProblems />
      <Card>
        <KeptOutList />
      </Card>
    </Page>
  );
}
