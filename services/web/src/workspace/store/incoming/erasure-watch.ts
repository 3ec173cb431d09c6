// Makes the page forget a customer, a conversation or a message that somebody has erased.
//
// The server says only that something was erased, because an agent may not know of everything. So
// each part of the page reads again what it shows, and `erased-leftovers.ts` checks what the browser
// has stored. That check also follows an erasure that happened while no tab was open.

import type { ServerFrame } from "@frontdesk/client/staff";
import { readStoredText, writeStoredText } from "../../../ui/browser-storage";
import { customerCache } from "../chat/customer-name";
import { spreadOverTeamMs } from "../colleagues";
import { pacedTask, serialTask } from "../serial-task";
import type { StaffStore } from "../staff-store";

export class ErasureWatch {
  readonly #store: StaffStore;
  readonly #listeners = new Set<() => unknown>();
  /** Changes with each erasure. Undefined until the server has sent it. */
  revision: number | undefined;
  /** The push may overtake its answer, with which the page leaves what it has erased. */
  ownErasure: Promise<unknown> | undefined;

  constructor(store: StaffStore) {
    this.#store = store;
  }

  /** Calls `listener` after each erasure, until the returned function is called. */
  listen(listener: () => unknown): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  handlePush({ featureRevisions }: NonNullable<ServerFrame["inbox"]>): void {
    const known = this.revision;
    this.revision = featureRevisions?.erasures ?? 0;
    if (known !== undefined && known !== this.revision) void this.#reloadShownData();
    // Each heartbeat repeats a check that has failed.
    if (this.revision > 0) void this.#removeLeftovers();
  }

  readonly #reloadShownData = pacedTask(async () => {
    await Promise.allSettled([this.ownErasure]);
    await new Promise((resolve) => setTimeout(resolve, spreadOverTeamMs(this.#store)));
    customerCache.forgetUnshown();
    for (const listener of this.#listeners) listener();
  });

  readonly #removeLeftovers = serialTask(async () => {
    const key = `frontdesk:workspace:checked-erasures:${this.#store.site}/${this.#store.me.id}`;
    const revision = `${this.revision}`;
    if (readStoredText("sessionStorage", key) === revision) return;
    try {
      await (await import("../erased-leftovers")).removeErasedLeftovers(this.#store);
      writeStoredText("sessionStorage", key, revision);
    } catch {
      // The stored revision stays behind.
    }
  });
}
