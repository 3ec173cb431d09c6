// All settings pages in their four groups. Each page loads when it is first opened.

import {
  BanIcon,
  BotIcon,
  ClipboardCheckIcon,
  ClockIcon,
  CpuIcon,
  GlobeIcon,
  HandIcon,
  HistoryIcon,
  KeyRoundIcon,
  LayersIcon,
  ListChecksIcon,
  type LucideIcon,
  MailIcon,
  MailXIcon,
  MessageCircleIcon,
  MessagesSquareIcon,
  PhoneIcon,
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
import type { ComponentType } from "preact";
import { lazyComponent } from "../app/lazy";
import { t } from "./texts";

/** `rest` is the part of the address after the page's path. */
type LoadView = () => Promise<ComponentType<{ rest: string }>>;

function page(path: string, Icon: LucideIcon, load: LoadView) {
  return { path, Icon, title: t.optional(`page.${path}`) ?? path, View: lazyComponent(load) };
}

const GROUPS = {
  desk: [
    page("start", RocketIcon, async () => (await import("./start/start-page")).StartPage),
    page(
      "general",
      SlidersHorizontalIcon,
      async () => (await import("./general/general-page")).GeneralPage,
    ),
    page("privacy", ShieldIcon, async () => (await import("./general/privacy-page")).PrivacyPage),
    page("blocked", BanIcon, async () => (await import("./people/blocked-page")).BlockedPage),
    page("history", HistoryIcon, async () => (await import("./history/history-page")).HistoryPage),
  ],
  channels: [
    page(
      "widget",
      MessageCircleIcon,
      async () => (await import("./widget/widget-page")).WidgetPage,
    ),
    page("sites", GlobeIcon, async () => (await import("./sites/sites-page")).SitesPage),
    page("mail", MailIcon, async () => (await import("./mail/mail-page")).MailPage),
    page("kept-out", MailXIcon, async () => (await import("./mail/kept-out-page")).KeptOutPage),
    page(
      "channels",
      MessagesSquareIcon,
      async () => (await import("./channels/channels-page")).ChannelsPage,
    ),
    page("calls", PhoneIcon, async () => (await import("../calls/relay-page")).RelayPage),
    page(
      "cards",
      ShoppingBagIcon,
      async () => (await import("./webhooks/webhooks-page")).CardsPage,
    ),
    page("keys", KeyRoundIcon, async () => (await import("./sites/api-keys-page")).ApiKeysPage),
    page(
      "webhooks",
      WebhookIcon,
      async () => (await import("./webhooks/webhooks-page")).WebhooksPage,
    ),
  ],
  team: [
    page("people", UsersIcon, async () => (await import("./people/people-page")).PeoplePage),
    page("queues", LayersIcon, async () => (await import("./queues/queues-page")).QueuesPage),
    page("hours", ClockIcon, async () => (await import("./queues/hours-page")).HoursPage),
    page(
      "fields",
      TextCursorInputIcon,
      async () => (await import("./fields/fields-page")).FieldsPage,
    ),
    page(
      "scorecards",
      ClipboardCheckIcon,
      async () => (await import("../reviews/scorecards-page")).ScorecardsPage,
    ),
  ],
  automation: [
    page("routes", SplitIcon, async () => (await import("./rules/routes-page")).RoutesPage),
    page("rules", ZapIcon, async () => (await import("./rules/rules-page")).RulesPage),
    page("greetings", HandIcon, async () => (await import("./rules/greetings-page")).GreetingsPage),
    page(
      "questions",
      ListChecksIcon,
      async () => (await import("./rules/questions-page")).QuestionsPage,
    ),
    page(
      "replies",
      SquareSlashIcon,
      async () => (await import("./rules/replies-page")).RepliesPage,
    ),
    page(
      "assistant",
      BotIcon,
      async () => (await import("./assistant/assistant-page")).AssistantPage,
    ),
    page("models", CpuIcon, async () => (await import("./models/models-page")).ModelsPage),
  ],
};

/** The sections of the document that a page edits, besides the one of its own name. */
const SECTIONS: Record<string, string[]> = {
  general: [
    "title",
    "languages",
    "help_centre",
    "require_second_factor",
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

/** A supervisor gets the one page that works without the document. */
export function listPageGroups(role: { isAdministrator: boolean; isSupervisor: boolean }) {
  const mayOpen = (path: string) =>
    ["blocked", "kept-out"].includes(path) ? role.isSupervisor : role.isAdministrator;
  const groups = Object.entries(GROUPS).map(([name, pages]) => ({
    title: t.optional(`group.${name}`),
    pages: pages.filter(({ path }) => mayOpen(path)),
  }));
  return groups.filter(({ pages }) => pages.length > 0);
}
