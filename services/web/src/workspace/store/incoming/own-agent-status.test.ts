import { beforeEach, expect, it, vi } from "vitest";
import { FakeStorage } from "../../../fuzz/client-test-helpers";
import { OwnAgentStatus } from "./own-agent-status";

const online = { status: "AGENT_STATUS_ONLINE", reason: "" } as const;
const away = { status: "AGENT_STATUS_AWAY", connectionCount: 1 } as const;

beforeEach(() => {
  vi.stubGlobal("sessionStorage", new FakeStorage());
});

it("returns the choice that the server has lost, also after a reload", () => {
  new OwnAgentStatus().chooseStatus(online);
  expect(new OwnAgentStatus().handleReconnect(away)).toEqual(online);
  expect(new OwnAgentStatus().handleReconnect({ ...online, connectionCount: 1 })).toBeUndefined();
});

it("returns nothing without a choice", () => {
  const choice = new OwnAgentStatus();
  expect(choice.handleReconnect(away)).toBeUndefined();
  choice.chooseStatus(online);
  choice.clearChoice();
  expect(choice.handleReconnect(away)).toBeUndefined();
});

it("returns nothing when another connection is open", () => {
  const choice = new OwnAgentStatus();
  choice.chooseStatus(online);
  expect(choice.handleReconnect({ ...away, connectionCount: 2 })).toBeUndefined();
});

it("returns nothing after a long absence, unless the agent chooses again", () => {
  const choice = new OwnAgentStatus();
  choice.chooseStatus(online);
  choice.handleDisconnect(0);
  choice.handleDisconnect(200_000);
  expect(choice.handleReconnect(away, 300_001)).toBeUndefined();
  choice.handleDisconnect(400_000);
  choice.chooseStatus(online);
  expect(choice.handleReconnect(away, 900_000)).toEqual(online);
});
