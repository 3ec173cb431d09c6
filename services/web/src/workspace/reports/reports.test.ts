import { describe, expect, it } from "vitest";
import { choosePlotScale } from "./plot-scale";
import { formatFigure } from "./report-figures";
import { listDays, periodOfPreset, startOfDay } from "./report-period";
import { formatCsv } from "./spreadsheet-csv";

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

describe("plots", () => {
  it("have round grid lines that reach the highest value", () => {
    expect(choosePlotScale("count", 0).ticks).toEqual([0, 1]);
    expect(choosePlotScale("count", 130).ticks).toEqual([0, 50, 100, 150]);
    expect(choosePlotScale("seconds", 95).ticks).toEqual([0, 30, 60, 90, 120]);
    expect(choosePlotScale("seconds", 20_000).ticks).toEqual([0, 7_200, 14_400, 21_600]);
  });

  it("write durations with at most two units", () => {
    const texts = [0.2, 59.6, 185, 7_265].map((seconds) => formatFigure("seconds", seconds));
    expect(texts).toEqual(["0 s", "1 min", "3 min 5 s", "2 h 1 min"]);
  });
});
