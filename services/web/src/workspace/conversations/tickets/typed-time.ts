// Reads a time as people type it, such as "tuesday 3pm", "in 2 hours" or "下周二下午3点".

import type { ParsedResult, ParsingOption } from "chrono-node";
import { MAX_SNOOZE_MS, MORNING_HOUR } from "./snooze-times";

interface TimeParser {
  parse(text: string, now: Date, options: ParsingOption): ParsedResult[];
}

const PARSERS: Record<string, () => Promise<{ casual: TimeParser }>> = {
  de: () => import("chrono-node/de"),
  es: () => import("chrono-node/es"),
  fr: () => import("chrono-node/fr"),
};
/** Words such as "until" or "到" may stand beside the time, but no further number or longer text. */
const HARMLESS_REST = /^\D{0,6}$/;
const LAST_AFTERNOON_HOUR = 6;
/** The parsers read these words, but do not say so. */
const MORNING_WORDS = /morning|früh|morgens|matin|madrugada|la mañana/i;

/** English and Chinese are understood in every language, because many people use English pages. */
export async function loadTimeReader(language: string) {
  const english = await import("chrono-node/en");
  const { hans, hant } = await import("chrono-node/zh");
  const own = await PARSERS[language.slice(0, 2)]?.();
  // Only Americans write the month first.
  const ownEnglish = /^en(-US)?$/.test(language) ? english.casual : english.GB;
  const parsers = [own?.casual, ownEnglish, hans.casual, hant.casual];

  /** Undefined unless the text names a time within the next year. */
  return (typed: string, nowMs: number): number | undefined => {
    const text = typed.normalize("NFKC").trim();
    // "3 days" is short for "in 3 days".
    const readings = [text, `in ${text}`].flatMap((source) =>
      parsers.flatMap((parser) => {
        const [found] = parser?.parse(source, new Date(nowMs), { forwardDate: true }) ?? [];
        return found ? { found, rest: source.replace(found.text, "").trim() } : [];
      }),
    );
    const [best] = readings.sort((a, b) => a.rest.length - b.rest.length);
    const timeMs = best && HARMLESS_REST.test(best.rest) ? chooseTime(best.found, text, nowMs) : 0;
    return timeMs > nowMs && timeMs <= nowMs + MAX_SNOOZE_MS ? timeMs : undefined;
  };
}

/** The parser gives a day without a time noon or the present time, but work starts in the morning. */
function chooseTime({ start }: ParsedResult, text: string, nowMs: number): number {
  const date = start.date();
  if (meansAfternoon(start, text)) {
    // The parser has moved "at 3" to tomorrow, because three at night is over.
    const namesDay = start.isCertain("day") || start.isCertain("weekday");
    date.setHours(date.getHours() + 12);
    const dayBefore = new Date(date).setDate(date.getDate() - 1);
    if (!namesDay && dayBefore > nowMs) return dayBefore;
  }

  const isPresentTime =
    date.toTimeString().slice(0, 5) === new Date(nowMs).toTimeString().slice(0, 5);
  const isGuessed = isPresentTime || date.getHours() === 12 || date.getHours() < MORNING_HOUR;
  if (!start.isCertain("hour") && isGuessed) date.setHours(MORNING_HOUR, 0, 0, 0);
  // "Tuesday" on a Tuesday afternoon means the next one.
  if (date.getTime() <= nowMs && start.isCertain("weekday")) date.setDate(date.getDate() + 7);
  return date.getTime();
}

/** Somebody who types "at 3" is not at work at night. "3am", "03:00" and "in 3 hours" are clear. */
function meansAfternoon(start: ParsedResult["start"], text: string): boolean {
  const hour = start.get("hour") ?? 0;
  const isBare =
    start.isCertain("hour") && !start.isCertain("meridiem") && !start.isCertain("second");
  const hasLeadingZero = new RegExp(`(?<![\\d:./-])0${hour}[:.h]`).test(text);
  const isEarly = hour >= 1 && hour <= LAST_AFTERNOON_HOUR;
  return isBare && isEarly && !hasLeadingZero && !MORNING_WORDS.test(text);
}
