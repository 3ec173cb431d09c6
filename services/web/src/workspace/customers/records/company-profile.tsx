// The page of one company: the record, the members and their conversations.

import type { ApiRequest, Company, Customer } from "@frontdesk/client/api";
import { PlusIcon, Trash2Icon, XIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { priorityText, titleOf } from "../../conversations/tickets/ticket-texts";
import { Avatar, Button, Card, FormDialog, LoadFailure, Loading, Menu, Page } from "../../kit";
import { navigate, routeHref, usePageTitle } from "../../navigation/router";
import { describeFailure } from "../../problems/problem-texts";
import { getRecordName } from "../../store/chat/customer-name";
import { type PagedAnswer, usePagedAnswer } from "../../store/paged-answer";
import { useQuery, useStaffStore } from "../../store/use-workspace";
import { splitDomains } from "./company-dialogs";
import { companyHref } from "./company-property";
import { saveCustomer } from "./customer-actions";
import { AddAttribute, AttributeRows } from "./customer-details";
import { CustomerChooser } from "./customer-dialogs";
import { ConversationLink } from "./customer-history";
import { EditableProperty, InlineField } from "./property-rows";
import { updateRecord } from "./record-update";
import { t } from "./texts";

export function CompanyProfile({ companyId }: { companyId: string }) {
  const answer = useQuery("GetCompany", { companyId });
  const company = answer.data;
  const title = company?.name ?? t("company");
  usePageTitle(title);
  return (
    <Page
      wide
      title={title}
      back={{ href: companyHref(), label: t("companies") }}
      leading={company && <Avatar name={title} size="xl" />}
      actions={company && <CompanyActions company={company} />}
    >
      <LoadFailure {...answer} />
      {answer.isLoading && <Loading />}
      {company && (
        <div class="customer-profile">
          <Card title={t("details")}>
            <CompanyDetails company={company} reload={answer.reload} />
          </Card>
          {/* Other domains bring other members. */}
          <MembersAndConversations key={company.domains?.join()} companyId={companyId} />
        </div>
      )}
    </Page>
  );
}

function CompanyActions({ company: { companyId = "", name = "" } }: { company: Company }) {
  const store = useStaffStore();
  const [isDeleting, setDeleting] = useState(false);
  if (!store.isSupervisor) return null;

  const remove = async () => {
    await store.call("DeleteCompany", { companyId });
    navigate(companyHref(), { replace: true });
  };
  return (
    <>
      <a class="secondary" href={routeHref(["reports"], { filter: `company=${name}` })}>
        {t("companyReport")}
      </a>
      <Menu
        label={t("moreActions")}
        items={[
          {
            label: t("deleteCompany"),
            Icon: Trash2Icon,
            danger: true,
            run: () => setDeleting(true),
          },
        ]}
      />
      {isDeleting && (
        <FormDialog
          title={name}
          submitLabel={t("deleteCompany")}
          danger
          submit={remove}
          close={() => setDeleting(false)}
        >
          <p>{t("deleteCompanyHelp")}</p>
        </FormDialog>
      )}
    </>
  );
}

function CompanyDetails({ company, reload }: { company: Company; reload(): unknown }) {
  const store = useStaffStore();
  const { companyId = "", domains = [] } = company;
  const save = async (edits: Omit<ApiRequest<"UpdateCompany">, "companyId">) => {
    const update = (expectedVersion?: string) =>
      store.call("UpdateCompany", { ...edits, companyId, expectedVersion });
    const read = async () => {
      const current = await store.call("GetCompany", { companyId });
      await reload();
      return current;
    };
    try {
      await updateRecord(company, edits, update, read);
      await reload();
      return true;
    } catch (error) {
      store.showToast(describeFailure(error));
      return false;
    }
  };
  const bind = (field: "name" | "externalId" | "priority" | "note") => ({
    label: t(field === "note" ? "companyNote" : field),
    value: company[field],
    placeholder: t("add"),
    save: (value: string) => save({ [field]: value }),
  });
  const priorities = (store.welcome?.priorities ?? []).map(
    (one) => [one.name, titleOf(one)] as const,
  );
  return (
    <fieldset class="customer-details" disabled={!store.mayEdit}>
      <dl class="properties">
        <EditableProperty {...bind("name")} maxLength={200} />
        <EditableProperty
          label={t("domains")}
          value={domains.join(", ")}
          placeholder={t("add")}
          save={(text) => save({ removeDomains: domains, addDomains: splitDomains(text) })}
        />
        <EditableProperty
          {...bind("priority")}
          label={t("companyPriority")}
          choices={[["", priorityText(store.welcome, 0)], ...priorities]}
        />
        <EditableProperty {...bind("externalId")} />
        <AttributeRows record={company} save={save} />
      </dl>
      {priorities.length === 0 && store.isAdministrator && (
        <a class="caption" href={routeHref(["settings", "fields"])}>
          {t("createPriorities")}
        </a>
      )}
      <AddAttribute save={save} />
      <InlineField
        {...bind("note")}
        key={companyId}
        draftOf={{ companyId }}
        type="lines"
        placeholder={t("companyNoteHint")}
      />
    </fieldset>
  );
}

function MembersAndConversations({ companyId }: { companyId: string }) {
  const store = useStaffStore();
  const [isAdding, setAdding] = useState(false);
  const members = usePagedAnswer("ListCompanyMembers", { companyId, pageSize: 20 });
  const history = usePagedAnswer("ListConversations", { companyId, pageSize: 10 });
  const customers = members.pages.flatMap((page) => page.customers ?? []);
  const conversations = history.pages.flatMap((page) => page.conversations ?? []);
  const move = async (customer: Customer | undefined, to: string) => {
    setAdding(false);
    await saveCustomer(store, customer?.customerId ?? "", { companyId: to });
    members.reload();
    history.reload();
  };
  return (
    <div class="stack">
      <Card
        title={t("conversations")}
        actions={<a href={routeHref(["inbox", "any"], { companyId })}>{t("openInInbox")}</a>}
      >
        <div class="customer-history">
          {conversations.map((conversation) => (
            <ConversationLink
              key={conversation.conversationId}
              hit={{ conversation, excerpt: [{ text: conversation.preview }] }}
              person={conversation.visitor?.name}
            />
          ))}
          <ListEnd answer={history} count={conversations.length} />
        </div>
      </Card>
      <Card
        title={t("members")}
        actions={
          store.mayEdit && (
            <Button class="secondary small" onClick={() => setAdding(true)}>
              <PlusIcon /> {t("addMember")}
            </Button>
          )
        }
      >
        <ul class="row-list">
          {customers.map((customer) => (
            <MemberRow
              key={customer.customerId}
              customer={customer}
              remove={() => move(customer, "none")}
            />
          ))}
        </ul>
        <ListEnd answer={members} count={customers.length} />
      </Card>
      {isAdding && (
        <CustomerChooser
          title={t("addMember")}
          label={t("search")}
          choose={(customer) => move(customer, companyId)}
          close={() => setAdding(false)}
        />
      )}
    </div>
  );
}

function MemberRow({ customer, remove }: { customer: Customer; remove(): void }) {
  const { mayEdit } = useStaffStore();
  const name = getRecordName(customer);
  return (
    <li>
      <Avatar name={name} />
      <span class="row-text">
        <a class="truncated" href={routeHref(["customers", customer.customerId])}>
          {name}
        </a>
        <span class="caption truncated">{customer.addresses?.[0]?.address}</span>
      </span>
      {mayEdit && (
        <Button class="icon-button small" aria-label={t("removeMember", { name })} onClick={remove}>
          <XIcon />
        </Button>
      )}
    </li>
  );
}

function ListEnd({ answer, count }: { answer: PagedAnswer<unknown>; count: number }) {
  if (answer.error) return <LoadFailure {...answer} />;
  if (answer.loadMore)
    return (
      <Button class="secondary small" onClick={answer.loadMore}>
        {t("showMore")}
      </Button>
    );
  if (count > 0) return null;
  return answer.isLoading ? <Loading rows={2} /> : <p class="muted">{t("noneSoFar")}</p>;
}
