import { expect, it } from "vitest";
import { addCalendar, removeCalendar, toUniqueName } from "./queue-edits";

it("derives a free name from any title", () => {
  expect(toUniqueName("Rücksendungen & Co.", "queue", [])).toBe("rucksendungen-co");
  expect(toUniqueName("退货", "queue", [{ name: "queue" }, { name: "queue-2" }])).toBe("queue-3");
});

it("applies only the first calendar to the queues, and leaves no reference to a removed one", () => {
  const first = addCalendar({ queues: [{ name: "general" }] }, "day", "UTC");
  expect(addCalendar(first, "night", "UTC").queues).toEqual([{ name: "general", hours: "day" }]);
  const queues = [{ name: "general", hours: "day", when_closed: "wait" as const }];
  expect(removeCalendar({ ...first, queues }, "day")).toEqual({ queues: [{ name: "general" }] });
});
