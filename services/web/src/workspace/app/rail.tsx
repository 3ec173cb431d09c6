// The links to the features, with the number of things that wait. On phones it is a bottom bar.

import { CircleHelpIcon, KeyboardIcon, MenuIcon, SearchIcon } from "lucide-preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { MissedOffersMenu } from "../conversations/offers/missed-offers-menu";
import { IconButton, Menu } from "../kit";
import { FrontdeskLogo } from "../kit/frontdesk-logo";
import { keysLabel, useCommands } from "../navigation/commands";
import { lazyComponent } from "../navigation/lazy";
import { navigate, useCurrentPageTitle, useRoute } from "../navigation/router";
import type { Feature, RailCount } from "../store/feature";
import type { StaffStore } from "../store/staff-store";
import { useWorkspace } from "../store/use-workspace";
import { AgentStatusMenu } from "./agent-status-menu";
import { FEATURES } from "./features";
import { t } from "./texts";

const TOOL_PRELOAD_DELAY_MS = 2_000;
/** A phone's bar has no room for all features of a supervisor. */
const FOLDED_FEATURES = ["articles", "reviews", "reports", "settings"];

const CommandPalette = lazyComponent(() => import("../conversations/search/command-palette"));
const ShortcutSheet = lazyComponent(() => import("../conversations/search/shortcut-sheet"));

export function Rail() {
  const store = useWorkspace();
  const route = useRoute();
  const counts: Record<string, RailCount> = {
    inbox: countInboxWork(store),
    reviews: { kind: "unread", count: store.views.unreadReviews },
    live: { kind: "waiting", count: store.waiting.count },
    settings: { kind: "unsaved", count: store.unsavedSettingsCount },
  };
  for (const { name, railCount } of FEATURES) if (railCount) counts[name] = railCount(store);

  const title = useCurrentPageTitle() || FEATURES.find(({ name }) => name === route.feature)?.title;
  const alerts = Object.values(counts).reduce((sum, { urgentCount = 0 }) => sum + urgentCount, 0);
  const urgent = alerts + store.offers.length + store.staffRequestList.requests.length;
  useLayoutEffect(() => {
    document.title = `${urgent ? `(${urgent}) ` : ""}${title ? `${title} · ` : ""}Frontdesk`;
  }, [urgent, title]);
  const features = FEATURES.filter(
    (one) => one.keys && (store.isSupervisor || !one.needsSupervisor),
  ).filter(({ name }) => name !== "reviews" || store.views.unreadReviews !== undefined);
  return (
    <nav class="rail" aria-label={t("workspace")}>
      <FrontdeskLogo />
      {features.map((feature) => (
        <RailLink key={feature.name} feature={feature} {...counts[feature.name]} />
      ))}
      {store.isSupervisor && <MoreFeaturesMenu features={features} counts={counts} />}
      <MissedOffersMenu />
      <div class="rail-tools">
        <RailTool id="palette" keys="mod+k" Icon={SearchIcon} Dialog={CommandPalette} />
        <RailTool id="shortcuts" keys="?" Icon={KeyboardIcon} Dialog={ShortcutSheet} />
        <HandbookButton />
      </div>
      <AgentStatusMenu />
    </nav>
  );
}

function countInboxWork({ alerts, chats, views }: StaffStore): RailCount {
  const unread = chats.own.filter((chat) => chat.unreadCount > 0 && !alerts.includes(chat.id));
  const urgentCount = alerts.count + unread.length;
  // The badge counts one kind at a time, because a sum would match no number in the inbox.
  if (alerts.count > 0) return { kind: "waiting", count: alerts.count, urgentCount };
  if (unread.length > 0) return { kind: "unread", count: unread.length, urgentCount };
  return { kind: "open", count: views.all.find((view) => view.viewId === "mine")?.unresolvedCount };
}

const COUNT_TONES = { unread: "accent", open: "neutral", waiting: "warning", unsaved: "warning" };

/** Leads back to where the person left the feature. */
function RailLink({ feature, kind = "open", count = 0 }: RailCount & { feature: Feature }) {
  const { name, title, Icon, keys = "", Page } = feature;
  const isCurrent = useRoute().feature === name;
  const lastHref = useRef("");
  if (isCurrent) lastHref.current = location.hash;
  const href = (!isCurrent && lastHref.current) || `#/${name}`;
  useCommands(t("goTo"), [
    { id: `go-${name}`, title, Icon, keys: [keys], run: () => navigate(href) },
  ]);
  const countText = count > 0 ? t(`count.${kind}`, { count }) : undefined;
  return (
    <a
      class="rail-item"
      href={href}
      data-folds={FOLDED_FEATURES.includes(name)}
      aria-description={countText}
      aria-current={isCurrent ? "page" : undefined}
      data-tooltip={countText ? `${title}: ${countText}` : title}
      data-tooltip-side="right"
      data-keys={keysLabel(keys)}
      onPointerEnter={Page.preload}
    >
      <Icon />
      <span class="rail-label truncated">{title}</span>
      {count > 0 && (
        <span class="count" data-tone={COUNT_TONES[kind]} aria-hidden="true">
          {count > 99 ? "99+" : count}
        </span>
      )}
    </a>
  );
}

function MoreFeaturesMenu(props: { features: Feature[]; counts: Record<string, RailCount> }) {
  const folded = props.features.filter(({ name }) => FOLDED_FEATURES.includes(name));
  const items = folded.map(({ name, title, Icon }) => {
    const { kind = "open", count = 0 } = props.counts[name] ?? {};
    const hint = count > 0 && t(`count.${kind}`, { count });
    return { label: title, Icon, href: `#/${name}`, hint, count };
  });
  return (
    <Menu class="rail-item rail-more" label={t("more")} Icon={MenuIcon} items={items}>
      <span class="rail-label">{t("more")}</span>
      <span class="count" data-tone="accent">
        {items.reduce((sum, { count }) => sum + count, 0) || ""}
      </span>
    </Menu>
  );
}

function HandbookButton() {
  const [title, Icon, run] = [t("handbook"), CircleHelpIcon, () => void open("docs/")];
  useCommands(t("workspace"), [{ id: "handbook", title, Icon, run }]);
  return (
    <IconButton
      class="rail-item"
      label={title}
      Icon={Icon}
      data-tooltip-side="right"
      onClick={run}
    />
  );
}

interface RailToolProps {
  id: "palette" | "shortcuts";
  keys: string;
  Icon: Feature["Icon"];
  Dialog: typeof CommandPalette;
}

function RailTool({ id, keys, Icon, Dialog }: RailToolProps) {
  const [isOpen, setOpen] = useState(false);
  const run = () => setOpen(true);
  useCommands(t("workspace"), [
    { id, title: t(id), Icon, keys: [keys], hidden: id === "palette", run },
  ]);
  useLayoutEffect(() => {
    // Letters that are typed right after Ctrl+K must find the dialog open.
    const timer = setTimeout(Dialog.preload, TOOL_PRELOAD_DELAY_MS);
    return () => clearTimeout(timer);
  }, []);
  return (
    <>
      <IconButton
        class="rail-item"
        label={t(id)}
        Icon={Icon}
        data-keys={keysLabel(keys)}
        data-tooltip-side="right"
        onClick={run}
      />
      {isOpen && <Dialog close={() => setOpen(false)} />}
    </>
  );
}
