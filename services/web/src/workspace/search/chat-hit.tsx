// A chat that a search has found.

import type { ApiResponse } from "@frontdesk/client/api";
import { parseTimestampMs } from "@frontdesk/client/staff";
import { Avatar } from "../../ui/avatar";
import { formatDay, formatTimeOfDay } from "../../ui/format";
import type { ConsoleStore } from "../inbox/console-store";
import { PAGE_LANGUAGE } from "../page-language";
import { chatLink } from "./history-location";
import { t } from "./texts";

export type ChatHit = NonNullable<ApiResponse<"SearchConversations">["hits"]>[number];

interface ChatHitProps {
  store: ConsoleStore;
  hit: ChatHit;
}

const STATE_NAMES: Record<string, "waiting" | "assigned" | "snoozed" | "resolved"> = {
  CONVERSATION_PHASE_WAITING: "waiting",
  CONVERSATION_PHASE_OFFERED: "waiting",
  CONVERSATION_PHASE_ASSIGNED: "assigned",
  CONVERSATION_PHASE_SNOOZED: "snoozed",
  CONVERSATION_PHASE_RESOLVED: "resolved",
};

export function ChatHitRow({ store, hit }: ChatHitProps) {
  const { visitor, queue, tags = [], reference, startedAt } = hit.conversation ?? {};
  const address = hit.addresses?.[0]?.address;
  return (
    <li>
      <a class="history-row" {...openChatProps(store, hit)}>
        <Avatar name={visitor?.name} />
        <span class="history-row-text">
          <span class="history-row-title">
            <strong dir="auto">{visitor?.name || address || t("visitor")}</strong>
            {visitor?.name && address && <span class="muted">{address}</span>}
            <StartTime store={store} startedAt={startedAt} />
          </span>
          <HitExcerpt hit={hit} />
          <span class="history-row-facts muted">
            <StateBadge hit={hit} />
            {hit.unverified && <UnverifiedBadge />}
            {tags.map((tag) => (
              <span key={tag} class="history-badge" data-kind="tag">
                {tag}
              </span>
            ))}
            {[hit.lastAgent?.name, store.queueTitle(queue), reference].filter(Boolean).join(" · ")}
          </span>
        </span>
      </a>
    </li>
  );
}

/** A plain click opens the chat without leaving the current view. */
export function openChatProps(store: ConsoleStore, hit: ChatHit) {
  const { conversationId = "", headSeq = 0 } = hit.conversation ?? {};
  const onClick = (event: MouseEvent) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    store.openConversation(conversationId, headSeq);
  };
  return { href: chatLink(conversationId), onClick };
}

export function HitExcerpt({ hit }: { hit: ChatHit }) {
  return (
    <span class="history-excerpt" dir="auto">
      {hit.excerpt?.map(({ text, isMatch }, index) =>
        isMatch ? <mark key={index}>{text}</mark> : text,
      )}
    </span>
  );
}

export function StateBadge({ hit }: { hit: ChatHit }) {
  const state = STATE_NAMES[hit.conversation?.phase ?? ""];
  if (!state) return null;
  return (
    <span class="history-badge" data-kind={state}>
      {t(`state.${state}`)}
    </span>
  );
}

export function UnverifiedBadge() {
  return (
    <span class="history-badge" data-kind="unverified" title={t("sameAddressHint")}>
      {t("sameAddress")}
    </span>
  );
}

export function StartTime(props: { store: ConsoleStore; startedAt: string | undefined }) {
  const timeMs = parseTimestampMs(props.startedAt, 0);
  return (
    <time class="muted" dateTime={props.startedAt}>
      {formatDay(timeMs, PAGE_LANGUAGE, props.store.serverTimeMs())},{" "}
      {formatTimeOfDay(timeMs, PAGE_LANGUAGE)}
    </time>
  );
}
