// The page of one customer: the record, the conversations and the ratings.

import type { Customer } from "@frontdesk/client/api";
import { DownloadIcon, MergeIcon, SquarePenIcon, Trash2Icon, UserRoundXIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { Avatar, Button, Card, EmptyState, LoadFailure, Loading, Menu, Page } from "../../kit";
import { useCommands } from "../../navigation/commands";
import { lazyComponent } from "../../navigation/lazy";
import { routeHref, usePageTitle } from "../../navigation/router";
import { getRecordName } from "../../store/chat/customer-name";
import { useStaffStore, useWorkspace } from "../../store/use-workspace";
import { CustomerCard } from "../customer-cards";
import { CustomerDetails } from "./customer-details";
import { MergeDialog } from "./customer-dialogs";
import { CustomerConversations, formatDate, RatingsCard } from "./customer-history";
import { EraseDialog, ExportDialog } from "./privacy-dialogs";
import { t } from "./texts";
import { useCustomer } from "./use-customer";

const NewConversationDialog = lazyComponent(
  () => import("../../conversations/composer/new-conversation-dialog"),
);
const DIALOGS = {
  write: NewConversationDialog,
  merge: MergeDialog,
  export: ExportDialog,
  erase: EraseDialog,
};

export function CustomerProfile({ id }: { id: string }) {
  const { customer, error, isMissing, reload } = useCustomer(id);
  const cards = useWorkspace().team?.cards ?? [];
  const title = customer ? getRecordName(customer) : t("customer");
  const back = { href: routeHref(["customers"]), label: t("customers") };
  usePageTitle(title);
  if (!customer) {
    return (
      <Page wide title={title} back={back}>
        {isMissing ? (
          <EmptyState title={t("missing")} Icon={UserRoundXIcon}>
            {t("missingHelp")}
          </EmptyState>
        ) : (
          <LoadFailure error={error} reload={reload} />
        )}
        {!error && <Loading />}
      </Page>
    );
  }
  return (
    <Page
      wide
      title={title}
      back={back}
      description={t("addedOn", { date: formatDate(customer.createdAt) })}
      leading={<Avatar name={title} size="xl" />}
      actions={<ProfileActions customer={customer} />}
    >
      <div class="customer-profile">
        <Card title={t("details")}>
          <CustomerDetails id={id} customer={customer} />
        </Card>
        {/* A merge or a verified address brings further conversations. */}
        <div class="stack" key={customer.visitorIds?.join()}>
          <Card title={t("conversations")}>
            <CustomerConversations id={id} />
          </Card>
          {cards.map((card) => (
            <Card key={card.name} title={card.title}>
              <CustomerCard name={card.name} customer={customer} />
            </Card>
          ))}
          <RatingsCard id={id} />
        </div>
      </div>
    </Page>
  );
}

function ProfileActions({ customer }: { customer: Customer }) {
  const store = useStaffStore();
  const [dialog, setDialog] = useState<keyof typeof DIALOGS>();
  const OpenDialog = dialog && DIALOGS[dialog];
  const items = [
    store.mayPick && { label: t("mergeWith"), Icon: MergeIcon, run: () => setDialog("merge") },
    store.isAdministrator && {
      label: t("exportCustomer"),
      Icon: DownloadIcon,
      run: () => setDialog("export"),
    },
    store.isAdministrator && {
      label: t("eraseCustomer"),
      Icon: Trash2Icon,
      danger: true,
      run: () => setDialog("erase"),
    },
  ];
  useCommands(
    t("customer"),
    items.map((item) => item && { ...item, id: item.label, title: item.label }),
  );
  if (!store.mayEdit) return null;
  return (
    <>
      <Button class="primary" onClick={() => setDialog("write")}>
        <SquarePenIcon /> {t("newConversation")}
      </Button>
      {store.mayPick && <Menu label={t("moreActions")} items={items} />}
      {OpenDialog && <OpenDialog customer={customer} close={() => setDialog(undefined)} />}
    </>
  );
}
