// The conversations behind a figure, with their times or with the customers' comments.

import type { ApiRequest, CountedConversation, StatisticsRow } from "@frontdesk/client/api";
import { MessagesSquareIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import {
  Avatar,
  Badge,
  Button,
  Card,
  EmptyState,
  LoadFailure,
  Loading,
  Page,
  RatingBadge,
  Segments,
} from "../../kit";
import { PAGE_LANGUAGE } from "../../language/page-language";
import { conversationHref, currentRoute, routeHref } from "../../navigation/router";
import { getCustomerName } from "../../store/chat/customer-name";
import { useStaffStore } from "../../store/use-workspace";
import { changeQuery, type ReportScope, readChoice, reportHref } from "./report-address";
import {
  ASSISTANT_FIGURES,
  COUNTED_LISTS,
  type CountedListName,
  figureTitle,
  formatFigure,
  OUTCOME_FIGURES,
  parseSeconds,
} from "./report-figures";
import { groupName, periodName } from "./report-groups";
import { t } from "./texts";
import { useReport } from "./use-report";

type ListRequest = ApiRequest<"ListCountedConversations">;

export const SURVEY_LISTS = [
  "ratings",
  "badRatings",
  "goodRatings",
  "npsAnswers",
  "detractors",
  "promoters",
] as const;
/** A list offers the others of its family. */
const LIST_FAMILIES: (readonly CountedListName[])[] = [
  ["new", "replied", "resolved", "stillOpen"],
  ["missed", "unserved", "spam"],
  ["firstResponse", "resolution", "handling"],
  ["slaMet", "slaMissed"],
  SURVEY_LISTS,
  ["reviews"],
  ASSISTANT_FIGURES,
  ["replies"],
  OUTCOME_FIGURES,
];

export function CountedConversationsPage({ scope }: { scope: ReportScope }) {
  const store = useStaffStore();
  const list = readChoice("list", ["new", ...LIST_FAMILIES.flat()]);
  const filters = [...new Set([...scope.filters, ...currentRoute().query.getAll("group")])];
  const request = { ...scope.request, filters };
  // This breakdown brings the agent's name.
  const breakdowns = filters.some((filter) => filter.startsWith("agent=")) ? ["agent"] : [];
  const { data } = useReport("GetStatistics", { ...request, breakdowns });
  const names = filters.map((filter) => groupName(filter, store, data));
  return (
    <Page
      title={figureTitle(list)}
      description={[periodName(scope.period), ...names].join(" · ")}
      back={{ href: reportHref(""), label: t("title") }}
    >
      <CountedList list={list} request={request} totals={data && (data.rows?.[0] ?? {})} />
    </Page>
  );
}

interface CountedListProps {
  title?: string;
  list: CountedListName;
  request: ListRequest;
  totals: StatisticsRow | undefined;
}

export function CountedList({ title, list, request, totals }: CountedListProps) {
  const family = LIST_FAMILIES.find((lists) => lists.includes(list)) ?? [];
  const options = family.map((value) => {
    const [all, leftOut = 0] = COUNTED_LISTS[value].map((name) => totals?.counts?.[name]);
    const count = all !== undefined && (
      <span class="count">{formatFigure("count", all - leftOut)}</span>
    );
    return {
      value,
      label: (
        <span>
          {figureTitle(value)} {count}
        </span>
      ),
    };
  });
  const [figure, without] = COUNTED_LISTS[list];
  const firstPage = { ...request, figure, without, includeSurveys: family === SURVEY_LISTS };
  return (
    <Card title={title}>
      <Segments
        label={t("show")}
        value={list}
        options={options}
        onChange={(list) => changeQuery({ list })}
      />
      <ul class="figure-rows counted-rows">
        <CountedRows key={JSON.stringify(firstPage)} request={firstPage} />
      </ul>
    </Card>
  );
}

/** One page, and the later ones after it. */
function CountedRows({
  request,
  hasEarlierRows,
}: {
  request: ListRequest;
  hasEarlierRows?: boolean;
}) {
  const page = useReport("ListCountedConversations", request);
  const [wantsMore, setWantsMore] = useState(false);
  if (!page.data)
    return <li class="list-state">{page.error ? <LoadFailure {...page} /> : <Loading />}</li>;
  const { conversations = [], nextPageToken: pageToken } = page.data;
  const hasRows = hasEarlierRows || conversations.length > 0;
  const goesOn = pageToken && (wantsMore || conversations.length === 0);
  const { format } = new Intl.DateTimeFormat(PAGE_LANGUAGE, {
    timeZone: request.timeZone,
    dateStyle: "medium",
    timeStyle: "short",
  });
  return (
    <>
      {conversations.map((counted) => (
        <CountedRow
          key={counted}
          counted={counted}
          figure={request.figure}
          time={format(Date.parse(counted.beganAt ?? "") || 0)}
        />
      ))}
      {goesOn && <CountedRows request={{ ...request, pageToken }} hasEarlierRows={hasRows} />}
      {pageToken && !goesOn && (
        <li>
          <Button onClick={() => setWantsMore(true)}>{t("showMore")}</Button>
        </li>
      )}
      {!pageToken && !hasRows && (
        <li class="list-state">
          <EmptyState title={t("nothingMeasured")} Icon={MessagesSquareIcon} />
        </li>
      )}
    </>
  );
}

function CountedRow(props: { counted: CountedConversation; figure?: string; time: string }) {
  const store = useStaffStore();
  const { conversation, rating, nps, iqs, count = 1 } = props.counted;
  const { conversationId = "", visitor, assignee, queue, preview } = conversation ?? {};
  const name = getCustomerName(visitor);
  const reviewHref = iqs !== undefined && routeHref(["reviews", conversationId]);
  const comments = [rating?.comment, nps?.comment].filter(Boolean);
  const times = count > 1 && `${formatFigure("count", count)} ×`;
  const facts = [times, props.time, store.queueTitle(queue), assignee?.name].filter(Boolean);
  return (
    <li>
      <Avatar name={name} />
      <a class="row-link grow" href={reviewHref || conversationHref(conversationId)}>
        <span class="cluster">
          <strong>{name}</strong> <span class="caption">{facts.join(" · ")}</span>
        </span>
        {comments.map((comment) => (
          <q key={comment}>{comment}</q>
        ))}
        {comments.length === 0 && (
          <p class="muted truncated">{rating || nps ? t("noComment") : preview}</p>
        )}
      </a>
      <CountedValue {...props} />
    </li>
  );
}

function CountedValue({ counted, figure }: { counted: CountedConversation; figure?: string }) {
  const { durations = {}, rating, nps } = counted;
  const toneOf = (score = 0, worstGood: number, bestBad: number) =>
    score >= worstGood ? "good" : score <= bestBad ? "bad" : "warning";
  if (counted.iqs !== undefined) return <Badge>{formatFigure("score", counted.iqs)}</Badge>;
  if (rating || nps)
    return (
      <span class="actions">
        {nps && (
          <Badge tone={toneOf(nps.score, 9, 6)}>
            {t("figure.nps")} {nps.score ?? 0}
          </Badge>
        )}
        {rating && <RatingBadge score={rating.score} />}
      </span>
    );
  const list = figure === "resolution" || figure === "handling" ? figure : "firstResponse";
  const seconds = parseSeconds(durations[COUNTED_LISTS[list][0]] ?? durations.missed_after);
  if (seconds === undefined) return null;
  return (
    <div class="counted-time">
      {formatFigure("seconds", seconds)}
      <p class="caption">{t(durations.missed_after ? "figure.missed" : `figure.${list}`)}</p>
    </div>
  );
}
