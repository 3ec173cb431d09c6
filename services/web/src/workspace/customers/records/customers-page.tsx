// The list of customers at `#/customers`, or one customer at `#/customers/ID`. Companies are below it.

import "./customers.css";
import type { Customer } from "@frontdesk/client/api";
import { Building2Icon, PlusIcon, SearchXIcon, UsersIcon } from "lucide-preact";
import { useRef, useState } from "preact/hooks";
import { addressTitle, ChannelIcon } from "../../channels/messengers/site-channels";
import { CsvMenu } from "../../integrations/import-export/csv-menu";
import {
  Avatar,
  Button,
  EmptyState,
  LoadFailure,
  Loading,
  Page,
  SearchField,
  Table,
} from "../../kit";
import { useCommands } from "../../navigation/commands";
import { navigate, routeHref, usePageTitle, useRoute } from "../../navigation/router";
import { getRecordName } from "../../store/chat/customer-name";
import { usePagedAnswer } from "../../store/paged-answer";
import { useStaffStore } from "../../store/use-workspace";
import { VerificationMark } from "../addresses/verification-mark";
import { CompanyList } from "./company-list";
import { CompanyProfile } from "./company-profile";
import { companyHref } from "./company-property";
import { NewCustomerDialog } from "./customer-dialogs";
import { formatDate } from "./customer-history";
import { CustomerProfile } from "./customer-profile";
import { t } from "./texts";

/** Each shows only if a listed customer has a value. */
const OPTIONAL_COLUMNS = ["company", "phone", "externalId", "note"] as const;
type OptionalColumn = (typeof OPTIONAL_COLUMNS)[number];

export default function CustomersPage() {
  const { path, query } = useRoute();
  const [id, companyId] = path;
  if (id === "companies" && companyId)
    return <CompanyProfile key={companyId} companyId={companyId} />;
  if (id === "companies") return <CompanyList query={query.get("q") ?? ""} />;
  return id ? <CustomerProfile key={id} id={id} /> : <CustomerList query={query.get("q") ?? ""} />;
}

function CustomerList({ query }: { query: string }) {
  const { mayEdit, mayPick } = useStaffStore();
  const [isCreating, setCreating] = useState(false);
  const field = useRef<HTMLInputElement>(null);
  const answer = usePagedAnswer("ListCustomers", { query, pageSize: 50 });
  const customers = answer.pages.flatMap((page) => page.customers ?? []);
  const columns = OPTIONAL_COLUMNS.filter((column) => customers.some((one) => one[column]));
  const isEmpty = customers.length === 0 && !answer.error && !answer.loadMore;
  const title = t("customers");
  const create = () => setCreating(true);
  const search = (q: string) =>
    navigate(routeHref(["customers"], q ? { q } : {}), { replace: true });
  usePageTitle(title);
  useCommands(title, [
    mayPick && { id: "new-customer", title: t("newCustomer"), Icon: PlusIcon, run: create },
    { id: "search-customers", title: t("search"), keys: ["f"], run: () => field.current?.focus() },
  ]);
  return (
    <Page
      wide
      title={title}
      actions={
        <>
          <CsvMenu kind="customers" onImported={answer.reload} />
          {mayPick && (
            <Button class="primary" onClick={create}>
              <PlusIcon /> {t("newCustomer")}
            </Button>
          )}
        </>
      }
    >
      <div class="customer-list stack" aria-busy={answer.isLoading}>
        <div class="cluster">
          <SearchField
            label={t("search")}
            placeholder={t("searchHint")}
            value={query}
            maxLength={80}
            inputRef={field}
            onInput={search}
          />
          {(mayPick || !mayEdit) && (
            <a class="secondary" href={companyHref()}>
              <Building2Icon /> {t("companies")}
            </a>
          )}
        </div>
        {customers.length > 0 && (
          <Table
            label={title}
            columns={(["name", "contact", ...columns, "added"] as const).map((one) => t(one))}
          >
            {customers.map((customer) => (
              <CustomerRow key={customer.customerId} customer={customer} columns={columns} />
            ))}
          </Table>
        )}
        {isEmpty && answer.isLoading && <Loading rows={8} />}
        {isEmpty && !answer.isLoading && (
          <EmptyState
            title={t(query ? "noMatch" : "noCustomers")}
            Icon={query ? SearchXIcon : UsersIcon}
          >
            {t(query ? "noMatchHelp" : "noCustomersHelp")}
          </EmptyState>
        )}
        <LoadFailure {...answer} />
        {answer.loadMore && <Button onClick={answer.loadMore}>{t("showMore")}</Button>}
      </div>
      {isCreating && <NewCustomerDialog close={() => setCreating(false)} />}
    </Page>
  );
}

function CustomerRow({ customer, columns }: { customer: Customer; columns: OptionalColumn[] }) {
  const name = getRecordName(customer);
  const { addresses = [] } = customer;
  const first = addresses.find(({ channel }) => channel === "email") ?? addresses[0];
  return (
    <tr>
      <th scope="row">
        <a class="row-link cluster" href={routeHref(["customers", customer.customerId ?? ""])}>
          <Avatar name={name} size="sm" />
          <bdi class="truncated">{name}</bdi>
        </a>
      </th>
      <td>
        <span class="customer-address">
          {first && <ChannelIcon name={first.channel} />}
          <span class="truncated">{addressTitle(first)}</span>
          {first && <VerificationMark verification={first.verification} />}
          {addresses.length > 1 && <span class="badge">+{addresses.length - 1}</span>}
        </span>
      </td>
      {columns.map((column) => (
        <td key={column} class="truncated">
          {column === "company" ? customer.company?.name : customer[column]}
        </td>
      ))}
      <td>{formatDate(customer.createdAt)}</td>
    </tr>
  );
}
