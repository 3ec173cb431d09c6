// Makes one change in several conversations. The rows show it at once, and rejected ones come back.

import type { ApiRequest } from "@frontdesk/client/api";
import type { ConversationState } from "@frontdesk/client/staff";
import { Rejected } from "@frontdesk/client/staff";
import { requestErrorText } from "../../problems/request-error-texts";
import { offerUndo } from "../../store/actions/undo";
import { findColleague } from "../../store/colleagues";
import type { StaffStore } from "../../store/staff-store";
import { t } from "./texts";
import type { ConversationList } from "./use-conversation-list";

const MAX_BATCH_SIZE = 100;
/** A change that alters nothing brings no new row. */
const MAX_PREDICTION_MS = 10_000;

export type BulkChange = Omit<ApiRequest<"BatchUpdateConversations">, "conversationIds">;

/**
 * Reports the outcome in a toast, and returns the conversations that were not changed. An Undo names
 * the `seenSeqs` of its change.
 */
export async function changeRows(
  store: StaffStore,
  list: ConversationList,
  ids: string[],
  change: BulkChange,
  earlierSeqs?: number[],
): Promise<string[]> {
  const seenSeqOf = (id: string) => {
    const row = list.rows.find(({ conversationId }) => conversationId === id);
    return Math.max(row?.headSeq ?? 1, store.chats.get(id)?.seenSeq ?? 1);
  };
  const seenSeqs = earlierSeqs ?? ids.map(seenSeqOf);
  const result = predictResult(store, change);
  for (const id of ids) list.expected.set(id, { result, afterSeq: seenSeqOf(id) });
  const dropPredictions = (ids: string[]) => {
    for (const id of ids) if (list.expected.get(id)?.result === result) list.expected.delete(id);
    store.notifyChange();
  };
  store.notifyChange();

  const { changed, reason } = await sendInBatches(store, ids, seenSeqs, change);
  const rejected = ids.filter((id) => !changed.includes(id));
  const undo = () => changeRows(store, list, ids, { reopen: { undoAfterSeq: 1 } }, seenSeqs);
  if (reason) store.showToast(t("notChanged", { count: rejected.length, reason }));
  else if (change.resolve)
    offerUndo(store, {
      action: "resolveRows",
      text: t("resolvedRows", { count: ids.length }),
      undo,
    });
  else if (change.markSpam)
    offerUndo(store, { action: "spamRows", text: t("spamRows", { count: ids.length }), undo });
  else store.showToast(t("changedRows", { count: ids.length }));

  dropPredictions(rejected);
  setTimeout(dropPredictions, MAX_PREDICTION_MS, changed);
  await list.pages.reload();
  return rejected;
}

async function sendInBatches(
  store: StaffStore,
  ids: string[],
  seenSeqs: number[],
  change: BulkChange,
) {
  const changed: string[] = [];
  let reason = "";
  try {
    for (let start = 0; start < ids.length; start += MAX_BATCH_SIZE) {
      const answer = await store.call("BatchUpdateConversations", {
        ...change,
        conversationIds: ids.slice(start, start + MAX_BATCH_SIZE),
        seenSeqs: seenSeqs.slice(start, start + MAX_BATCH_SIZE),
      });
      for (const { conversationId = "", error } of answer.results ?? []) {
        if (error) reason = rejectionText(new Rejected(error));
        else changed.push(conversationId);
      }
    }
  } catch (error) {
    reason = requestErrorText(error);
  }
  return { changed, reason };
}

function rejectionText(error: Rejected): string {
  const isHidden = ["not_allowed", "not_found", "assignee_only"].includes(error.reason);
  return isHidden ? t("rejectedAccess") : requestErrorText(error);
}

function predictResult(store: StaffStore, change: BulkChange): Partial<ConversationState> {
  const { resolve, snooze, reopen, update, assign } = change;
  if (change.markUnread) return { unread: true };
  if (resolve || change.markSpam) return { phase: "CONVERSATION_PHASE_RESOLVED" };
  if (snooze) return { phase: "CONVERSATION_PHASE_SNOOZED", snoozed: snooze };
  // Only the server knows whether a row was snoozed before.
  if (reopen?.undoAfterSeq) return {};
  if (reopen) return { phase: "CONVERSATION_PHASE_INBOX", snoozed: undefined };
  if (update) return update.queue ? { queue: update.queue } : {};
  return { assignee: findColleague(store, assign?.agentId) };
}
