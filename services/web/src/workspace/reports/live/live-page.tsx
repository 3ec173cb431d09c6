// The page Live: conversations in trouble first, the team beside them, and the queues below.

import type { BoardPush, BoardQueue } from "@frontdesk/client/staff";
import { useCurrentTime } from "../../../ui/observable-store";
import { Loading, Notice, Page, Segments } from "../../kit";
import { routeHref, usePageTitle, useRoute } from "../../navigation/router";
import { useQuery, useStaffStore } from "../../store/use-workspace";
import { FigureTiles } from "../statistics/figure-tiles";
import { QuerySelect } from "../statistics/query-fields";
import { changeQuery, readChoice } from "../statistics/report-address";
import { ConversationSection } from "./conversation-section";
import { formatCount, formatLongestWait } from "./live-data";
import { QueueTable } from "./queue-table";
import { TeamList } from "./team-list";
import { t } from "./texts";
import { useBoard } from "./use-board";
import { useLiveList, useSnoozedCount } from "./use-live-list";
import "./live.css";

const WEBHOOK_CHECK_INTERVAL_MS = 60_000;
const ORDERS = ["LIST_ORDER_WAITING", "LIST_ORDER_DUE"] as const;

export default function LivePage() {
  const { query } = useRoute();
  const store = useStaffStore();
  const { board, ...agents } = useBoard();
  usePageTitle(t("title"));
  useCurrentTime(1_000);
  const [queue, assignee] = [query.get("queue") ?? "", query.get("assignee") ?? ""];
  const order = readChoice("order", ORDERS);
  const filter = { queue, assignee, order };
  const attention = useLiveList("attention", filter);
  const others = [
    useLiveList("waiting", filter),
    useLiveList(order === "LIST_ORDER_DUE" ? "due" : "unanswered", filter),
    useLiveList("chatting", filter),
  ];
  const queues = (board?.queues ?? []).map(
    ({ state }) => [state?.queue ?? "", store.queueTitle(state?.queue)] as const,
  );
  const actions = (
    <div class="cluster figure-toolbar">
      <QuerySelect
        name="queue"
        label={t("queue")}
        value={queue}
        options={[["", t("allQueues")], ...queues]}
      />
      <Segments
        label={t("orderLabel")}
        value={order}
        options={ORDERS.map((value) => ({ value, label: t(`order.${value}`) }))}
        onChange={(order) => changeQuery({ order })}
      />
    </div>
  );
  return (
    <Page wide title={t("title")} actions={actions}>
      {store.isAdministrator && <StuckWebhooksNotice />}
      <LiveTotals board={board} queue={queue} attentionCount={attention.total} />
      <div class="live-columns">
        <div class="stack">
          <ConversationSection list={attention} />
          {others.map((list) => (
            <ConversationSection key={list.name} list={list} shownAbove={attention.rows} />
          ))}
        </div>
        {board ? <TeamList board={board} {...agents} selectedId={assignee} /> : <Loading />}
      </div>
      {board && <QueueTable queues={board.queues ?? []} selected={queue} />}
    </Page>
  );
}

function LiveTotals(props: { board?: BoardPush; queue: string; attentionCount?: number }) {
  const { board, queue, attentionCount } = props;
  const store = useStaffStore();
  const snoozed = useSnoozedCount(queue);
  const queues = (board?.queues ?? []).filter(({ state }) => !queue || state?.queue === queue);
  const sum = (read: (queue: BoardQueue) => number | undefined) =>
    formatCount(board && queues.reduce((total, queue) => total + (read(queue) ?? 0), 0));
  // Agents can serve several queues, so the queues' numbers cannot be added up.
  const online = board && (board.agentsOnline ?? 0);
  const longestWait = formatLongestWait(queues, store.serverTimeMs());
  const tiles = [
    {
      title: t("list.attention"),
      value: formatCount(attentionCount),
      isAlarming: Boolean(attentionCount),
    },
    {
      title: t("list.waiting"),
      value: sum(({ state }) => state?.waiting),
      note: longestWait && t("upTo", { time: longestWait }),
    },
    {
      title: t("list.chatting"),
      value: sum((one) => one.assigned),
      note: t("ringingCount", { value: sum(({ state }) => state?.offered) }),
    },
    {
      title: t("agentsOnline"),
      value: queue ? sum((one) => one.agentsOnline) : formatCount(online),
    },
    {
      title: t("snoozed"),
      value: formatCount(snoozed),
      href: routeHref(["inbox", "any"], { state: "LISTED_STATE_SNOOZED", queue }),
    },
    {
      title: t("today"),
      value: sum((one) => one.new),
      note: t("missedCount", { value: sum((one) => one.missed) }),
      href: routeHref(["reports"], {
        period: "today",
        zone: board?.timeZone,
        filter: queue && `queue=${queue}`,
      }),
    },
  ];
  return <FigureTiles tiles={tiles} />;
}

function StuckWebhooksNotice() {
  const { data } = useQuery("ListWebhooks", {}, { intervalMs: WEBHOOK_CHECK_INTERVAL_MS });
  const stuck = data?.webhooks?.filter(({ state }) => state === "WEBHOOK_STATE_STUCK") ?? [];
  if (stuck.length === 0) return null;
  const names = stuck.map(({ name }) => name).join(", ");
  return (
    <Notice tone="bad" action={<a href="#/settings/webhooks">{t("openWebhooks")}</a>}>
      {t("stuckWebhooks", { count: stuck.length, names })}
    </Notice>
  );
}
