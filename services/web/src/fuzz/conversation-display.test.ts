// Tests how the pages show a conversation with any events and any participants.

import { decodeServerBatch } from "@frontdesk/client/decode";
import { applyBoardPush, type ConversationEvent, type OutboxEntry } from "@frontdesk/client/staff";
import * as fc from "fast-check";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { createThreadLines } from "../ui/thread/thread-lines";
import en from "../widget/texts/en.json";
import { expectedWaitText, visitorNoticeText } from "../widget/visitor-notices";
import { staffNoticeText } from "../workspace/conversations/thread/messages/staff-notices";
import { formatWaitingTime } from "../workspace/language/durations";
import { formatLongestWait, listTeam } from "../workspace/reports/live/live-data";
import { createChat } from "../workspace/store/chat/fake-chat";
import type { StaffChat } from "../workspace/store/chat/staff-chat";
import { alex } from "../workspace/store/fake-browser";
import {
  anyDamagedValue,
  anySchemaMessage,
  anyText,
  FUZZ_RUNS,
  forAll,
  loadCorpus,
} from "./client-test-helpers";

beforeEach(() => vi.useFakeTimers());

/** Events as the connection decodes them. */
const decodeFrame = (frame: unknown) => decodeServerBatch({ frames: [frame] })?.frames?.[0] ?? {};
const anyDecodedEvent = anyDamagedValue(anySchemaMessage("Event")).map(
  (event) => decodeFrame({ event: { event } }).event,
);
const corpusEvents = [...loadCorpus("recorded-frames"), ...loadCorpus("hostile-frames")]
  .flatMap((batch) => decodeServerBatch(batch)?.frames ?? [])
  .flatMap((frame) => frame.event?.event ?? []);

/** The events of one conversation in order, with gaps in the numbers. */
const anyThread = fc.array(fc.tuple(anyDecodedEvent, fc.nat(2)), { maxLength: 12 }).map((read) => {
  let seq = 0;
  return read.flatMap(([push, gap]): ConversationEvent[] => {
    if (!push) return [];
    seq += 1 + gap;
    return [{ ...push.event, conversationId: "c1", seq }];
  });
});
const anyState = anyDamagedValue(anySchemaMessage("ConversationState")).map(
  (conversation) => decodeFrame({ conversation }).conversation,
);

/** Everything that the page shows of a chat. */
function displayedState(chat: StaffChat) {
  const { events, phase, queue, agent, guests, tags, flaggedByRule, extraPriorityMinutes } = chat;
  const { startPageUrl, contactDetails, visitor, isObserving, role, unreadCount } = chat;
  const { waitingSince, lastEventAt } = chat;
  const state = { events, phase, queue, agent, guests, tags, flaggedByRule, extraPriorityMinutes };
  const details = { startPageUrl, contactDetails, visitor, isObserving, role, unreadCount };
  return { ...state, ...details, waitingSince, lastEventAt };
}

describe("StaffChat", () => {
  it("has the same state when events are repeated", async () => {
    await forAll([anyThread, fc.iterator(fc.nat(3))], (events, repeats) => {
      const chat = createChat(alex, "c1");
      for (const event of events) chat.applyEvent(event);
      const chatWithRepeats = createChat(alex, "c1");
      events.forEach((event, index) => {
        chatWithRepeats.applyEvent(event);
        const back = repeats.next().value ?? 0;
        for (const again of events.slice(Math.max(0, index - back), index + 1)) {
          chatWithRepeats.applyEvent(again);
        }
      });
      expect(displayedState(chatWithRepeats)).toEqual(displayedState(chat));
      if (!events.some((event) => event.erased || event.messageRemoved))
        expect(chat.events).toEqual(events);
    });
  });

  it("keeps the server's state when older events arrive", async () => {
    await forAll([anyThread, anyState], (events, state) => {
      if (!state) return;
      const chat = createChat(alex, "c1");
      chat.applyConversationState({ ...state, headSeq: 1_000_000 });
      for (const event of events) chat.applyEvent(event);
      expect(chat).toMatchObject({
        phase: state.phase,
        queue: state.queue ?? "",
        agent: state.agent,
        guests: state.guests ?? [],
        tags: state.tags ?? [],
        flaggedByRule: state.flaggedByRule ?? "",
        extraPriorityMinutes: state.extraPriorityMinutes ?? 0,
      });
    });
  });

  it("keeps events complete and in order when earlier pages overlap", async () => {
    await forAll([anyThread, fc.nat(12), fc.array(fc.nat(12))], (events, from, pages) => {
      const chat = createChat(alex, "c1");
      for (const event of events.slice(from)) chat.applyEvent(event);
      for (const page of pages) chat.addEarlierEvents(events.slice(Math.max(0, from - page)), true);
      chat.addEarlierEvents(events, false);
      if (!events.some((event) => event.erased || event.messageRemoved))
        expect(chat.events).toEqual(events);
    });
  });
});

