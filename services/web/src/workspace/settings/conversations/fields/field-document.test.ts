import { expect, it } from "vitest";
import { describePlace } from "../../document/change-texts";
import {
  createField,
  createPriority,
  withChoices,
  withFieldKind,
  withRenamedChoice,
} from "./field-document";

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

it("keeps only the renames that the saved choices still have", () => {
  const field = { name: "cause", choices: ["Rückgabe", "Other"] };
  const twice = withRenamedChoice(withRenamedChoice(field, "Rückgabe", "Back"), "Back", "Return");
  const renamed_choices = { Rückgabe: "Return", Back: "Return" };
  expect(twice).toEqual({ name: "cause", choices: ["Return", "Other"], renamed_choices });
  expect(withChoices(twice, ["Other"])).toEqual({ name: "cause", choices: ["Other"] });
  expect(withRenamedChoice(field, "Other", "Other")).toEqual(field);
});
