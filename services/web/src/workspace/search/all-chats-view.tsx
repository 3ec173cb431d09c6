// The view "All": finds any chat or customer of the site.

import "./history.css";
import { useStore } from "../../ui/observable-store";
import type { ConsoleStore } from "../inbox/console-store";
import { ChatSearch } from "./chat-search";
import { CustomerList, CustomerPage } from "./customers";
import { historyLocation, placeLink } from "./history-location";
import { t } from "./texts";

export function AllChatsView({ store }: { store: ConsoleStore }) {
  const { place } = useStore(historyLocation);
  const currentTab = place.page === "chats" ? "chats" : "customers";
  if (!store.isLoaded) return null;
  return (
    <div class="history">
      <header>
        <h1>{t(`title.${currentTab}`)}</h1>
        <nav aria-label={t("chatsOrCustomers")}>
          {(["chats", "customers"] as const).map((page) => (
            <a
              key={page}
              href={placeLink({ page, filter: {} })}
              aria-current={page === currentTab ? "page" : undefined}
            >
              {t(`tab.${page}`)}
            </a>
          ))}
        </nav>
      </header>
      {place.page === "chats" && <ChatSearch store={store} filter={place.filter} />}
      {place.page === "customers" && <CustomerList store={store} filter={place.filter} />}
      {place.page === "customer" && (
        <CustomerPage key={place.visitorId} store={store} visitorId={place.visitorId} />
      )}
    </div>
  );
}

/** Opens the search from any view, and focuses its field as soon as that is drawn. */
export function openChatSearch(store: ConsoleStore): void {
  if (historyLocation.place.page !== "chats") historyLocation.goTo({ page: "chats", filter: {} });
  store.showView("all");
  requestAnimationFrame(() => {
    const field = document.querySelector<HTMLInputElement>(".history-search input");
    field?.focus();
    field?.select();
  });
}
