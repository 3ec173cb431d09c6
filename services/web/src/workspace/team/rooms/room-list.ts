// The rooms with their unread counts, which every page needs. A site without rooms makes no call.

import type { Room } from "@frontdesk/client/api";
import type { RoomsPush, TeamRoomHead } from "@frontdesk/client/staff";
import { currentRoute } from "../../navigation/router";
import { spreadOverTeamMs } from "../../store/colleagues";
import { serialTask } from "../../store/serial-task";
import type { StaffStore } from "../../store/staff-store";
import { t } from "../../texts";
import { advanceRoom, needsRecount, replaceTeamRooms } from "./room-heads";

const RETRY_PAUSE_MS = 15_000;

const roomLists = new WeakMap<StaffStore, RoomList>();

/** Each sign-in has its own list. */
export function getRoomList(store: StaffStore) {
  const list = roomLists.get(store) ?? new RoomList(store);
  roomLists.set(store, list);
  return list;
}

export function followRooms(store: StaffStore): void {
  const list = getRoomList(store);
  store.onFrame(({ rooms }) => rooms && list.applyPush(rooms));

  // Another tab may have read a room.
  const reload = () =>
    !document.hidden && list.all?.some((room) => room.unreadCount) && list.reload();
  document.addEventListener("visibilitychange", reload, { signal: store.ended });
}

class RoomList {
  readonly #store: StaffStore;
  readonly #heads = new Map<string | undefined, TeamRoomHead>();
  /** The last answer, without the messages that were pushed since. */
  #loaded: Room[] | undefined;
  #ownRevision = 0;
  #reloadTimer: ReturnType<typeof setTimeout> | undefined;
  all: Room[] | undefined;
  error: unknown;

  constructor(store: StaffStore) {
    this.#store = store;
  }

  readonly reload = serialTask(async () => {
    clearTimeout(this.#reloadTimer);
    this.#reloadTimer = undefined;
    try {
      const { rooms = [] } = await this.#store.call("ListRooms", {});
      if (this.#loaded) for (const room of rooms) this.#alertIfNew(room);
      this.error = undefined;
      this.#show(rooms);
    } catch (error) {
      this.error = error;
      if (!this.#store.ended.aborted) this.#reloadAfter(RETRY_PAUSE_MS);
    }
    this.#store.notifyChange();
  });

  applyPush({ ownRevision = 0, isUpdate, teamRooms = [] }: RoomsPush): void {
    if (!isUpdate) this.#heads.clear();
    for (const head of teamRooms) this.#heads.set(head.roomId, head);
    if (ownRevision === 0 && this.#heads.size === 0) this.#loaded ??= [];

    if (!this.#loaded || ownRevision !== this.#ownRevision) void this.reload();
    else this.#show(isUpdate ? this.#loaded : replaceTeamRooms(this.#loaded, teamRooms));
    this.#ownRevision = ownRevision;
  }

  #show(loaded: Room[]): void {
    this.#loaded = loaded;
    this.all = loaded.map((room) => advanceRoom(room, this.#heads.get(room.roomId)));
    if (loaded.some((room) => needsRecount(room, this.#heads.get(room.roomId))))
      this.#reloadAfter(spreadOverTeamMs(this.#store));
  }

  #reloadAfter(delayMs: number): void {
    this.#reloadTimer ??= setTimeout(this.reload, delayMs);
  }

  #alertIfNew({ roomId, name = "", colleagueId, alertSeq = 0 }: Room): void {
    if (alertSeq <= (this.#loaded?.find((old) => old.roomId === roomId)?.lastSeq ?? 0)) return;
    const title = t(colleagueId ? "directMessage" : "roomMention", { name });
    const isSeen = document.hasFocus() && currentRoute().path[0] === roomId;
    this.#store.notifier.notifyAboutMessage(alertSeq, isSeen, {
      title,
      body: "",
      tag: `#/rooms/${roomId}`,
    });
  }
}
