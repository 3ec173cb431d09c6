// Adds up the differences in which the server sends the supervisors' board.

import type { BoardAgent, BoardPush } from "./generated/schema.js";

/** Returns the whole board after a push. Its agents have no order. */
export function applyBoardPush(board: BoardPush | undefined, push: BoardPush): BoardPush {
  const { isUpdate, removedAgentIds = [], agents: changed = [], ...figures } = push;
  const kept = (isUpdate && board?.agents) || [];

  const agents = new Map<string | undefined, BoardAgent>();
  for (const agent of [...kept, ...changed]) agents.set(agent.state?.agent?.id, agent);
  for (const id of removedAgentIds) agents.delete(id);
  return { ...figures, agents: [...agents.values()] };
}
