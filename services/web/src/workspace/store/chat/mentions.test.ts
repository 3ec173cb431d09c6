import { expect, it } from "vitest";
import { loadPinyin } from "../../kit/typed-match";
import { findMentionedColleagueIds, findMentionQuery, searchColleagues } from "./mentions";

const team = [
  { id: "1", name: "Alex Kim" },
  { id: "2", name: "Samira" },
  { id: "3", name: "Kim" },
];

it("finds the text after an @ at the start of a word", () => {
  expect(["@", "ask @al", "(@alex ki"].map(findMentionQuery)).toEqual(["", "al", "alex ki"]);
});

it("finds an @ after text without spaces, and a full-width one", () => {
  const typed = ["请看一下@Le", "请看一下＠李", "お願い@ken", "thanks,@al"];
  expect(typed.map(findMentionQuery)).toEqual(["Le", "李", "ken", "al"]);
  for (const text of ["邮箱是li@qq", "12345@qq"]) expect(findMentionQuery(text)).toBeUndefined();
});

it.each([
  ["李雷", ["李", "雷", "lilei", "li lei", "ll", "Ｌｅｉ"]],
  ["Jürgen Müller", ["mul", "muel", "Juergen", "müller jü", "jurgenm"]],
  ["Jens Mueller", ["müller"]],
  ["Anne-Marie O’Brien", ["marie", "anne marie", "obri", "o'bri"]],
])("finds %s by other spellings", async (name, spellings) => {
  await loadPinyin();
  const finds = (typed: string) => searchColleagues([{ id: "1", name }], typed).length > 0;
  expect(spellings.filter(finds)).toEqual(spellings);
  expect(["zo", `${name} `, `${name} please`].filter(finds)).toEqual([]);
});

it("ignores an @ in an address, before a space or line break, or far away", () => {
  for (const text of ["me@shop.example", "at @ noon", "@alex\nhello", `@${"x".repeat(40)}`, "none"])
    expect(findMentionQuery(text), text).toBeUndefined();
});

it("searchColleagues finds colleagues with a word in their name that starts with the query", () => {
  expect(searchColleagues(team, "ki").map((one) => one.id)).toEqual(["1", "3"]);
  expect(searchColleagues(team, "alex k").map((one) => one.id)).toEqual(["1"]);
  expect(searchColleagues(team, "zo")).toEqual([]);
  expect(searchColleagues(team, "")).toHaveLength(3);
});

it("findMentionedColleagueIds returns the chosen colleagues whose names are still in the text", () => {
  const chosenColleagues = [team[0], team[1], team[0]].flatMap((one) => one ?? []);
  expect(findMentionedColleagueIds("@Alex Kim, see this", chosenColleagues)).toEqual(["1"]);
  expect(findMentionedColleagueIds("nobody", chosenColleagues)).toEqual([]);
});
