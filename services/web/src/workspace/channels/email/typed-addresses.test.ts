import { expect, it } from "vitest";
import { parseTypedAddresses } from "./typed-addresses";

it("takes the addresses of a list, and keeps its mistakes", () => {
  const text = 'x@c.example, Yan Li <Y@c.example>; "Quill, Mara" <m@c.example>, kim@c, ivo,';
  expect(parseTypedAddresses(text)).toEqual({
    addresses: ["x@c.example", "y@c.example", "m@c.example"],
    rest: "kim@c, ivo",
  });
});

it("reads the signs of a Chinese input method", () => {
  const { addresses } = parseTypedAddresses("li＠a。example，ｗｕ@b.example、he@c.example");
  expect(addresses).toEqual(["li@a.example", "wu@b.example", "he@c.example"]);
});
