import { expect, it } from "vitest";
import { alex } from "../fake-browser";
import { applyChange, applyEvents, createChat } from "./fake-chat";
import { listFinishedWrites } from "./shop-actions";

it("takes the action from the state, and counts only its own end as a write", () => {
  const chat = createChat(alex);
  const action = { stage: "ACTION_STAGE_AWAITS_APPROVAL", askSeq: 3 } as const;
  const end = "ACTION_END_DONE";

  applyChange(chat, { actionToApprove: action });
  applyEvents(chat, { actionEnded: { clientMsgId: "read", end } });
  expect(chat.actionToApprove).toEqual(action);
  expect(listFinishedWrites(chat.events)).toEqual([]);

  applyChange(chat, {}, { actionEnded: { end } });
  expect(chat.actionToApprove).toBeUndefined();
  expect(listFinishedWrites(chat.events)).toHaveLength(1);
});
