// The address after `#/` names the page, such as `#/inbox/mine/ID?tags=refund`. Browsers send that
// part to no server, so searches stay out of logs, and a proxy may serve Frontdesk below any path.

import { useLayoutEffect } from "preact/hooks";
import { ObservableStore, useStore } from "../../ui/observable-store";

export interface Route {
  feature: string;
  /** The decoded segments after the feature. */
  path: string[];
  query: URLSearchParams;
}

type QueryValue = string | number | boolean;
type RouteQuery = URLSearchParams | Record<string, QueryValue | readonly QueryValue[] | undefined>;

class Navigation extends ObservableStore {
  hash = "";
  route = parseRoute("");
  title = "";
  readonly announce = () => this.notifyChange();
}

const navigation = new Navigation();
globalThis.addEventListener?.("hashchange", navigation.announce);

export function parseRoute(hash: string): Route {
  const [, path = "", query] = /^#\/([^?]*)(.*)$/s.exec(hash) ?? [];
  const [feature = "inbox", ...rest] = path.split("/").filter(Boolean).map(decodeSegment);
  return { feature, path: rest, query: new URLSearchParams(query) };
}

function decodeSegment(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

/** The same object for as long as the address stays. */
export function currentRoute(): Route {
  const { hash } = location;
  if (hash !== navigation.hash) Object.assign(navigation, { hash, route: parseRoute(hash) });
  return navigation.route;
}

export function useRoute(): Route {
  useStore(navigation);
  return currentRoute();
}

/** Leaves out empty segments and values. */
export function routeHref(path: readonly (string | undefined)[], query: RouteQuery = {}): string {
  const parameters = new URLSearchParams();
  for (const [name, values] of query instanceof URLSearchParams ? query : Object.entries(query))
    for (const value of [values ?? []].flat())
      if (value !== "") parameters.append(name, `${value}`);
  // `encodeURIComponent` throws at half a surrogate pair.
  const encode = (segment = "") => encodeURIComponent(segment.replace(/\p{Surrogate}/gu, ""));
  return `#/${path.filter(Boolean).map(encode).join("/")}?${parameters}`.replace(/\?$/, "");
}

/** Keeps the view and the filters if the inbox is open. */
export function conversationHref(id: string): string {
  const { feature, path, query } = currentRoute();
  if (feature !== "inbox") return routeHref(["inbox", "all", id]);
  return routeHref(["inbox", path[0] ?? "mine", id], query);
}

/** The tag of a notification is an address, or the id of a conversation. */
export const notificationHref = (tag: string) => (tag[0] === "#" ? tag : conversationHref(tag));

export function navigate(href: string, { replace = false } = {}): void {
  if (href === location.hash) return;
  history[replace ? "replaceState" : "pushState"](null, "", href);
  navigation.announce();
}

/** Names the browser's tab. The shell adds the number of things that wait. */
export function usePageTitle(title: string | undefined): void {
  useLayoutEffect(() => {
    if (!title) return;
    navigation.title = title;
    navigation.announce();
    return () => {
      if (navigation.title === title) navigation.title = "";
      navigation.announce();
    };
  }, [title]);
}

export function useCurrentPageTitle(): string {
  return useStore(navigation).title;
}
