// Keeps loaded rooms current with the pushed heads of the team rooms. Pure.

import type { Room } from "@frontdesk/client/api";
import type { TeamRoomHead } from "@frontdesk/client/staff";

/** As in the schema. */
const MAX_UNREAD_COUNT = 1_000;

/** The room or its head may be the newer one. */
export function advanceRoom(room: Room, head: TeamRoomHead = {}): Room {
  const { lastSeq = 0, unreadCount = 0, erasureCount = 0 } = room;
  const added = Math.max(0, (head.lastSeq ?? 0) - lastSeq);
  return {
    ...room,
    ...(head.name && { name: head.name }),
    lastSeq: lastSeq + added,
    unreadCount: Math.min(MAX_UNREAD_COUNT, unreadCount + added),
    erasureCount: Math.max(erasureCount, head.erasureCount ?? 0),
  };
}

/** Only the server knows whether the erased messages were unread. */
export function needsRecount(room: Room, head: TeamRoomHead | undefined): boolean {
  const { unreadCount, erasureCount } = advanceRoom(room, head);
  return Boolean(unreadCount) && erasureCount !== (room.erasureCount ?? 0);
}

/** Adds new team rooms as empty ones, and removes deleted ones. */
export function replaceTeamRooms(rooms: Room[], heads: TeamRoomHead[]): Room[] {
  const teamRooms = heads.map(
    ({ roomId, name }) => rooms.find((room) => room.roomId === roomId) ?? { roomId, name },
  );
  return [...teamRooms, ...rooms.filter((room) => room.colleagueId)];
}
