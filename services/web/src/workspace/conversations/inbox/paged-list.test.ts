import { describe, expect, it, vi } from "vitest";
import type { ListWatcher } from "../../store/incoming/inbox-watch";
import type { StaffStore } from "../../store/staff-store";
import type { ListQuery } from "./list-query";
import { PagedList } from "./paged-list";

/** As on the server, a token names the last row of its page. */
function createList(query: ListQuery = {}) {
  const server = { numbers: Array.from({ length: 500 }, (_, index) => index + 1) };
  const loadPage = vi.fn(async (token: string) => {
    const rest = server.numbers.filter((number) => !token || number > Number(token));
    const conversations = rest.slice(0, 50).map((number) => ({ conversationId: `${number}` }));
    return { conversations, nextPageToken: rest.length > 50 ? `${rest[49]}` : "" };
  });
  const watchRows = vi.fn((_watcher: ListWatcher, _size: number) => {});
  const call = (_method: string, { pageToken = "" }) => loadPage(pageToken);
  const list = new PagedList({ call, inboxWatch: { watchRows } } as unknown as StaffStore, query);
  const pushWatchedRows = () => {
    const [watcher, size = 0] = watchRows.mock.lastCall ?? [];
    const numbers = server.numbers.slice(0, size);
    const rows = numbers.map((number) => ({ conversation: { conversationId: `${number}` } }));
    watcher?.onChange({
      rows,
      nextPageToken: server.numbers.length > size ? `${numbers.at(-1)}` : "",
    });
  };
  return {
    pushWatchedRows,
    server,
    loadPage,
    list,
    shown: () => list.rows.map((row) => Number(row.conversationId)),
  };
}

describe("a paged list", () => {
  it("needs no call for the first 500 unresolved rows", async () => {
    const { server, list, loadPage, pushWatchedRows, shown } = createList({
      state: "LISTED_STATE_OPEN",
    });
    server.numbers.push(501, 502);
    for (const last of [10, 200, 480]) {
      await list.show({ first: last - 10, last });
      pushWatchedRows();
    }
    expect([list.rows.length, loadPage.mock.calls]).toEqual([500, []]);

    await list.show({ first: 490, last: 499 });
    expect(shown()).toEqual(server.numbers);

    server.numbers = [7, 8];
    pushWatchedRows();
    expect(shown()).toEqual([7, 8]);
  });

  it("loads its pages at a bounded pace on a busy site", async () => {
    vi.useFakeTimers();
    const { list, loadPage, pushWatchedRows } = createList();
    await list.show({ first: 0, last: 10 });

    for (let second = 0; second < 300; second += 1) {
      pushWatchedRows();
      await vi.advanceTimersByTimeAsync(1_000);
    }

    expect(loadPage.mock.calls.length).toBeGreaterThan(20);
    expect(loadPage.mock.calls.length).toBeLessThan(35);
    vi.useRealTimers();
  });

  it("loads only the shown page again after a change", async () => {
    const { list, loadPage } = createList();
    await list.show({ first: 410, last: 420 });
    loadPage.mockClear();
    await list.reload();
    expect(loadPage.mock.calls).toEqual([["400"]]);
  });

  it("neither loses nor repeats rows that cross the border of a page", async () => {
    const { server, list, shown } = createList();
    await list.show({ first: 60, last: 70 });
    for (const numbers of [[-1, 0, ...server.numbers], server.numbers.slice(5), [7, 8]]) {
      server.numbers = numbers;
      await list.reload();
      await list.show({ first: 0, last: 10 });
      await list.show({ first: 60, last: 70 });
      expect(shown()).toEqual(numbers.slice(0, 100));
    }
  });

  it("goes on after an empty page, and keeps its rows after a failure", async () => {
    const { list, loadPage } = createList();
    loadPage.mockResolvedValueOnce({ conversations: [], nextPageToken: "490" });
    await list.show({ first: 0, last: 0 });
    loadPage.mockRejectedValueOnce("offline");
    await list.reload();
    expect([list.rows.length, list.error]).toEqual([10, "offline"]);
  });
});
