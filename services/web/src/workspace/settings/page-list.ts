// All settings pages in their groups. Each page loads when it is first opened.

import {
  BanIcon,
  BookOpenIcon,
  BotIcon,
  ClipboardCheckIcon,
  ClockIcon,
  CpuIcon,
  FlaskConicalIcon,
  GlobeIcon,
  HandIcon,
  HeartPulseIcon,
  HistoryIcon,
  ImportIcon,
  KeyRoundIcon,
  LayersIcon,
  ListChecksIcon,
  type LucideIcon,
  MailIcon,
  MailXIcon,
  MessageCircleIcon,
  MessagesSquareIcon,
  PhoneIcon,
  PlugZapIcon,
  RocketIcon,
  ShieldIcon,
  ShoppingBagIcon,
  SlidersHorizontalIcon,
  SplitIcon,
  SquareSlashIcon,
  TextCursorInputIcon,
  UsersIcon,
  WebhookIcon,
  ZapIcon,
} from "lucide-preact";
import { type LoadComponent, lazyComponent } from "../navigation/lazy";
import { t } from "./texts";

/** `rest` is the part of the address after the page's path. */
function page(path: string, Icon: LucideIcon, load: LoadComponent<{ rest: string }>) {
  return { path, Icon, title: t.optional(`page.${path}`) ?? path, View: lazyComponent(load) };
}

const GROUPS = {
  desk: [
    page("start", RocketIcon, () => import("./start/start-page")),
    page("general", SlidersHorizontalIcon, () => import("./general/general-page")),
    page("privacy", ShieldIcon, () => import("./general/privacy-page")),
    page("blocked", BanIcon, () => import("./people/blocked-page")),
    page("import", ImportIcon, () => import("./import/import-page")),
    page("health", HeartPulseIcon, () => import("./health/health-page")),
    page("history", HistoryIcon, () => import("./history/history-page")),
  ],
  channels: [
    page("widget", MessageCircleIcon, () => import("./widget/widget-page")),
    page("sites", GlobeIcon, () => import("./sites/sites-page")),
    page("email", MailIcon, () => import("./email/email-page")),
    page("kept-out", MailXIcon, () => import("./email/kept-out-page")),
    page("channels", MessagesSquareIcon, () => import("./channels/channels-page")),
    page("calls", PhoneIcon, () => import("./voice-calls/relay-page")),
    page("cards", ShoppingBagIcon, async () => ({
      default: (await import("./webhooks/webhooks-page")).CardsPage,
    })),
    page("keys", KeyRoundIcon, () => import("./sites/api-keys-page")),
    page("webhooks", WebhookIcon, async () => ({
      default: (await import("./webhooks/webhooks-page")).WebhooksPage,
    })),
  ],
  assistant: [
    page("assistant", BotIcon, () => import("./assistant/assistant-page")),
    page("knowledge", BookOpenIcon, () => import("./assistant/knowledge-page")),
    page("tests", FlaskConicalIcon, () => import("./assistant/tests-page")),
    page("actions", PlugZapIcon, () => import("./actions/actions-page")),
    page("models", CpuIcon, () => import("./models/models-page")),
  ],
  team: [
    page("people", UsersIcon, () => import("./people/people-page")),
    page("queues", LayersIcon, () => import("./queues/queues-page")),
    page("hours", ClockIcon, () => import("./queues/hours-page")),
    page("fields", TextCursorInputIcon, () => import("./fields/fields-page")),
    page("scorecards", ClipboardCheckIcon, () => import("./reviews/scorecards-page")),
  ],
  automation: [
    page("routes", SplitIcon, () => import("./rules/routes-page")),
    page("rules", ZapIcon, () => import("./rules/rules-page")),
    page("greetings", HandIcon, () => import("./rules/greetings-page")),
    page("questions", ListChecksIcon, () => import("./rules/questions-page")),
    page("replies", SquareSlashIcon, () => import("./rules/replies-page")),
  ],
};

/** The sections of the document that a page edits, besides the one of its own name. */
const SECTIONS: Record<string, string[]> = {
  general: [
    "title",
    "languages",
    "help_centre",
    "require_two_factor",
    "limit_agents_to_own_queues",
    "away_after_missed",
    "proof_of_work_bits",
  ],
  privacy: ["consent", "retention", "keep_card_numbers", "page_parameters", "file_extensions"],
  sites: ["origins", "identity"],
  people: ["agents"],
  queues: ["default_queue"],
  hours: ["calendars"],
  fields: ["priorities"],
  scorecards: ["weekly_reviews"],
};

export function pageOfSection(section: string): string {
  return Object.keys(SECTIONS).find((path) => SECTIONS[path]?.includes(section)) ?? section;
}

/** A supervisor gets the pages that work without the document. */
export function listPageGroups(role: { isAdministrator: boolean; isSupervisor: boolean }) {
  const mayOpen = (path: string) =>
    ["blocked", "health", "kept-out"].includes(path) ? role.isSupervisor : role.isAdministrator;
  const groups = Object.entries(GROUPS).map(([name, pages]) => ({
    title: t.optional(`group.${name}`),
    pages: pages.filter(({ path }) => mayOpen(path)),
  }));
  return groups.filter(({ pages }) => pages.length > 0);
}
