// The form of a review. Its draft stays in the tab while the reviewer answers a chat.

import type { ListReviewsResponse } from "@frontdesk/client/api";
import { Button, Card, Labeled, Segments, useSeenVersion } from "../../kit";
import { navigate, routeHref, useRoute } from "../../navigation/router";
import type { StaffChat } from "../../store/chat/staff-chat";
import { useStaffStore } from "../../store/use-workspace";
import { QuerySelect } from "../statistics/query-fields";
import { t } from "./texts";

/** The rating 0 stands for "does not apply". Comments are by `seq`. */
type ReviewEdits = {
  ratings?: Record<string, number>;
  comments?: Record<number, string>;
  version?: string;
};
type ReviewDraft = NonNullable<ReturnType<typeof useReviewDraft>>;

const unsavedEdits = new Map<string, ReviewEdits>();

/** Undefined if the reader has nothing to review here. */
export function useReviewDraft(chat: StaffChat | undefined, list: ListReviewsResponse = {}) {
  const [store, { path, query }] = [useStaffStore(), useRoute()];
  const { reviews, scorecards = [] } = list;
  const authors = chat?.events.flatMap(({ message, by }) => (message && by) || []) ?? [];
  const people = authors.filter(
    ({ kind = "", id }) => /AGENT|SUPERVISOR/.test(kind) && id !== store.me.id,
  );
  const agents = new Map(people.map(({ id = "", name = "" }) => [id, name]));
  const agentId = (people.find(({ id }) => id === (query.get("agent") ?? path[1])) ?? people[0])
    ?.id;
  const saved = reviews?.find(
    (one) => one.agent?.id === agentId && one.reviewer?.id === store.me.id,
  );
  const chosen = query.get("scorecard") ?? saved?.scorecard?.name;
  const scorecard = scorecards.find(({ name }) => name === chosen) ?? scorecards[0];
  if (!store.isSupervisor || !chat || chat.isErased || !agentId || !scorecard) return undefined;
  const key = [store.me.id, chat.id, agentId].join();
  const savedComments =
    saved?.comments?.map(({ seq = 0, text = "" }) => [seq, text] as const) ?? [];
  const {
    ratings = saved?.ratings ?? {},
    comments = Object.fromEntries(savedComments),
    version = saved?.version ?? "none",
  } = unsavedEdits.get(key) ?? {};
  const edit = (change: ReviewEdits) => {
    unsavedEdits.set(key, { ratings, comments, version, ...change });
    store.notifyChange();
  };
  return {
    key,
    chat,
    agents,
    agentId,
    saved,
    scorecards,
    scorecard,
    ratings,
    comments,
    version,
    edit,
  };
}

export function ReviewForm({ draft }: { draft: ReviewDraft }) {
  const [store, { query }] = [useStaffStore(), useRoute()];
  const { agentId, ratings } = draft;
  const { name = "", categories = [] } = draft.scorecard;
  const rated = categories.map(({ name = "" }) => [name, ratings[name]]).filter(([, n]) => n);
  const comments = Object.entries(draft.comments).map(([seq, text]) => ({ seq: +seq, text }));
  const deletes = rated.length === 0 && draft.saved;
  const isEmpty = rated.length === 0 && !draft.saved;
  const readSaved = async () => {
    const { reviews } = await store.call("ListReviews", { conversationId: draft.chat.id });
    const own = reviews?.find(
      (one) => one.agent?.id === agentId && one.reviewer?.id === store.me.id,
    );
    const lines = Object.entries(own?.ratings ?? {}).map((rating) => rating.join(": "));
    lines.push(...(own?.comments ?? []).map(({ text = "" }) => text));
    return { version: own?.version ?? "none", text: lines.join("\n") };
  };
  // The draft itself keeps the version with which it began.
  const edit = useSeenVersion(draft.version, readSaved, false);
  const save = async (expectedVersion?: string) => {
    const { score = 0 } = await store.call("SetReview", {
      expectedVersion,
      conversationId: draft.chat.id,
      agentId,
      scorecard: name,
      ratings: Object.fromEntries(rated),
      comments: comments.filter(({ text }) => text.trim()),
    });
    unsavedEdits.delete(draft.key);
    store.showToast(deletes ? t("deleted") : t("saved", { score }));
    navigate(routeHref(["reviews"], { weeksAgo: query.get("weeksAgo") ?? "" }));
  };
  const scorecards = draft.scorecards.map(({ name = "" }) => [name, name] as const);
  return (
    <Card title={t("yours")} description={t(draft.saved ? "changeHelp" : "yoursHelp")}>
      <Labeled label={t("agent")}>
        <QuerySelect name="agent" label={t("agent")} value={agentId} options={[...draft.agents]} />
      </Labeled>
      {scorecards.length > 1 && (
        <Labeled label={t("scorecard")}>
          <QuerySelect name="scorecard" label={t("scorecard")} value={name} options={scorecards} />
        </Labeled>
      )}
      {categories.map(({ name = "", scale = 0, critical }) => (
        <div key={name} class="field">
          <span class="field-label">{critical ? t("critical", { name }) : name}</span>
          <Segments
            label={name}
            value={ratings[name] ?? 0}
            options={[...Array(scale + 1).keys()].map((n) => ({
              value: n,
              label: n || t("skipped"),
            }))}
            onChange={(rating) => draft.edit({ ratings: { ...ratings, [name]: rating } })}
          />
        </div>
      ))}
      <CommentField draft={draft} seq={0} />
      {edit.conflict}
      <Button
        class="primary"
        disabled={isEmpty}
        onClick={() => store.attempt(() => edit.save(save))}
      >
        {t(deletes ? "delete" : "save")}
      </Button>
    </Card>
  );
}

export function CommentField({
  draft: { comments, edit },
  seq,
}: {
  draft: ReviewDraft;
  seq: number;
}) {
  const label = t(seq ? "commentOnMessage" : "commentOnAll");
  return (
    <textarea
      class={seq ? "review-comment" : undefined}
      aria-label={label}
      placeholder={label}
      maxLength={2_000}
      value={comments[seq] ?? ""}
      onInput={(event) => edit({ comments: { ...comments, [seq]: event.currentTarget.value } })}
    />
  );
}
