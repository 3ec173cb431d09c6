// The list of customers, and the page of one customer.

import type { ApiResponse } from "@frontdesk/client/api";
import { useEffect, useState } from "preact/hooks";
import { Avatar } from "../../ui/avatar";
import type { ConsoleStore } from "../inbox/console-store";
import type { ChatFilter } from "./chat-filter";
import { ChatHitRow, StartTime } from "./chat-hit";
import { historyLocation, placeLink } from "./history-location";
import { usePagedAnswer } from "./paged-answer";
import { ResultList } from "./result-list";
import { SearchField } from "./search-field";
import { t } from "./texts";

type Customer = ApiResponse<"GetCustomer">;

export function CustomerList({ store, filter }: { store: ConsoleStore; filter: ChatFilter }) {
  const answer = usePagedAnswer(store.session, "ListCustomers", { query: filter.q ?? "" });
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
          <CustomerRow key={customer.customerId} store={store} customer={customer} />
        ))}
      />
    </>
  );
}

function CustomerRow({ store, customer }: { store: ConsoleStore; customer: Customer }) {
  const { customerId: visitorId = "", name, addresses = [], externalId, createdAt } = customer;
  return (
    <li>
      <a class="history-row" href={placeLink({ page: "customer", visitorId })}>
        <Avatar name={name} />
        <span class="history-row-text">
          <span class="history-row-title">
            <strong dir="auto">{customer.displayName || t("visitor")}</strong>
            <StartTime store={store} startedAt={createdAt} />
          </span>
          <span class="history-row-facts muted">
            {externalId && (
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
  const answer = usePagedAnswer(store.session, "SearchConversations", { customerId: visitorId });
  const [customer, setCustomer] = useState<Customer>();
  useEffect(() => {
    // The list below reports a failure.
    store.session.call("GetCustomer", { customerId: visitorId }).then(setCustomer, () => {});
  }, [visitorId]);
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

function CustomerCard({ customer }: { customer: Customer }) {
  const { name, addresses = [], externalId } = customer;
  return (
    <div class="customer-card">
      <Avatar name={name} />
      <div>
        <h2 dir="auto">{customer.displayName || t("visitor")}</h2>
        <p class="muted">{externalId ? t("signedInAs", { id: externalId }) : t("notSignedIn")}</p>
        {addresses.map(({ address, proven }) => (
          <p key={address}>
            {address}{" "}
            <span class="history-badge" data-kind={proven ? "assigned" : "unverified"}>
              {proven ? t("verified") : t("notVerified")}
            </span>
          </p>
        ))}
      </div>
    </div>
  );
}
