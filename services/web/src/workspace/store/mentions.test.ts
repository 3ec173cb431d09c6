import { expect, it } from "vitest";
import { findMentionedColleagueIds, findMentionQuery, searchColleagues } from "./mentions";

const team = [
  { id: "1", name: "Alex Kim" },
  { id: "2", name: "Samira" },
  { id: "3", name: "Kim" },
];

it("finds the text after an @ at the start of a word", () => {
  expect(["@", "ask @al", "(@alex ki"].map(findMentionQuery)).toEqual(["", "al", "alex ki"]);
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
