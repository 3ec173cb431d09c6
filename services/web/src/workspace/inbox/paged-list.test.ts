import { describe, expect, it, vi } from "vitest";
import { PagedList } from "./paged-list";

/** As on the server, a token names the last row of its page. */
function createList() {
  const server = { numbers: Array.from({ length: 500 }, (_, index) => index + 1) };
  const loadPage = vi.fn(async (token: string) => {
    const rest = server.numbers.filter((number) => !token || number > Number(token));
    const conversations = rest.slice(0, 50).map((number) => ({ conversationId: `${number}` }));
    return { conversations, nextPageToken: rest.length > 50 ? `${rest[49]}` : "" };
  });
  const list = new PagedList(loadPage);
  return {
    server,
    loadPage,
    list,
    shown: () => list.rows.map((row) => Number(row.conversationId)),
  };
}

describe("a paged list", () => {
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
