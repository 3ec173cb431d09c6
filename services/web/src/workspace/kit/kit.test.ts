import { expect, it } from "vitest";
import { findInitials } from "./avatar";
import { listOptions } from "./picker";

it.each([
  ["Ada King Lovelace", "AL"],
  ["ada.lovelace@shop.example", "AL"],
  ["Visitor a4f9", "V"],
  ["王芳", "王"],
  ["+49 30 4711", ""],
])("the initials of %s are %j", (name, initials) => {
  expect(findInitials(name).join("")).toBe(initials);
});

it("a picker ignores accents, prefers beginnings, and offers to add only a new text", () => {
  const options = ["Réclamation", "no-vip", "vip"].map((label) => ({ value: label, label }));
  const find = (text: string) =>
    listOptions({ options, create() {} }, text).map(({ label }) => label);
  expect(find("recla")).toEqual(["Réclamation", "Add “recla”"]);
  expect(find("vip")).toEqual(["vip", "no-vip"]);
});
