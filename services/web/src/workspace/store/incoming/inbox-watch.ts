// Tells the server which lists are on the screen, and passes their pushes on. A hidden tab gets
// only alerts.

import type { ListConversationsRequest } from "@frontdesk/client/api";
import {
  applyListPush,
  type PushedList,
  type ServerFrame,
  type Welcome,
} from "@frontdesk/client/staff";
import { serialTask } from "../serial-task";
import type { StaffStore } from "../staff-store";

export interface ListWatcher {
  query: ListConversationsRequest;
  /** Called after the last push of a change. */
  onChange(list: PushedList): void;
  /** Called at least every 15 s while the list is watched. */
  onHeartbeat?(): void;
}

export class InboxWatch {
  readonly #store: StaffStore;
  readonly #wantedSizes = new Map<ListWatcher, number>();
  /** The lists of the last request. They take their pushes until the next one is sent. */
  #watched = new Map<ListWatcher, { listId: number; list?: PushedList }>();
  #lastListId = 0;
  #sent: { welcome: Welcome | undefined; request: string } | undefined;

  constructor(store: StaffStore) {
    this.#store = store;
  }

  /** Watches the first `size` rows; 0 ends that. */
  watchRows(watcher: ListWatcher, size: number): void {
    if (size === (this.#wantedSizes.get(watcher) ?? 0)) return;
    if (size > 0) this.#wantedSizes.set(watcher, size);
    else this.#wantedSizes.delete(watcher);
    void this.sendIfChanged();
  }

  /** One request at a time, so that a retry cannot undo a later one. */
  readonly sendIfChanged = serialTask(async () => {
    // The lists of one page share a request.
    await Promise.resolve();
    const { actions, isConnected, welcome } = this.#store;
    if (!isConnected) return;

    const previous = this.#watched;
    this.#watched = new Map();
    const lists = (document.hidden ? [] : [...this.#wantedSizes]).map(([watcher, size]) => {
      const watched = previous.get(watcher) ?? { listId: ++this.#lastListId };
      this.#watched.set(watcher, watched);
      return { listId: watched.listId, query: watcher.query, size };
    });

    const watchInbox = { enabled: true, views: !document.hidden, alerts: true, lists };
    const request = JSON.stringify(watchInbox);
    if (this.#sent?.request === request && this.#sent.welcome === welcome) return;
    this.#sent = { welcome, request };
    await actions.sendUntilAnswered({ watchInbox });
  });

  handlePush({ list: push, inbox }: ServerFrame): void {
    for (const [watcher, watched] of this.#watched) {
      if (inbox) watcher.onHeartbeat?.();
      if (!push || push.listId !== watched.listId) continue;

      const earlierPart = watched.list?.isPartial ? watched.list : undefined;
      watched.list = applyListPush(watched.list, push);
      watched.list.reloadResolved ||= earlierPart?.reloadResolved;
      if (!push.isPartial) watcher.onChange(watched.list);
    }
  }
}
