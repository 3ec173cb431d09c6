// The rooms with their unread counts, which every page needs. A site without rooms makes no call.

import type { Room } from "@frontdesk/client/api";
import { currentRoute } from "../navigation/router";
import type { Colleague } from "../store/mentions";
import { serialTask } from "../store/serial-task";
import type { StaffStore } from "../store/staff-store";
import { t } from "../texts";

const roomLists = new WeakMap<StaffStore, ReturnType<typeof createRoomList>>();

/** Each sign-in has its own list. */
export function getRoomList(store: StaffStore) {
  const list = roomLists.get(store) ?? createRoomList(store);
  roomLists.set(store, list);
  return list;
}

export function followRooms(store: StaffStore): void {
  const list = getRoomList(store);
  store.onFrame(({ inbox }) => inbox && list.followRevision(inbox.featureRevisions?.rooms));

  const reload = () => list.revision && list.reload();
  document.addEventListener("visibilitychange", reload, { signal: store.ended });
}

function createRoomList(store: StaffStore) {
  const list = {
    all: undefined as Room[] | undefined,
    error: undefined as unknown,
    revision: 0,
    drafts: new Map<
      string,
      { text: string; mentionedColleagues: Colleague[]; requestId?: string }
    >(),
    reload: serialTask(async () => {
      try {
        const { rooms = [] } = await store.call("ListRooms", {});
        if (list.all) rooms.forEach(alertIfNew);
        [list.all, list.error] = [rooms, undefined];
      } catch (error) {
        list.error = error;
      }
      store.notifyChange();
    }),
    followRevision(revision = 0): void {
      if (revision === 0) list.all ??= [];
      else if (revision !== list.revision || list.error) void list.reload();
      list.revision = revision;
    },
  };
  function alertIfNew({ roomId, name = "", colleagueId, alertSeq = 0 }: Room): void {
    if (alertSeq <= (list.all?.find((old) => old.roomId === roomId)?.lastSeq ?? 0)) return;
    const title = t(colleagueId ? "directMessage" : "roomMention", { name });
    const isSeen = document.hasFocus() && currentRoute().path[0] === roomId;
    store.notifier.notifyAboutMessage(alertSeq, isSeen, {
      title,
      body: "",
      tag: `#/rooms/${roomId}`,
    });
  }
  return list;
}
