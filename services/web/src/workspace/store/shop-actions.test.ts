import { expect, it } from "vitest";
import { alex } from "./fake-browser";
import { applyEvents, createChat } from "./fake-chat";
import { findPendingAction, listFinishedWrites } from "./shop-actions";

it("keeps an action pending during a read, and counts only its own end as a write", () => {
  const chat = createChat(alex);
  const action = { stage: "ACTION_STAGE_AWAITS_APPROVAL", askSeq: 3 } as const;
  const end = "ACTION_END_DONE";

  applyEvents(chat, { actionAdvanced: { action } }, { actionEnded: { clientMsgId: "read", end } });
  expect(findPendingAction(chat.events)).toEqual(action);
  expect(listFinishedWrites(chat.events)).toEqual([]);

  applyEvents(chat, { actionEnded: { end } });
  expect(findPendingAction(chat.events)).toBeUndefined();
  expect(listFinishedWrites(chat.events)).toHaveLength(1);
});
