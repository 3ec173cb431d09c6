// The views of the inbox, with their pushed counts.

import type { View, ViewsPush } from "@frontdesk/client/api";
import { applyViewsPush } from "@frontdesk/client/staff";
import { serialTask } from "../serial-task";
import type { StaffStore } from "../staff-store";

export class ViewList {
  readonly #store: StaffStore;
  #pushed: View[] = [];
  /** The answer after an own change. It stands in until the next snapshot. */
  #loaded: View[] | undefined;
  #snapshotCount = 0;
  /** Undefined on a site without a scorecard. */
  unreadReviews: number | undefined;

  constructor(store: StaffStore) {
    this.#store = store;
  }

  /** Empty until they have arrived. */
  get all(): View[] {
    const withPushedCount = (view: View) => {
      const { unresolvedCount } = this.#pushed.find(({ viewId }) => viewId === view.viewId) ?? view;
      return { ...view, unresolvedCount };
    };
    return this.#loaded?.map(withPushedCount) ?? this.#pushed;
  }

  applyPush(push: ViewsPush): void {
    this.#pushed = applyViewsPush(this.#pushed, push);
    this.unreadReviews = push.unreadReviews;
    if (!push.views?.length) return;
    this.#loaded = undefined;
    this.#snapshotCount += 1;
  }

  /** Shows an own change without waiting for its push. */
  readonly reload = serialTask(async () => {
    const snapshotCount = this.#snapshotCount;
    const answer = await this.#store.call("ListViews", {}).catch(() => undefined);
    if (!answer || snapshotCount !== this.#snapshotCount) return;
    this.#loaded = answer.views;
    this.unreadReviews = answer.unreadReviews;
    this.#store.notifyChange();
  });
}
