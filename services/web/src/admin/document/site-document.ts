// The parts of a site's document that these pages know. Values that equal their default are absent.
// The handbook describes the whole document.

export interface SiteDocument {
  readonly title?: string;
  readonly origins?: readonly string[];
  readonly default_queue?: string;
  readonly widget?: DocumentWidget;
  readonly mail?: DocumentMail;
  readonly calendars?: readonly DocumentCalendar[];
  readonly queues?: readonly DocumentQueue[];
  readonly agents?: readonly DocumentAgent[];
  readonly [section: string]: unknown;
}

export interface DocumentWidget {
  readonly color?: string;
  readonly position?: "left" | "right";
  readonly theme?: "light" | "dark";
  readonly logo?: string;
  readonly team_picture?: string;
  /** By language, then by the key of the widget's text. */
  readonly texts?: Record<string, Record<string, string>>;
  readonly show_typing_text?: boolean;
}

export interface DocumentMail {
  readonly sender_address?: string;
  readonly addresses?: readonly DocumentIncomingAddress[];
  readonly templates?: Readonly<Record<string, unknown>>;
}

export interface DocumentIncomingAddress {
  readonly address: string;
  readonly queue?: string;
}

/** Shifts such as "09:00-17:00", by weekday or by date. */
export type ShiftsByDay = Readonly<Record<string, readonly string[]>>;

export interface DocumentCalendar {
  readonly name: string;
  readonly zone: string;
  readonly week?: ShiftsByDay;
  readonly holidays?: ShiftsByDay;
}

export type UnservedPolicy = "form" | "callback" | "wait" | { queue: string };

export interface DocumentQueue {
  readonly name: string;
  readonly title?: string;
  readonly hours?: string;
  readonly when_closed?: UnservedPolicy;
  readonly [setting: string]: unknown;
}

export interface DocumentAgent {
  readonly email: string;
  readonly name: string;
  readonly role?: "agent" | "supervisor";
  readonly disabled?: boolean;
  readonly bot?: boolean;
  readonly [setting: string]: unknown;
}

export function queueTitle(queue: DocumentQueue): string {
  return queue.title ?? queue.name;
}
