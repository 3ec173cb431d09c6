// The views of the inbox, with their titles. The server has those that have a count.

import type { View } from "@frontdesk/client/api";
import {
  AlarmClockIcon,
  AtSignIcon,
  BellIcon,
  BookmarkIcon,
  CircleCheckIcon,
  CircleDashedIcon,
  CircleUserRoundIcon,
  LayersIcon,
  MessageCircleOffIcon,
  OctagonAlertIcon,
  UsersRoundIcon,
} from "lucide-preact";
import { readStoredText, writeStoredText } from "../../../ui/browser-storage";
import type { StaffStore } from "../../store/staff-store";
import { t } from "./texts";

export const LIST_ORDERS = [
  "LIST_ORDER_ACTIVITY",
  "LIST_ORDER_WAITING",
  "LIST_ORDER_DUE",
  "LIST_ORDER_WAKING",
  "LIST_ORDER_UNSPECIFIED",
] as const;

const BUILT_IN_VIEWS = [
  { id: "mine", Icon: CircleUserRoundIcon, keys: "g m" },
  { id: "unassigned", Icon: CircleDashedIcon, keys: "g u" },
  { id: "mentions", Icon: AtSignIcon, keys: "g n" },
  { id: "following", Icon: BellIcon, query: { follower: "me" } },
  { id: "snoozed", Icon: AlarmClockIcon, keys: "g z" },
  { id: "all", Icon: LayersIcon, keys: "g a" },
  { id: "resolved", Icon: CircleCheckIcon, keys: "g e", query: { state: "LISTED_STATE_RESOLVED" } },
  { id: "missed", Icon: MessageCircleOffIcon, query: { outcome: "OUTCOME_MISSED" } },
  { id: "spam", Icon: OctagonAlertIcon, query: { outcome: "OUTCOME_SPAM" } },
  // Links from other pages add their own conditions to this one.
  { id: "any", Icon: LayersIcon, query: {}, isUnlisted: true },
] as const;

/** `query` is absent until the server has answered. Only a saved view has a `name`. */
export interface InboxView extends View {
  id: string;
  title: string;
  Icon: typeof LayersIcon;
  keys?: string;
  isUnlisted?: boolean;
}

export function listViews(store: StaffStore): InboxView[] {
  const views = store.views.all;
  const uselessIds = store.mayEdit ? ["unassigned", "missed"] : ["mine"];
  const builtIn = BUILT_IN_VIEWS.map((view) => ({
    ...view,
    ...views.find(({ viewId }) => viewId === view.id),
    title: t(`view.${view.id}`),
    ...(!store.mayPick && uselessIds.includes(view.id) && { isUnlisted: true }),
    ...(view.id === "following" && { isUnlisted: !store.welcome?.sendsEmail }),
  }));
  const saved = views.flatMap(({ viewId: id = "", ...view }) => {
    const Icon = view.shared ? UsersRoundIcon : BookmarkIcon;
    return view.name ? { query: {}, ...view, id, title: view.name, Icon } : [];
  });
  return [...builtIn, ...saved];
}

const orderKey = (view: InboxView) => `frontdesk:inbox:order:${view.id}`;

/** An order hides resolved conversations, so the browser keeps it only for views of one state. */
export function rememberOrder(view: InboxView, order: string): void {
  if (!view.name && view.query?.state) writeStoredText("localStorage", orderKey(view), order);
}

export function recallOrder(view: InboxView) {
  const stored = readStoredText("localStorage", orderKey(view));
  const order = LIST_ORDERS.find((order) => order === stored) ?? view.query?.order;
  return order === "LIST_ORDER_UNSPECIFIED" ? undefined : order;
}
