import { describe, expect, it } from "vitest";
import { formatCsv } from "../../../ui/files/spreadsheet-csv";
import { parseScope } from "./report-address";
import { describeChange, FIGURES, formatFigure } from "./report-figures";
import { comparedRange, listDays, periodOfPreset, startOfDay } from "./report-period";

describe("a period", () => {
  it("begins at midnight in its time zone", () => {
    expect(startOfDay("2026-03-29", "Europe/Berlin")).toBe("2026-03-28T23:00:00.000Z");
    expect(startOfDay("2026-03-30", "Europe/Berlin")).toBe("2026-03-29T22:00:00.000Z");
    expect(startOfDay("2026-01-01", "Asia/Kathmandu")).toBe("2025-12-31T18:15:00.000Z");
  });

  it("begins at one o'clock on a day without a midnight", () => {
    expect(startOfDay("2022-09-11", "America/Santiago")).toBe("2022-09-11T04:00:00.000Z");
  });

  it("follows the date in its time zone", () => {
    const nowMs = Date.parse("2028-02-29T20:00:00Z");
    expect(periodOfPreset("7", "UTC", nowMs).firstDay).toBe("2028-02-23");
    expect(periodOfPreset("lastMonth", "Asia/Tokyo", nowMs)).toMatchObject({
      firstDay: "2028-02-01",
      lastDay: "2028-02-29",
    });
  });

  it("is compared with an equally long time while it runs", () => {
    const nowMs = Date.parse("2026-06-14T09:30:00Z");
    expect(comparedRange(periodOfPreset("7", "UTC", nowMs), nowMs)).toEqual({
      from: "2026-06-01T00:00:00.000Z",
      to: "2026-06-07T09:30:00.000Z",
    });
    expect(comparedRange(periodOfPreset("yesterday", "UTC", nowMs), nowMs).to).toBe(
      "2026-06-13T00:00:00.000Z",
    );
  });

  it("survives a damaged address", () => {
    const parse = (query: string) => parseScope(new URLSearchParams(query), Date.now());
    expect(parse("period=constructor&zone=Mars").request).toEqual(parse("").request);
    expect(parse("period=custom&first=2026-01-01&last=2026-01-02x").request).toBeUndefined();
  });

  it.each([
    ["2026-01-01", "2027-01-01", 366],
    ["2026-01-01", "2027-01-02", 0],
    ["2026-01-05", "2026-01-01", 0],
    ["0002-01-01", "0002-01-01", 0],
    ["2026-01-01", "", 0],
  ])("from %s to %s has %i days", (firstDay, lastDay, count) => {
    expect(listDays({ firstDay, lastDay, timeZone: "UTC" })).toHaveLength(count);
  });
});

describe("formatCsv", () => {
  it.each([
    ["en-GB", "Zoë,1234.5,-33.3333,"],
    ["de", "Zoë;1234,5;-33,3333;"],
    ["de-CH", "Zoë;1234.5;-33.3333;"],
    ["es-MX", "Zoë,1234.5,-33.3333,"],
    ["fr", "Zoë;1234,5;-33,3333;"],
    ["zh", "Zoë,1234.5,-33.3333,"],
  ])("uses the separators of %s", (language, line) => {
    expect(formatCsv([["Zoë", 1234.5, -100 / 3, undefined]], language)).toBe(`\ufeff${line}\r\n`);
  });

  it("quotes texts and defuses formulas", () => {
    const texts = ["=1+1", "+1", "-1", "@A1", " =1", "＝1", "a;=1", 'say "hi"', "\r=1"];
    expect(formatCsv([texts], "en")).toBe(
      `\ufeff'=1+1,'+1,'-1,'@A1,' =1,'＝1,"a;=1","say ""hi""","'\r=1"\r\n`,
    );
  });
});

describe("figures", () => {
  it.each([
    ["new", 120, 100, { text: "+20%", tone: "neutral" }],
    ["firstResponse", 30, 60, { text: "−50%", tone: "good" }],
    ["csat", 0.804, 0.896, { text: "−10 pt", tone: "bad" }],
    ["nps", 10, -5, { text: "+15 pt", tone: "good" }],
    ["missed", 3, 0, undefined],
    ["slaMet", 1, undefined, undefined],
  ] as const)("compare %s of %d with %d", (name, value, before, change) => {
    expect(describeChange(FIGURES[name], value, before)).toEqual(change);
  });

  it("write durations with at most two units", () => {
    const texts = [0.2, 59.6, 185, 7_265].map((seconds) => formatFigure("seconds", seconds));
    expect(texts).toEqual(["0 s", "1 min", "3 min 5 s", "2 h 1 min"]);
  });
});

it.each([
  ["thisWeek", "2027-01-03", "2026-12-28", "2027-01-03"],
  ["lastWeek", "2027-01-03", "2026-12-21", "2026-12-27"],
  ["lastWeek", "2027-01-04", "2026-12-28", "2027-01-03"],
  ["thisMonth", "2027-01-04", "2027-01-01", "2027-01-04"],
] as const)("%s on %s runs from %s to %s", (preset, today, firstDay, lastDay) => {
  expect(periodOfPreset(preset, "UTC", Date.parse(today))).toMatchObject({ firstDay, lastDay });
});
