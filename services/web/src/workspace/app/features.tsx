// The features of the workspace, in the order of the rail. Each is downloaded when first opened.

import {
  ActivityIcon,
  BookOpenIcon,
  ChartColumnIcon,
  ClipboardCheckIcon,
  InboxIcon,
  MessagesSquareIcon,
  SearchIcon,
  SettingsIcon,
  UsersRoundIcon,
} from "lucide-preact";
import type { ComponentType } from "preact";
import { Loading } from "../kit";
import { lazyComponent } from "./lazy";

export interface Feature {
  /** The first segment of its addresses. */
  name:
    | "inbox"
    | "search"
    | "rooms"
    | "customers"
    | "articles"
    | "reviews"
    | "live"
    | "reports"
    | "settings";
  Icon: ComponentType;
  /** The rail lists the features that have a shortcut. */
  keys?: string;
  needsSupervisor?: boolean;
  Page: ReturnType<typeof lazyPage>;
}

const lazyPage = (load: () => Promise<ComponentType>) => lazyComponent(load, <Loading />);

export const InboxPage = lazyPage(async () => (await import("../inbox/inbox-page")).InboxPage);
const SearchPage = lazyPage(async () => (await import("../search/search-page")).SearchPage);
const CustomersPage = lazyPage(
  async () => (await import("../customers/customers-page")).CustomersPage,
);
const ArticlesPage = lazyPage(async () => (await import("../articles/articles-page")).ArticlesPage);
const ReviewsPage = lazyPage(async () => (await import("../reviews/reviews-page")).ReviewsPage);
const RoomsPage = lazyPage(async () => (await import("../rooms/rooms-page")).RoomsPage);
const LivePage = lazyPage(async () => (await import("../live/live-page")).LivePage);
const ReportsPage = lazyPage(async () => (await import("../reports/reports-page")).ReportsPage);
const SettingsPage = lazyPage(async () => (await import("../settings/settings-page")).SettingsPage);

export const FEATURES: readonly Feature[] = [
  { name: "inbox", Icon: InboxIcon, keys: "g i", Page: InboxPage },
  { name: "search", Icon: SearchIcon, Page: SearchPage },
  { name: "rooms", Icon: MessagesSquareIcon, keys: "g t", Page: RoomsPage },
  { name: "customers", Icon: UsersRoundIcon, keys: "g c", Page: CustomersPage },
  { name: "articles", Icon: BookOpenIcon, keys: "g h", Page: ArticlesPage },
  { name: "reviews", Icon: ClipboardCheckIcon, keys: "g q", Page: ReviewsPage },
  { name: "live", Icon: ActivityIcon, keys: "g l", needsSupervisor: true, Page: LivePage },
  { name: "reports", Icon: ChartColumnIcon, keys: "g r", needsSupervisor: true, Page: ReportsPage },
  { name: "settings", Icon: SettingsIcon, keys: "g s", needsSupervisor: true, Page: SettingsPage },
];
