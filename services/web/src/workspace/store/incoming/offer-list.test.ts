import { beforeEach, expect, it, vi } from "vitest";
import { ada, installFakeBrowser } from "../fake-browser";
import { OfferList } from "./offer-list";

beforeEach(() => {
  installFakeBrowser();
});

function createListWithOffer() {
  const closeNotification = vi.fn();
  const notifier = { ring: vi.fn(), notifyAboutRequest: vi.fn(() => closeNotification) };
  const list = new OfferList({ notifier, serverTimeMs: () => Date.now(), onChange: () => {} });
  const expiresAt = new Date(Date.now() + 60_000).toISOString();
  list.addOffer({ offerId: "o1", conversationId: "c1", visitor: ada, expiresAt });
  return { list, ring: notifier.ring, closeNotification };
}

it("rings until the offer is removed, and then closes its notification", () => {
  const { list, ring, closeNotification } = createListWithOffer();
  vi.advanceTimersByTime(30_000);
  expect(ring).toHaveBeenCalledTimes(10);
  list.removeOffer("o1");
  vi.advanceTimersByTime(60_000);
  expect(ring).toHaveBeenCalledTimes(10);
  expect(closeNotification).toHaveBeenCalledOnce();
  expect(list.missedChats).toEqual([]);
});

it("counts an expired offer as missed without word from the server", () => {
  const { list } = createListWithOffer();
  vi.advanceTimersByTime(60_000);
  expect(list.missedChats.map(({ name }) => name)).toEqual(["Ada"]);
  expect(vi.getTimerCount()).toBe(0);
});