const anyOutboxEntries = fc.array(
  fc.record({ id: fc.uuid(), status: fc.constantFrom("queued", "sent", "failed"), text: anyText }),
  { maxLength: 3 },
);

describe("createThreadLines", () => {
  it("returns unique keys, valid times and each message once", async () => {
    await forAll([anyThread, anyOutboxEntries, fc.nat(5)], (events, waiting, seen) => {
      const entries = waiting.map(({ id, status, text }, order): OutboxEntry => {
        const send = { conversationId: "c1", clientMsgId: id, text };
        const stored = { id, conversationId: "c1", order, createdAt: 1, request: { send } };
        return { ...stored, status: status as OutboxEntry["status"], attempts: 0 };
      });
      const confirmed = entries.slice(0, seen).map(({ id }, index): ConversationEvent => {
        const message = { clientMsgId: id, text: "x" };
        const seq = 1_000 + index;
        return { conversationId: "c1", seq, at: "2026-01-01T00:00:00Z", by: alex, message };
      });
      const all = [...withoutMessageIds(events), ...confirmed];
      const lines = createThreadLines({
        events: all,
        outboxEntries: entries,
        me: alex,
        peerReadSeq: 3,
        isShownAsNotice: () => true,
      });
      const others = lines.filter((line) => line.kind !== "day");
      expect(new Set(others.map((line) => line.key)).size).toBe(others.length);
      expect(others).toHaveLength(all.length + entries.length - confirmed.length);
      for (const line of lines) expect(new Date(line.timeMs).toISOString()).not.toBe("");
    });
  });

  /** The server accepts each message id only once. */
  function withoutMessageIds(events: ConversationEvent[]): ConversationEvent[] {
    return events.map((event) => {
      const { clientMsgId: _, ...message } = event.message ?? {};
      return event.message ? { ...event, message } : event;
    });
  }
});

/** Text that appears when a value is missing. */
const MISSING_VALUE_TEXT = /undefined|\[object|NaN|function|native code/;

describe("notices", () => {
  const events = anyDecodedEvent.map((push) => push?.event ?? corpusEvents[0]);

  it("describe any event for the staff and the visitor", async () => {
    const anyValidEvent = anySchemaMessage("Event").map(
      (event) => decodeFrame({ event: { event } }).event?.event,
    );
    const anyEvent = fc.oneof(anyValidEvent, events);
    const options = {
      numRuns: 3 * FUZZ_RUNS,
      examples: corpusEvents.map((event): [ConversationEvent] => [event]),
    };
    await forAll([anyEvent], options, (event) => {
      if (!event) return;
      // User text may also contain these words.
      const missingValueInUserText = JSON.stringify(event).match(MISSING_VALUE_TEXT)?.[0];
      for (const text of [staffNoticeText(event), visitorNoticeText(event, en) ?? "-"]) {
        expect(typeof text).toBe("string");
        expect(text).not.toBe("");
        if (!missingValueInUserText) expect(text).not.toMatch(MISSING_VALUE_TEXT);
        expect(text.length).toBeLessThan(JSON.stringify(event).length + 200);
      }
    });
  });

  it("describe any queue position", async () => {
    const anyQueuePosition = anyDamagedValue(anySchemaMessage("QueuePosition")).map(
      (queuePosition) => decodeFrame({ queuePosition }).queuePosition,
    );
    await forAll([anyQueuePosition, fc.date({ noInvalidDate: true })], (queuePosition, now) => {
      const text = expectedWaitText(queuePosition, en, "en", now.getTime());
      expect(text).not.toMatch(/undefined|NaN|\{/);
      expect(text).not.toBe("");
    });
  });
});

describe("the page Live", () => {
  const boards = anyDamagedValue(anySchemaMessage("BoardPush")).map(
    (board) => decodeFrame({ board }).board ?? {},
  );

  it("lists each agent once, the online ones first, and writes any wait", async () => {
    await forAll([boards], (board) => {
      const team = listTeam(applyBoardPush(board, board));
      expect(new Set(team.map(({ id }) => id)).size).toBe(team.length);
      const areOthers = team.map(({ status }) => status !== "AGENT_STATUS_ONLINE");
      expect(areOthers).toEqual(areOthers.toSorted());
      expect(formatLongestWait(board.queues ?? [], 0) ?? "").not.toMatch(/NaN|∞/);
    });
  });

  it("formats any waiting time", async () => {
    await fc.assert(
      fc.property(fc.double({ noNaN: true, noDefaultInfinity: true }), (ms) => {
        expect(formatWaitingTime(ms)).not.toMatch(/NaN|-/);
      }),
      { examples: [[0], [59_999], [60_000]] },
    );
  });
});
