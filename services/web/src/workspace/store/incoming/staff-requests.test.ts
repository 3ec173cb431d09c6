import { beforeEach, expect, it } from "vitest";
import { ada, alex, installFakeBrowser } from "../fake-browser";
import { StaffRequestList } from "./staff-requests";

const invitation = { conversationId: "c", by: alex, visitor: ada, note: "tax?", seq: 5 };
const mention = { conversationId: "c", by: alex, text: "@Sam look", seq: 6 };
const repeat = <Push>(push: Push) => ({ ...push, isRepeat: true });

beforeEach(() => {
  installFakeBrowser();
});

it("returns a repeated request only once", () => {
  const requests = new StaffRequestList("sam");
  expect(requests.addRequest("invitation", repeat(invitation))?.text).toBe("tax?");
  expect(requests.addRequest("invitation", repeat(invitation))).toBeUndefined();
  expect(requests.addRequest("mention", repeat(mention))?.seq).toBe(6);
  expect(requests.requests.map((request) => request.kind)).toEqual(["mention", "invitation"]);
});

it("does not return a dismissed request until a colleague asks again", () => {
  const firstList = new StaffRequestList("sam");
  firstList.addRequest("invitation", invitation);
  firstList.dismissRequest(firstList.requests[0] as never);
  expect(firstList.requests).toEqual([]);

  const reloadedList = new StaffRequestList("sam");
  expect(reloadedList.addRequest("invitation", repeat(invitation))).toBeUndefined();
  expect(reloadedList.requests).toEqual([]);
  expect(reloadedList.addRequest("invitation", repeat({ ...invitation, seq: 9 }))).toBeDefined();
  expect(reloadedList.addRequest("invitation", invitation)).toBeDefined();
  expect(reloadedList.requests.length).toBe(1);
});

it("stores dismissed requests separately for each agent", () => {
  const requests = new StaffRequestList("sam");
  requests.addRequest("mention", mention);
  requests.dismissRequest(requests.requests[0] as never);
  expect(new StaffRequestList("alex").addRequest("mention", repeat(mention))).toBeDefined();
});
