// A customer's conversations and ratings.

import type { SearchHit } from "@frontdesk/client/api";
import { ChannelIcon } from "../../channels/messengers/site-channels";
import { hitTitle } from "../../conversations/tickets/ticket-texts";
import { Badge, Button, Card, LoadFailure, Loading, RatingBadge } from "../../kit";
import { PAGE_LANGUAGE } from "../../language/page-language";
import { conversationHref, routeHref } from "../../navigation/router";
import { customerCache } from "../../store/chat/customer-name";
import type { StaffChat } from "../../store/chat/staff-chat";
import { type KeptPages, usePagedAnswer } from "../../store/paged-answer";
import { useQuery, useStaffStore } from "../../store/use-workspace";
import { t } from "./texts";
import { findShownLiveChat } from "./use-customer";

const SCORES = [1, 2, 3, 4, 5];
const DATE_FORMAT = new Intl.DateTimeFormat(PAGE_LANGUAGE, { dateStyle: "medium" });

export function formatDate(time = ""): string {
  return Date.parse(time) ? DATE_FORMAT.format(Date.parse(time)) : "";
}

type KeptHistory = KeptPages<"SearchConversations"> & { identity: string };
const keptHistories = new WeakMap<StaffChat, KeptHistory>();

/** A merge or a further address may bring more conversations, and an erasure may leave fewer. */
function findKeptHistory(chat: StaffChat, erasures = 0): KeptHistory {
  const { visitorIds, addresses } = customerCache.get(chat.visitor.id) ?? {};
  const identity = JSON.stringify([visitorIds?.length ?? 1, addresses, erasures]);
  const known = keptHistories.get(chat);
  const kept = known?.identity === identity ? known : { identity };
  keptHistories.set(chat, kept);
  return kept;
}

/** With `exceptId`, it is the short list beside that conversation. */
export function CustomerConversations({ id, exceptId }: { id: string; exceptId?: string }) {
  const store = useStaffStore();
  const chat = findShownLiveChat(store, id);
  // The thread already shows the merged ones.
  const shownIds = [exceptId, ...(store.chats.get(exceptId)?.ticket.mergedIds ?? [])];
  const request = { customerId: id, pageSize: exceptId ? 5 : 25 };
  const kept =
    chat && chat.id === exceptId ? findKeptHistory(chat, store.erasures.revision) : undefined;
  const answer = usePagedAnswer("SearchConversations", request, kept);
  const hits = answer.pages
    .flatMap((page) => page.hits ?? [])
    .filter((hit) => !shownIds.includes(hit.conversation?.conversationId));
  if (answer.error) return <LoadFailure {...answer} />;
  if (answer.pages.length === 0) return <Loading rows={2} />;
  return (
    <div class="customer-history">
      {hits.map((hit) => (
        <ConversationLink key={hit.conversation?.conversationId} hit={hit} />
      ))}
      {hits.length === 0 && !answer.isIncomplete && <p class="muted">{t("noneSoFar")}</p>}
      {answer.isIncomplete && <p class="caption">{t("incomplete")}</p>}
      {hits.some((hit) => hit.unverified) && <p class="caption">{t("sameAddressHint")}</p>}
      {answer.loadMore && (
        <Button class="secondary small" onClick={answer.loadMore}>
          {t("showMore")}
        </Button>
      )}
    </div>
  );
}

export function ConversationLink({
  hit,
  person = hit.lastAgent?.name,
}: {
  hit: SearchHit;
  person?: string | undefined;
}) {
  const store = useStaffStore();
  const {
    conversationId = "",
    channel,
    phase,
    startedAt,
    queue = "",
    reference,
  } = hit.conversation ?? {};
  const state = t.optional(`phase.${phase}`);
  const facts = [formatDate(startedAt), store.queueTitle(queue), person];
  return (
    <a href={conversationHref(conversationId)}>
      <ChannelIcon name={channel} />
      <span class="row-text">
        <span class="truncated" dir="auto">
          {hitTitle(hit) || reference}
        </span>
        <span class="caption truncated">{facts.filter(Boolean).join(" · ")}</span>
        {hit.unverified && <small class="same-address">{t("sameAddress")}</small>}
      </span>
      <Badge tone={state ? "neutral" : "info"}>{state ?? t("open")}</Badge>
    </a>
  );
}

export function RatingsCard({ id }: { id: string }) {
  const answer = useQuery("ListConversations", {
    customerId: id,
    ratings: SCORES,
    includeMessages: true,
    pageSize: 20,
  });
  const rated = answer.data?.conversations ?? [];
  const hasMore = Boolean(answer.data?.nextPageToken);
  const allHref = routeHref(["inbox", "any"], { customerId: id, ratings: SCORES });
  return (
    <Card title={t("ratings")} actions={hasMore && <a href={allHref}>{t("showMore")}</a>}>
      <div class="customer-history">
        <LoadFailure {...answer} />
        {answer.isLoading && <Loading rows={1} />}
        {answer.data && rated.length === 0 && <p class="muted">{t("noneSoFar")}</p>}
        {rated.map(({ conversationId, rating, messages, startedAt, assignee }) => (
          <a key={conversationId} href={conversationHref(conversationId)}>
            <span class="row-text">
              <span dir="auto">
                {messages?.findLast((event) => event.rated)?.rated?.comment || t("noComment")}
              </span>
              <span class="caption">
                {[formatDate(startedAt), assignee?.name].filter(Boolean).join(" · ")}
              </span>
            </span>
            <RatingBadge score={rating} />
          </a>
        ))}
      </div>
    </Card>
  );
}
