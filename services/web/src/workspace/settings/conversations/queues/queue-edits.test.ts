import { expect, it } from "vitest";
import { addCalendar, defaultHours, removeCalendar, toUniqueName } from "./queue-edits";

it("derives a free name from any title", () => {
  expect(toUniqueName("Rücksendungen & Co.", "queue", [])).toBe("rucksendungen-co");
  expect(toUniqueName("退货", "queue", [{ name: "queue" }, { name: "queue-2" }])).toBe("queue-3");
  expect(toUniqueName("Tom’s Straße, Łódź", "queue", [])).toBe("toms-strasse-lodz");
  expect(toUniqueName("24h", "priority", [])).toBe("priority-24h");
});

it("gives a new queue the hours of the default queue, however the hours are sorted", () => {
  const calendars = ["a-night", "day"].map((name) => ({ name, zone: "UTC" }));
  const queues = [
    { name: "night", hours: "a-night" },
    { name: "main", hours: "day" },
    { name: "x" },
  ];
  expect(defaultHours({ calendars, queues, default_queue: "main" })).toBe("day");
  expect(defaultHours({ calendars, queues, default_queue: "x" })).toBeUndefined();
});

it("applies only the first calendar to the queues, and leaves no reference to a removed one", () => {
  const first = addCalendar({ queues: [{ name: "general" }] }, { name: "day", zone: "UTC" });
  expect(addCalendar(first, { name: "night", zone: "UTC" }).queues).toEqual([
    { name: "general", hours: "day" },
  ]);
  const queues = [{ name: "general", hours: "day", when_closed: "wait" as const }];
  expect(removeCalendar({ ...first, queues }, "day")).toEqual({ queues: [{ name: "general" }] });
});
