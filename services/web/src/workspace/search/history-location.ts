// The place within the view "All", and its link in the page's address. The link is a fragment, so
// that searched names reach no log of a server.

import { useEffect } from "preact/hooks";
import { ObservableStore, useStore } from "../../ui/observable-store";
import type { ConsoleStore } from "../inbox/console-store";
import { type ChatFilter, filterFromQuery, filterToQuery } from "./chat-filter";

export type HistoryPlace =
  | { page: "chats" | "customers"; filter: ChatFilter }
  | { page: "customer"; visitorId: string };

const LINK_PATTERN = /^#(?:(chats|customers)(?:\?(.*))?|(chat|customer)\/([\da-f-]{36}))$/;

class HistoryLocation extends ObservableStore {
  place: HistoryPlace = { page: "chats", filter: {} };

  goTo(place: HistoryPlace): void {
    this.place = place;
    this.notifyChange();
  }
}

export const historyLocation = new HistoryLocation();

export function placeLink(place: HistoryPlace): string {
  if (place.page === "customer") return `#customer/${place.visitorId}`;
  return `#${place.page}?${filterToQuery(place.filter)}`.replace(/\?$/, "");
}

export function chatLink(conversationId: string): string {
  return `#chat/${conversationId}`;
}

/** Shows what the page's address names, and keeps the address current. */
export function useHistoryLinks(store: ConsoleStore): void {
  const { place } = useStore(historyLocation);
  const { isLoaded, view, selectedChatId } = store;
  const link = view !== "all" ? "" : selectedChatId ? chatLink(selectedChatId) : placeLink(place);

  useEffect(() => {
    if (!isLoaded) return;
    const followAddress = () => {
      if (!location.hash && store.view === "all") store.showView("mine");
      else followLink(store, location.hash);
    };
    followLink(store, location.hash);
    addEventListener("hashchange", followAddress);
    return () => removeEventListener("hashchange", followAddress);
  }, [store, isLoaded]);

  useEffect(() => {
    if (!store.isLoaded || link === location.hash) return;
    const address = location.pathname + location.search + link;
    // Typing in a filter must not fill the browser's history.
    if (link.split("?")[0] === location.hash.split("?")[0]) history.replaceState(null, "", address);
    else history.pushState(null, "", address);
  }, [store, link]);
}

function followLink(store: ConsoleStore, link: string): void {
  const [isLink, page, query = "", kind, id = ""] = LINK_PATTERN.exec(link) ?? [];
  if (!isLink) return;
  store.showView("all");
  if (page === "chats" || page === "customers") {
    historyLocation.goTo({ page, filter: filterFromQuery(query) });
  } else if (kind === "customer") historyLocation.goTo({ page: "customer", visitorId: id });
  else store.openConversation(id, 0);
}
