import { expect, it } from "vitest";
import { toLocalDateTime } from "./snooze-times";
import { loadTimeReader } from "./typed-time";

/** A Friday. */
const NOW = new Date(2027, 0, 8, 14, 20).getTime();

it.each([
  ["en-GB", "tuesday 3pm", "01-12T15:00"],
  ["en-GB", "until Tue 15:30", "01-12T15:30"],
  ["en-GB", "tomorrow", "01-09T09:00"],
  ["en-GB", "tomorrow noon", "01-09T12:00"],
  ["en-GB", "tomorrow evening", "01-09T20:00"],
  ["en-GB", "friday", "01-15T09:00"],
  ["en-GB", "8am", "01-09T08:00"],
  ["en-GB", "tomorrow at 3", "01-09T15:00"],
  ["en-GB", "at 3", "01-08T15:00"],
  ["en-GB", "at 2", "01-09T14:00"],
  ["en-GB", "today at 5", "01-08T17:00"],
  ["en-GB", "monday 4:30", "01-11T16:30"],
  ["de", "morgen um 6 Uhr morgens", "01-09T06:00"],
  ["en-GB", "tomorrow at 8", "01-09T08:00"],
  ["en-GB", "tomorrow 3am", "01-09T03:00"],
  ["en-GB", "tomorrow 03:00", "01-09T03:00"],
  ["en-GB", "tomorrow morning at 6", "01-09T06:00"],
  ["en-GB", "in 13 hours", "01-09T03:20"],
  ["zh-CN", "13小时后", "01-09T03:20"],
  ["zh-CN", "明天3点", "01-09T15:00"],
  ["zh-CN", "明天凌晨3点", "01-09T03:00"],
  ["de", "morgen um 3", "01-09T15:00"],
  ["de", "in 13 Stunden", "01-09T03:20"],
  ["es", "mañana a las 3", "01-09T15:00"],
  ["fr", "demain à 3h", "01-09T15:00"],
  ["en-GB", "2h", "01-08T16:20"],
  ["en-GB", "3 days", "01-11T09:00"],
  ["en-GB", "3/2", "02-03T09:00"],
  ["en-US", "3/2", "03-02T09:00"],
  ["zh-CN", "下周二下午3点", "01-12T15:00"],
  ["zh-CN", "周二下午三点半", "01-12T15:30"],
  ["zh-CN", "明天１０：３０", "01-09T10:30"],
  ["zh-CN", "后天", "01-10T09:00"],
  ["en-GB", "後天下午3點", "01-10T15:00"],
  ["zh-CN", "2小时后", "01-08T16:20"],
  ["zh-CN", "3天后", "01-11T09:00"],
  ["zh-CN", "tuesday 3pm", "01-12T15:00"],
  ["de", "Dienstag 15 Uhr", "01-12T15:00"],
  ["es", "martes a las 15:00", "01-12T15:00"],
  ["fr", "mardi 15h", "01-12T15:00"],
])("in %s, reads %s", async (language, text, expected) => {
  const read = await loadTimeReader(language);
  expect(toLocalDateTime(read(text, NOW) ?? 0)).toBe(`2027-${expected}`);
});

it.each(["", "soon", "yesterday", "in 3 years", "tuesday 77"])(
  "finds no time in %j",
  async (text) => {
    expect((await loadTimeReader("en-GB"))(text, NOW)).toBeUndefined();
  },
);
