import type { AgentState } from "@frontdesk/client/staff";
import { expect, it } from "vitest";
import { compareAvailability } from "./colleague-picker";

it("lists online colleagues first, and among them the least busy", () => {
  const away: AgentState = { status: "AGENT_STATUS_AWAY", capacity: 9 };
  const full: AgentState = { status: "AGENT_STATUS_ONLINE", capacity: 4, usedSlots: 4 };
  const free: AgentState = { status: "AGENT_STATUS_ONLINE", capacity: 4, usedSlots: 1 };
  expect([away, full, free].sort(compareAvailability)).toEqual([free, full, away]);
});
