// The list of customers, and the page of one customer.

import type { ApiResponse } from "@frontdesk/client/api";
import { Avatar } from "../../ui/avatar";
import type { ConsoleStore } from "../console-store";
import type { ChatFilter } from "./chat-filter";
import { ChatHitRow, StartTime } from "./chat-hit";
import { historyLocation, placeLink } from "./history-location";
import { usePagedAnswer } from "./paged-answer";
import { ResultList } from "./result-list";
import { SearchField } from "./search-field";
import { t } from "./texts";

type CustomerProfile = NonNullable<ApiResponse<"GetCustomer">["customer"]>;

function customerName({ name, addresses, customerId }: CustomerProfile): string {
  return name || addresses?.[0]?.address || customerId || t("visitor");
}

export function CustomerList({ store, filter }: { store: ConsoleStore; filter: ChatFilter }) {
  const answer = usePagedAnswer(store.session, "ListCustomers", { name: filter.q ?? "" });
  const customers = answer.pages.flatMap((page) => page.customers ?? []);
  return (
    <>
      <SearchField
        label={t("searchCustomers")}
        placeholder={t("searchCustomersHint")}
        value={filter.q}
        onChange={(q) => historyLocation.goTo({ page: "customers", filter: { q } })}
        onSubmit={answer.reload}
      />
      <ResultList
        answer={answer}
        label={t("foundCustomers")}
        emptyText={filter.q ? t("noCustomersFound") : t("noCustomersYet")}
        rows={customers.map((customer) => (
          <CustomerRow key={customer.visitorId} store={store} customer={customer} />
        ))}
      />
    </>
  );
}

function CustomerRow({ store, customer }: { store: ConsoleStore; customer: CustomerProfile }) {
  const { visitorId = "", name, addresses = [], customerId, lastStartedAt } = customer;
  return (
    <li>
      <a class="history-row" href={placeLink({ page: "customer", visitorId })}>
        <Avatar name={name} />
        <span class="history-row-text">
          <span class="history-row-title">
            <strong dir="auto">{customerName(customer)}</strong>
            <StartTime store={store} startedAt={lastStartedAt} />
          </span>
          <span class="history-row-facts muted">
            {customerId && (
              <span class="history-badge" data-kind="assigned">
                {t("signedIn")}
              </span>
            )}
            {addresses.map(({ address }) => address).join(" · ") || t("noAddress")}
          </span>
        </span>
      </a>
    </li>
  );
}

export function CustomerPage({ store, visitorId }: { store: ConsoleStore; visitorId: string }) {
  const answer = usePagedAnswer(store.session, "GetCustomer", { visitorId });
  const customer = answer.pages[0]?.customer;
  const hits = answer.pages.flatMap((page) => page.hits ?? []);
  return (
    <>
      {customer && <CustomerCard customer={customer} />}
      <ResultList
        answer={answer}
        label={t("customerChats")}
        emptyText={t("noCustomerChats")}
        rows={hits.map((hit) => (
          <ChatHitRow key={hit.conversation?.conversationId} store={store} hit={hit} />
        ))}
      />
      {hits.some((hit) => hit.unverified) && (
        <p class="history-footnote muted">{t("sameAddressHint")}</p>
      )}
    </>
  );
}

function CustomerCard({ customer }: { customer: CustomerProfile }) {
  const { name, addresses = [], customerId } = customer;
  return (
    <div class="customer-card">
      <Avatar name={name} />
      <div>
        <h2 dir="auto">{customerName(customer)}</h2>
        <p class="muted">{customerId ? t("signedInAs", { id: customerId }) : t("notSignedIn")}</p>
        {addresses.map(({ address, verified }) => (
          <p key={address}>
            {address}{" "}
            <span class="history-badge" data-kind={verified ? "assigned" : "unverified"}>
              {verified ? t("verified") : t("notVerified")}
            </span>
          </p>
        ))}
      </div>
    </div>
  );
}
