// Tests the action that a tool becomes, and what accepting a changed tool keeps.

import { expect, test } from "vitest";
import {
  acceptDefinition,
  createToolAction,
  listDefinitionChanges,
  sourceOf,
  withSource,
} from "./tool-actions";

const define = (properties: object, required: string[], rest = {}) =>
  JSON.stringify({ description: "Cancels.", inputSchema: { properties, required, ...rest } });
const create = (definition: string) =>
  createToolAction({ name: "cancel", webhook: "shop" }, { name: "cancel", definition }, "en");

const TEXT = { type: "string" };
const CANCEL = define({ customer_id: TEXT, order_id: TEXT, note: TEXT }, ["order_id"]);

test("a tool becomes a write that binds the customer and leaves the order to the owner", () => {
  const action = create(CANCEL);

  expect(action.kind).toBeUndefined();
  expect(action.tool).toEqual({
    name: "cancel",
    accepted: CANCEL,
    customer_id_argument: "customer_id",
  });
  expect(action.arguments).toEqual([
    { name: "order_id", label: { en: "Order id" }, schema: JSON.stringify(TEXT) },
  ]);
  expect(sourceOf(action, "order_id")).toBeUndefined();
});

test("an argument has one source at a time", () => {
  let action = create(CANCEL);
  for (const source of ["free", "choices:orders", "customer_email", "free"] as const) {
    action = withSource(action, "note", source, "en");

    expect(sourceOf(action, "note")).toBe(source);
    expect(action.tool.free_arguments).toEqual(source === "free" ? ["note"] : undefined);
    expect(action.arguments).toHaveLength(source === "customer_email" ? 1 : 2);
  }
});

test("references are replaced, even if they never end", () => {
  const $defs = { Size: { enum: ["S"] }, Loop: { items: { $ref: "#/$defs/Loop" } } };
  const size = { anyOf: [{ $ref: "#/$defs/Size" }, { type: "null" }] };

  const action = create(define({ size, loop: $defs.Loop }, ["size", "loop"], { $defs }));

  expect(action.arguments?.[0]?.schema).toBe('{"enum":["S"]}');
  expect(action.arguments?.[1]?.schema).not.toContain("$ref");
});

test("accepting keeps the owner's choices, and opens no new argument", () => {
  const own = { ...create(CANCEL), description: "Mine." };
  const changed = define({ order_id: { type: "integer" }, account: TEXT }, ["order_id", "account"]);

  const action = acceptDefinition(
    withSource(own, "order_id", "choices:orders", "en"),
    changed,
    "en",
  );

  expect(action.description).toBe("Mine.");
  expect(action.arguments?.[0]?.schema).toBe('{"type":"integer"}');
  expect(action.tool).toEqual({ name: "cancel", accepted: changed });
  expect(action.arguments?.map(({ name }) => sourceOf(action, name))).toEqual([
    "choices:orders",
    undefined,
  ]);
  expect(listDefinitionChanges(CANCEL, changed)).toContainEqual({
    place: "inputSchema › properties › order_id › type",
    before: "string",
    now: "integer",
  });
});
