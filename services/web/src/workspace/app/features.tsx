// The features of the workspace, in the order of the rail. Each is downloaded when first opened.

import {
  ActivityIcon,
  BookOpenIcon,
  ChartColumnIcon,
  ClipboardCheckIcon,
  InboxIcon,
  SearchIcon,
  SettingsIcon,
  UsersRoundIcon,
} from "lucide-preact";
import { ROOMS_FEATURE } from "../rooms/feature";
import { type Feature, lazyPage } from "../store/feature";
import { t } from "./texts";

export const InboxPage = lazyPage(() => import("../inbox/inbox-page"));
const SearchPage = lazyPage(() => import("../search/search-page"));
const CustomersPage = lazyPage(() => import("../customers/customers-page"));
const ArticlesPage = lazyPage(() => import("../articles/articles-page"));
const ReviewsPage = lazyPage(() => import("../reviews/reviews-page"));
const LivePage = lazyPage(() => import("../live/live-page"));
const ReportsPage = lazyPage(() => import("../reports/reports-page"));
const SettingsPage = lazyPage(() => import("../settings/settings-page"));

export const FEATURES: readonly Feature[] = [
  { name: "inbox", title: t("feature.inbox"), Icon: InboxIcon, keys: "g i", Page: InboxPage },
  { name: "search", title: t("feature.search"), Icon: SearchIcon, Page: SearchPage },
  ROOMS_FEATURE,
  {
    name: "customers",
    title: t("feature.customers"),
    Icon: UsersRoundIcon,
    keys: "g c",
    Page: CustomersPage,
  },
  {
    name: "articles",
    title: t("feature.articles"),
    Icon: BookOpenIcon,
    keys: "g h",
    Page: ArticlesPage,
  },
  {
    name: "reviews",
    title: t("feature.reviews"),
    Icon: ClipboardCheckIcon,
    keys: "g q",
    Page: ReviewsPage,
  },
  {
    name: "live",
    title: t("feature.live"),
    Icon: ActivityIcon,
    keys: "g l",
    needsSupervisor: true,
    Page: LivePage,
  },
  {
    name: "reports",
    title: t("feature.reports"),
    Icon: ChartColumnIcon,
    keys: "g r",
    needsSupervisor: true,
    Page: ReportsPage,
  },
  {
    name: "settings",
    title: t("feature.settings"),
    Icon: SettingsIcon,
    keys: "g s",
    needsSupervisor: true,
    Page: SettingsPage,
    pushTexts: { health: t("healthProblem") },
  },
];
