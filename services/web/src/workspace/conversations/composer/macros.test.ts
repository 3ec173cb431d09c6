import { expect, it } from "vitest";
import { findMacroQuery, searchMacros } from "./macros";

it("finds a query only after a slash that begins a word", () => {
  expect(["/", "/ref", "Hello. /late parcel"].map(findMacroQuery)).toEqual([
    "",
    "ref",
    "late parcel",
  ]);
  for (const text of ["https://shop.example/cart", "yes/no", "yes / no", "/a\nb", "/usr/bin"])
    expect(findMacroQuery(text), text).toBeUndefined();
});

it("takes the signs that an input method makes of the slash key", () => {
  const typed = ["、", "／ref", "・ref", "您好，、退款"];
  expect(typed.map(findMacroQuery)).toEqual(["", "ref", "ref", "退款"]);
  for (const text of ["红茶、绿茶", "是/否"]) expect(findMacroQuery(text), text).toBeUndefined();
});

it("lists matching names first, and then the most used", () => {
  const macros = [
    { name: "bye", text: "Your refund is done" },
    { name: "refund late" },
    { name: "Refund" },
    { name: "constructor" },
  ];
  const search = (query: string) =>
    searchMacros(macros, { bye: 9, Refund: 2 }, query).map(({ name }) => name);
  expect(search("")).toEqual(["bye", "Refund", "refund late", "constructor"]);
  expect(search("REF")).toEqual(["Refund", "refund late", "bye"]);
  expect(search("refunds")).toEqual(search("REF"));
});
