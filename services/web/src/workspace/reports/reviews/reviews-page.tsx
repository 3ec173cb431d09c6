// The page Reviews: the weekly sample for supervisors, and the reviews that the reader may see.

import type { Review, SampledConversation } from "@frontdesk/client/api";
import { Badge, Button, Card, EmptyState, LoadFailure, Loading, Page, Segments } from "../../kit";
import { routeHref, usePageTitle, useRoute } from "../../navigation/router";
import { usePagedAnswer } from "../../store/paged-answer";
import { useStaffStore } from "../../store/use-workspace";
import { changeQuery, readChoice } from "../statistics/report-address";
import { useReport } from "../statistics/use-report";
import { describeReview, ReviewedConversation } from "./reviewed-conversation";
import { t } from "./texts";
import "../statistics/figure-tiles.css";

const DAY_MS = 86_400_000;

export default function ReviewsPage() {
  const { isSupervisor, me } = useStaffStore();
  const [id] = useRoute().path;
  usePageTitle(t("title"));
  if (id) return <ReviewedConversation key={id} conversationId={id} />;
  return (
    <Page title={t("title")}>
      {isSupervisor && <WeeklySample />}
      <ReviewList title={t("aboutMe")} agentId={me.id} />
      {isSupervisor && <ReviewList title={t("all")} />}
    </Page>
  );
}

function WeeklySample() {
  const weeks = readChoice("weeksAgo", ["1", "0", "2"]);
  const day = Math.floor(useStaffStore().serverTimeMs() / DAY_MS) - 7 * Number(weeks);
  const sample = useReport("GetReviewSample", { week: new Date(day * DAY_MS).toISOString() });
  const { pending = [], reviewedCount: done = 0, totalSize: total = 0 } = sample.data ?? {};
  return (
    <Card title={t("sample")} description={sample.data && t("progress", { done, total })}>
      <Segments
        label={t("sample")}
        value={weeks}
        options={(["2", "1", "0"] as const).map((value) => ({ value, label: t(`week.${value}`) }))}
        onChange={(weeksAgo) => changeQuery({ weeksAgo })}
      />
      <LoadFailure {...sample} />
      {sample.isLoading && <Loading />}
      {sample.data && !sample.isLoading && <Rows rows={pending} empty={t("nothingToReview")} />}
    </Card>
  );
}

function ReviewList({ title, agentId }: { title: string; agentId?: string }) {
  const list = usePagedAnswer("ListReviews", { agentId });
  const reviews = list.pages.flatMap((page) => page.reviews ?? []);
  return (
    <Card title={title}>
      <LoadFailure {...list} />
      {list.pages.length > 0 && <Rows rows={reviews} empty={t("noReviews")} />}
      {list.isLoading && <Loading />}
      {list.loadMore && <Button onClick={list.loadMore}>{t("showMore")}</Button>}
    </Card>
  );
}

function Rows({ rows, empty }: { rows: (Review & SampledConversation)[]; empty: string }) {
  const [{ me }, { query }] = [useStaffStore(), useRoute()];
  const hrefOf = (row: Review) => routeHref(["reviews", row.conversationId, row.agent?.id], query);
  if (rows.length === 0) return <EmptyState title={empty} />;
  return (
    <ul class="figure-rows">
      {rows.map((row) => (
        <li key={row}>
          <a class="row-link row-text" href={hrefOf(row)}>
            <strong>{row.reviewId ? describeReview(row) : row.agent?.name}</strong>
            <span class="muted truncated">{row.preview ?? row.comments?.[0]?.text}</span>
          </a>
          {row.unread && row.agent?.id === me.id && <Badge tone="info">{t("unread")}</Badge>}
          {row.unread && row.agent?.id !== me.id && <Badge>{t("unreadByAgent")}</Badge>}
        </li>
      ))}
    </ul>
  );
}
