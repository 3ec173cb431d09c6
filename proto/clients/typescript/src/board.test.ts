import { expect, it } from "vitest";
import { applyBoardPush } from "./board.js";

const agent = (id: string, conversationCount = 0) => ({
  state: { agent: { id } },
  conversationCount,
});
const board = { agents: [agent("a"), agent("b"), agent("c")] };

it("an update changes only the agents that it names", () => {
  const push = { isUpdate: true, agents: [agent("b", 1)], removedAgentIds: ["c"] };
  expect(applyBoardPush(board, push).agents).toEqual([agent("a"), agent("b", 1)]);
});

it("a first push replaces all agents", () => {
  expect(applyBoardPush(board, { agents: [agent("d")] }).agents).toEqual([agent("d")]);
});
