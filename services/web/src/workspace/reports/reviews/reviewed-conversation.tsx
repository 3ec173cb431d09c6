// A conversation with its reviews. It has no composer, so a comment cannot reach the customer.

import type { Review } from "@frontdesk/client/api";
import { useEffect } from "preact/hooks";
import { formatDay } from "../../../ui/format";
import type { MessageLine } from "../../../ui/thread/thread-lines";
import { MessageLog } from "../../conversations/thread/messages/message-log";
import { MessageFooter } from "../../conversations/thread/messages/thread-message";
import { Card, EmptyState, LoadFailure, Loading, Page } from "../../kit";
import { PAGE_LANGUAGE } from "../../language/page-language";
import { useChat, useQuery, useStaffStore } from "../../store/use-workspace";
import { CommentField, ReviewForm, useReviewDraft } from "./review-form";
import { t } from "./texts";
import "../../../ui/thread/messages.css";
import "../../conversations/thread/messages/messages.css";
import "./reviews.css";

export function describeReview({ agent, reviewer, savedAt = "", score = 0 }: Review): string {
  const day = formatDay(Date.parse(savedAt), PAGE_LANGUAGE);
  return t("summary", { agent: agent?.name ?? "", reviewer: reviewer?.name ?? "", score, day });
}

export function ReviewedConversation({ conversationId }: { conversationId: string }) {
  const [store, chat] = [useStaffStore(), useChat(conversationId)];
  const list = useQuery("ListReviews", { conversationId });
  const draft = useReviewDraft(chat, list.data);
  const reviews = list.data?.reviews ?? [];
  // The call has marked them as read.
  useEffect(() => void (list.data && store.views.reload()), [list.data]);
  useEffect(() => {
    if (chat?.hasEarlierEvents) void store.actions.loadEarlierEvents(chat);
  }, [chat?.hasEarlierEvents, chat?.events[0]?.seq]);
  const renderFooter = ({ event, erased }: MessageLine) => {
    if (!event || (erased && !draft?.comments[event.seq])) return null;
    const others = reviews.filter((review) => review !== draft?.saved);
    const comments = others.map((review) => renderComments(review, (seq) => seq === event.seq));
    return [comments, draft && <CommentField key="own" draft={draft} seq={event.seq} />];
  };
  const isBeside = (seq?: number) => !chat?.events.some((event) => event.seq === seq);
  return (
    <Page wide title={t("review")} back={{ href: "#/reviews", label: t("title") }}>
      <div class="review-columns">
        <MessageFooter.Provider value={renderFooter}>
          {chat && !chat.isInaccessible && (
            <MessageLog store={store} chat={chat} linkedChats={[]} isUnfolded />
          )}
          {chat?.isInaccessible && <EmptyState title={t("notAvailable")} />}
        </MessageFooter.Provider>
        <div class="stack">
          {list.isLoading ? <Loading /> : <LoadFailure {...list} />}
          {draft && <ReviewForm draft={draft} />}
          {list.data && !draft && reviews.length === 0 && <p>{t("notReviewable")}</p>}
          {reviews.map((review) => (
            <Card key={review.reviewId} title={describeReview(review)}>
              {renderComments(review, isBeside)}
              <ReviewRatings {...review} />
            </Card>
          ))}
        </div>
      </div>
    </Page>
  );
}

function renderComments({ comments = [], reviewer }: Review, isShown: (seq?: number) => boolean) {
  const shown = comments.filter(({ seq }) => isShown(seq));
  return shown.map(({ seq, text }) => (
    <p key={seq} class="review-comment" dir="auto">
      <b>{reviewer?.name}</b> {text}
    </p>
  ));
}

function ReviewRatings({ scorecard, ratings }: Review) {
  return (
    <dl class="properties">
      {scorecard?.categories?.map(({ name = "", scale, critical }) => (
        <div key={name}>
          <dt>{critical ? t("critical", { name }) : name}</dt>
          <dd>{ratings?.[name] ? `${ratings[name]}/${scale}` : t("skipped")}</dd>
        </div>
      ))}
    </dl>
  );
}
