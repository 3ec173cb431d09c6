// Switches between the console's views.

import { type TicketPages, ticketCountText } from "../tickets/ticket-list";
import type { ConsoleStore, ConsoleViewName } from "./console-store";
import { t } from "./texts";

const VIEW_NAMES: readonly ConsoleViewName[] = ["mine", "snoozed", "queue", "all"];

interface ViewTabsProps {
  store: ConsoleStore;
  snoozed: TicketPages | undefined;
  queue: TicketPages | undefined;
}

export function ViewTabs({ store, snoozed, queue }: ViewTabsProps) {
  const { openChats } = store;
  const counts: Partial<Record<ConsoleViewName, string>> = {
    mine: `${openChats.length}`,
    snoozed: snoozed && ticketCountText(snoozed.conversations.length, snoozed.hasMore),
    queue: queue && ticketCountText(queue.conversations.length, queue.hasMore),
  };
  const hasUnread = openChats.some((chat) => chat.canReply && chat.unreadCount > 0);
  return (
    <nav class="view-tabs" aria-label={t("views")}>
      {VIEW_NAMES.map((view) => (
        <button
          key={view}
          type="button"
          aria-pressed={view === store.view}
          onClick={() => store.showView(view)}
        >
          {t(`view.${view}`)}
          {(counts[view] ?? "0") !== "0" && (
            <span class="view-count" data-unread={view === "mine" && hasUnread}>
              {counts[view]}
            </span>
          )}
        </button>
      ))}
    </nav>
  );
}
