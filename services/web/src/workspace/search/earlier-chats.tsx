// The visitor's other chats, as a section of the details column.

import type { ConsoleStore } from "../inbox/console-store";
import type { ChatProps } from "../store/chat-props";
import { HitExcerpt, openChatProps, StartTime, StateBadge, UnverifiedBadge } from "./chat-hit";
import { placeLink } from "./history-location";
import { usePagedAnswer } from "./paged-answer";
import { t } from "./texts";

const MAX_LISTED_CHATS = 4;

export function EarlierChats({ store, chat }: ChatProps<ConsoleStore>) {
  const visitorId = chat.visitor.id;
  // A new address may link further chats.
  const key = `${visitorId} ${chat.contactDetails?.email}`;
  return visitorId ? <VisitorChats key={key} {...{ store, chat, visitorId }} /> : null;
}

function VisitorChats({ store, chat, visitorId }: ChatProps<ConsoleStore> & { visitorId: string }) {
  const { pages, status, isIncomplete, reload } = usePagedAnswer(
    store.session,
    "SearchConversations",
    { customerId: visitorId, pageSize: MAX_LISTED_CHATS + 1 },
  );
  const hits = (pages[0]?.hits ?? [])
    .filter((hit) => hit.conversation?.conversationId !== chat.id)
    .slice(0, MAX_LISTED_CHATS);
  const hasLaterChat = Date.parse(hits[0]?.conversation?.startedAt ?? "") > chat.startedAt;
  const title = hasLaterChat ? t("otherChats") : t("earlierChats");
  return (
    <section class="earlier-chats" aria-label={title}>
      <h2>{title}</h2>
      {hits.length > 0 && (
        <ul>
          {hits.map((hit) => (
            <li key={hit.conversation?.conversationId}>
              <a {...openChatProps(store, hit)}>
                <span class="history-row-facts">
                  <StartTime store={store} startedAt={hit.conversation?.startedAt} />
                  <StateBadge hit={hit} />
                </span>
                <HitExcerpt hit={hit} />
                {hit.unverified && <UnverifiedBadge />}
              </a>
            </li>
          ))}
        </ul>
      )}
      {hits.length === 0 && !isIncomplete && (
        <p class="muted">
          {{ loading: t("loading"), failed: t("failed"), loaded: t("noEarlierChats") }[status]}
        </p>
      )}
      {isIncomplete && <p class="muted">{t("incomplete")}</p>}
      {status === "failed" && (
        <button type="button" class="history-text-button" onClick={reload}>
          {t("tryAgain")}
        </button>
      )}
      {hits.length > 0 && (
        <a class="history-text-button" href={placeLink({ page: "customer", visitorId })}>
          {t("openCustomer")}
        </a>
      )}
    </section>
  );
}
