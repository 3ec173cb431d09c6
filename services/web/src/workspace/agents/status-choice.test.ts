import { beforeEach, expect, it, vi } from "vitest";
import { FakeStorage } from "../../fuzz/client-test-helpers";
import { StatusChoiceStore } from "./status-choice";

const online = { status: "AGENT_STATUS_ONLINE", reason: "" } as const;
const away = { status: "AGENT_STATUS_AWAY", connectionCount: 1 } as const;

beforeEach(() => {
  vi.stubGlobal("sessionStorage", new FakeStorage());
});

it("returns the choice that the server has lost, also after a reload", () => {
  new StatusChoiceStore().saveChoice(online);
  expect(new StatusChoiceStore().handleReconnect(away)).toEqual(online);
  expect(
    new StatusChoiceStore().handleReconnect({ ...online, connectionCount: 1 }),
  ).toBeUndefined();
});

it("returns nothing without a choice", () => {
  const choice = new StatusChoiceStore();
  expect(choice.handleReconnect(away)).toBeUndefined();
  choice.saveChoice(online);
  choice.clearChoice();
  expect(choice.handleReconnect(away)).toBeUndefined();
});

it("returns nothing when another connection is open", () => {
  const choice = new StatusChoiceStore();
  choice.saveChoice(online);
  expect(choice.handleReconnect({ ...away, connectionCount: 2 })).toBeUndefined();
});

it("returns nothing after a long absence, unless the agent chooses again", () => {
  const choice = new StatusChoiceStore();
  choice.saveChoice(online);
  choice.handleDisconnect(0);
  choice.handleDisconnect(200_000);
  expect(choice.handleReconnect(away, 300_001)).toBeUndefined();
  choice.handleDisconnect(400_000);
  choice.saveChoice(online);
  expect(choice.handleReconnect(away, 900_000)).toEqual(online);
});
