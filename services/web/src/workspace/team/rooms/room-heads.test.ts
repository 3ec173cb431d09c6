import { expect, it } from "vitest";
import { advanceRoom, needsRecount, replaceTeamRooms } from "./room-heads";

const room = { roomId: "a", lastSeq: 5, unreadCount: 1 };

it("counts the messages after the loaded room as unread, and ignores an older head", () => {
  expect(advanceRoom(room, { lastSeq: 7 })).toMatchObject({ lastSeq: 7, unreadCount: 3 });
  expect(advanceRoom(room, { lastSeq: 4 })).toMatchObject(room);
});

it("counts again only after an erasure in a room with unread messages", () => {
  expect(needsRecount(room, { erasureCount: 1 })).toBe(true);
  expect(needsRecount(room, { lastSeq: 7 })).toBe(false);
  expect(needsRecount({ lastSeq: 5 }, { erasureCount: 1 })).toBe(false);
});

it("keeps direct rooms when team rooms come and go", () => {
  const direct = { roomId: "d", colleagueId: "sam" };
  const added = { roomId: "b", name: "New" };
  expect(replaceTeamRooms([room, direct], [{ ...added, lastSeq: 2 }])).toEqual([added, direct]);
});
