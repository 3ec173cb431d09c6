// The inbox's heading and the links to its views. In a narrow window they stand above the list.

import { SearchIcon, SquarePenIcon } from "lucide-preact";
import { useEffect, useRef } from "preact/hooks";
import { IconButton } from "../../kit";
import { runCommand } from "../../navigation/commands";
import { routeHref } from "../../navigation/router";
import { useWorkspace } from "../../store/use-workspace";
import { KeptOutLink } from "./kept-out-link";
import { t } from "./texts";
import { type InboxView, listViews } from "./views";

/** `count` is that of the shown list, which follows the agent's actions sooner than the server's. */
export function ViewLinks({ current, count }: { current: string; count?: number }) {
  const store = useWorkspace();
  const views = listViews(store).filter((view) => !view.isUnlisted);
  const saved = views.filter((view) => view.name);
  const hasUnread = store.chats.own.some((chat) => chat.unreadCount > 0);
  const nav = useRef<HTMLElement>(null);
  useEffect(() => {
    nav.current?.querySelector("[aria-current=page]")?.scrollIntoView({ block: "nearest" });
  }, [current]);
  const renderLink = ({ id, title, Icon, unresolvedCount = 0 }: InboxView) => {
    const shown = id === current ? (count ?? unresolvedCount) : unresolvedCount;
    return (
      <a
        key={id}
        class="nav-item"
        href={routeHref(["inbox", id])}
        aria-current={id === current ? "page" : undefined}
      >
        <Icon />
        <span class="grow truncated">{title}</span>
        {shown > 0 && (
          <span class="count" data-tone={id === "mine" && hasUnread ? "accent" : undefined}>
            {t("count", { count: shown })}
          </span>
        )}
      </a>
    );
  };
  return (
    <div class="inbox-views">
      <div class="pane-header">
        <h1 class="grow truncated">{t("inbox")}</h1>
        <IconButton
          Icon={SearchIcon}
          label={t("search")}
          data-keys="/"
          onClick={() => runCommand("search")}
        />
        {store.mayEdit && (
          <IconButton
            Icon={SquarePenIcon}
            label={t("newConversation")}
            data-keys="C"
            onClick={() => runCommand("new-conversation")}
          />
        )}
      </div>
      <nav ref={nav} aria-label={t("views")}>
        {views.filter((view) => !view.name).map(renderLink)}
        {store.mayPick && store.welcome?.sendsEmail && <KeptOutLink />}
        {saved.length > 0 && <div class="nav-heading">{t("savedViews")}</div>}
        {saved.map(renderLink)}
      </nav>
    </div>
  );
}
