import type { BoardPush, ConversationState } from "@frontdesk/client/staff";
import { describe, expect, it } from "vitest";
import { formatWaitingTime } from "../durations";
import { ada, alex, sam } from "../store/fake-browser";
import {
  calculateSiteTotals,
  filterConversations,
  formatPercent,
  NO_FILTER,
  overdueCountText,
  snoozedCountText,
  sortAgentsByStatus,
} from "./board-data";

const conversations: ConversationState[] = [
  {
    conversationId: "1",
    phase: "CONVERSATION_PHASE_WAITING",
    queue: "tax",
    visitor: ada,
    alarms: ["ALARM_KIND_ANSWER_OVERDUE"],
  },
  { conversationId: "2", phase: "CONVERSATION_PHASE_OFFERED", queue: "general", tags: ["urgent"] },
  {
    conversationId: "3",
    phase: "CONVERSATION_PHASE_ASSIGNED",
    queue: "tax",
    agent: alex,
    guests: [sam],
  },
];

const board: BoardPush = {
  conversations,
  queues: [
    {
      state: { queue: "tax", waiting: 2, longestWaitSince: "2026-01-01T00:00:05Z" },
      assigned: 1,
      arrivals: 7,
      abandoned: 1,
    },
    { state: { queue: "general", waiting: 1, longestWaitSince: "2026-01-01T00:00:01Z" } },
  ],
  agents: [
    { state: { agent: { id: "z", name: "Zoe" }, status: "AGENT_STATUS_AWAY" } },
    { state: { agent: sam, status: "AGENT_STATUS_ONLINE" } },
    { state: { agent: alex, status: "AGENT_STATUS_ONLINE" } },
    { state: { agent: { id: "k", name: "Kim" } } },
  ],
};

describe("calculateSiteTotals", () => {
  it("adds up the queues and counts each agent once", () => {
    expect(calculateSiteTotals(board)).toEqual({
      waiting: 3,
      assigned: 1,
      longestWaitStartMs: Date.parse("2026-01-01T00:00:01Z"),
      agentsOnline: 2,
      arrivals: 7,
      abandoned: 1,
    });
  });

  it("returns zeros for an empty site", () => {
    expect(calculateSiteTotals({})).toMatchObject({
      waiting: 0,
      longestWaitStartMs: undefined,
      agentsOnline: 0,
    });
  });
});

it("sorts agents by status and then by name", () => {
  const names = sortAgentsByStatus(board).map((agent) => agent.state?.agent?.name);
  expect(names).toEqual(["Alex", "Sam", "Zoe", "Kim"]);
});

describe("filterConversations", () => {
  const ids = (filter: Partial<typeof NO_FILTER>) =>
    filterConversations(board, { ...NO_FILTER, ...filter }).map((one) => one.conversationId);

  it("returns all conversations without a filter, in the server's order", () => {
    expect(ids({})).toEqual(["1", "2", "3"]);
  });

  it("filters by queue, agent or guest, state and text", () => {
    expect(ids({ queue: "tax" })).toEqual(["1", "3"]);
    expect(ids({ agentId: "alex" })).toEqual(["3"]);
    expect(ids({ agentId: "sam" })).toEqual(["3"]);
    expect(ids({ state: "waiting" })).toEqual(["1", "2"]);
    expect(ids({ state: "assigned" })).toEqual(["3"]);
    expect(ids({ state: "alarmed" })).toEqual(["1"]);
    expect(ids({ text: "URG" })).toEqual(["2"]);
    expect(ids({ text: "ada", queue: "tax" })).toEqual(["1"]);
    expect(ids({ text: "ada", queue: "general" })).toEqual([]);
  });
});

it("formats percentages and waiting times", () => {
  expect(formatPercent(0.934, "en")).toBe("93%");
  expect(formatPercent(undefined, "en")).toBe("–");
  const waits = [-5, 59_999, 185_000, 3_900_000, 49 * 3_600_000];
  expect(waits.map(formatWaitingTime)).toEqual(["0s", "59s", "3m 05s", "1h 05m", "2d"]);
});

it("counts snoozed and overdue chats, and marks a count that may be too low", () => {
  const conversations = [
    { conversationId: "c1", queue: "sales", dueTimes: [{ at: "2026-01-01T10:00:00Z" }] },
    { conversationId: "c2", queue: "general", dueTimes: [{ at: "2026-01-01T12:00:00Z" }] },
  ];
  expect(snoozedCountText({ conversations, hasMore: false }, "sales")).toBe("1");
  expect(snoozedCountText({ conversations, hasMore: true })).toBe("2+");
  const due = { conversations, hasMore: true };
  expect(overdueCountText(due, Date.parse("2026-01-01T11:00:00Z"))).toBe("1");
  expect(overdueCountText(due, Date.parse("2026-01-01T13:00:00Z"))).toBe("2+");
});
