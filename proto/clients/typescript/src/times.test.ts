import { expect, it } from "vitest";
import { createRandomId, createUuidV7, uuidV7TimeMs } from "./ids.js";
import { parseDurationMs, parseTimestampMs } from "./times.js";

it("parses durations", () => {
  expect(parseDurationMs("1.5s", 0)).toBe(1_500);
  expect(parseDurationMs("25s", 0)).toBe(25_000);
  expect(parseDurationMs("0.000000001s", 0)).toBeCloseTo(0.000_001);
  expect(parseDurationMs(undefined, 7)).toBe(7);
  expect(parseDurationMs("soon", 7)).toBe(7);
});

it("parses timestamps", () => {
  expect(parseTimestampMs("1970-01-01T00:00:01.500Z", 0)).toBe(1_500);
  expect(parseTimestampMs("1970-01-01T00:00:01.500000001Z", 0)).toBe(1_500);
  expect(parseTimestampMs(undefined, 7)).toBe(7);
  expect(parseTimestampMs("yesterday", 7)).toBe(7);
});

it("creates UUIDv7 that sort by time", () => {
  const early = createUuidV7(1_700_000_000_000);
  const late = createUuidV7(1_700_000_000_001);
  expect(early).toMatch(/^018bcfe5-6800-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/);
  expect(early < late).toBe(true);
  expect(uuidV7TimeMs(early)).toBe(1_700_000_000_000);
});

it("creates ids of 128 random bits", () => {
  expect(createRandomId()).toMatch(/^[0-9a-f]{32}$/);
  expect(createRandomId()).not.toBe(createRandomId());
});
