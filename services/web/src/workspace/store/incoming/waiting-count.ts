// The customers who wait for a live chat in the agent's queues. A pushed list says when to ask. Its
// own total also has other queues, and chats that are still with the assistant.

import { pacedTask } from "../serial-task";
import type { StaffStore } from "../staff-store";
import type { ListWatcher } from "./inbox-watch";

export class WaitingCount {
  readonly #store: StaffStore;
  #hasWaitingChats = false;
  #count = 0;

  constructor(store: StaffStore) {
    this.#store = store;
    const reloadIfWaiting = () => void (this.#hasWaitingChats && this.#reload());
    const watcher: ListWatcher = {
      query: { phases: ["CONVERSATION_PHASE_WAITING"], order: "LIST_ORDER_ACTIVITY" },
      onChange: ({ totalSize }) => {
        this.#hasWaitingChats = Boolean(totalSize);
        this.#count = Math.min(this.#count, totalSize ?? 0);
        reloadIfWaiting();
      },
      onHeartbeat: reloadIfWaiting,
    };

    store.subscribe(() => {
      const isNeeded = store.isSupervisor || store.agentState.status !== "AGENT_STATUS_ONLINE";
      this.#hasWaitingChats &&= isNeeded;
      store.inboxWatch.watchRows(watcher, isNeeded ? 1 : 0);
    });
  }

  /** It is 0 for an agent who is online, and so gets offers instead. */
  get count(): number {
    return this.#hasWaitingChats ? this.#count : 0;
  }

  readonly #reload = pacedTask(async () => {
    const answer = await this.#store.call("GetWaitingCount", {}).catch(() => undefined);
    if (answer) this.#count = answer.waiting ?? 0;
    this.#store.notifyChange();
  });
}
