import { expect, it } from "vitest";
import { describePlace } from "../document/change-texts";
import { createField, createPriority, withFieldKind } from "./field-document";

it("gives a new priority a name and minutes that no other has", () => {
  const others = [
    { name: "vip", minutes: 30 },
    { name: "high", minutes: 60 },
  ];
  expect(createPriority("VIP", others)).toEqual({ name: "vip-2", title: "VIP", minutes: 90 });
});

it("drops the choices of a field that is no longer a choice", () => {
  const field = { name: "cause", kind: "choice" as const, choices: ["Bug"], required: true };
  expect(withFieldKind(field, "date")).toEqual({ name: "cause", kind: "date", required: true });
});

it("names a changed field by its title", () => {
  const field = createField("订单号", []);
  expect(describePlace(["fields", { item: field.name }, "kind"], { fields: [field] })).toBe(
    "Fields › 订单号 › Kind",
  );
});
