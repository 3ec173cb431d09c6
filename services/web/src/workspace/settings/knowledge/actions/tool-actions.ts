// Makes an action from a tool of an MCP server, and edits the sources of its arguments. Pure.
// The server has written each definition, so any part of it may be absent or have another type.

import { isJsonObject, type JsonObject } from "../../document/document-path";
import type { DocumentActionArgument, DocumentAssistantAction } from "../../document/site-document";

type Tool = NonNullable<DocumentAssistantAction["tool"]>;
export type ToolAction = DocumentAssistantAction & { tool: Tool };

/** `choices:` is followed by the name of a look-up. */
export type ArgumentSource = "customer_id" | "customer_email" | "free" | `choices:${string}`;

const MAX_DESCRIPTION_BYTES = 1_000;
const MAX_REFERENCE_DEPTH = 3;
const CUSTOMER_ID_NAME = /^(customer|user)_?id$/i;
const CUSTOMER_EMAIL_NAME = /^((customer|user)_?)?email(_?address)?$/i;

const asObject = (value: unknown): JsonObject => (isJsonObject(value) ? value : {});
const asText = (value: unknown) => (typeof value === "string" ? value.trim() : "");

export function readDefinition(json = "{}") {
  let parsed: JsonObject = {};
  try {
    parsed = asObject(JSON.parse(json));
  } catch {
    // A definition that somebody has mistyped in a file differs from the server's in all parts.
  }
  const input = asObject(parsed.inputSchema);
  const required: unknown[] = Array.isArray(input.required) ? input.required : [];
  const parameters = Object.entries(asObject(input.properties)).map(([name, value]) => {
    const schema = simplifySchema(value, input);
    return { name, schema, isRequired: required.includes(name), help: asText(schema.description) };
  });
  return { description: asText(parsed.description), parameters, parsed };
}

type Parameter = ReturnType<typeof readDefinition>["parameters"][number];

/** An argument's schema may have no references, and a form cannot ask for `null`. */
function simplifySchema(schema: unknown, root: JsonObject): JsonObject {
  const inline = (part: unknown, depth: number): unknown => {
    if (Array.isArray(part)) return part.map((item) => inline(item, depth));
    if (!isJsonObject(part)) return part;
    const { $ref, ...rest } = part;
    const own = Object.entries(rest).map(([key, value]) => [key, inline(value, depth)]);
    const steps = depth < MAX_REFERENCE_DEPTH ? asText($ref).split("/").slice(1) : [];
    const target = steps.reduce<unknown>((parent, step) => asObject(parent)[step], root);
    const referred = steps.length > 0 ? asObject(inline(target, depth + 1)) : {};
    return { ...referred, ...Object.fromEntries(own) };
  };

  const whole = asObject(inline(schema, 0));
  const { anyOf, ...common } = whole;
  const options = Array.isArray(anyOf) ? anyOf.filter((one) => asObject(one).type !== "null") : [];
  return options.length === 1 ? { ...common, ...asObject(options[0]) } : whole;
}

function cutDescription(text: string): string | undefined {
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(MAX_DESCRIPTION_BYTES));
  return text.slice(0, read) || undefined;
}

function toArgument({ name, schema, isRequired }: Parameter, language: string) {
  const words = name.replace(/([a-z])([A-Z])/g, "$1 $2").replace(/[_-]+/g, " ");
  const label = words.toLowerCase().replace(/^./, (letter) => letter.toUpperCase());
  const optional = isRequired ? undefined : true;
  return { name, label: { [language]: label }, schema: JSON.stringify(schema), optional };
}

/** Finds the first list of objects in the result, such as the orders. */
function guessItems(output: JsonObject): DocumentAssistantAction["items"] {
  for (const [list, schema] of Object.entries(asObject(output.properties))) {
    const names = Object.keys(asObject(asObject(simplifySchema(schema, output).items).properties));
    const id = names.find((name) => /^(order_?)?id$/i.test(name));
    const number = names.find((name) => /number$/i.test(name));
    if (id ?? number) return { list, id: id ?? number, label: id && number && `{${number}}` };
  }
  return undefined;
}

/** It counts as a write and is not public, whatever the tool says about itself. */
export function createToolAction(
  place: { name: string; webhook: string },
  tool: { name: string; definition: string },
  language: string,
): ToolAction {
  const { outputSchema } = readDefinition(tool.definition).parsed;
  const items = guessItems(asObject(outputSchema));
  // Without a schema, only the tool's own words may tell whether it has succeeded.
  const answer = outputSchema ? undefined : { [language]: "{text}" };
  const action = { ...place, items, answer, tool: { name: tool.name } };
  return acceptDefinition(action, tool.definition, language);
}

/** Keeps the owner's texts and choices, as far as the tool still has their arguments. */
export function acceptDefinition(action: ToolAction, json: string, language: string): ToolAction {
  const before = readDefinition(action.tool.accepted);
  const now = readDefinition(json);
  const isOwnText = action.description !== cutDescription(before.description);
  let next: ToolAction = {
    ...action,
    description: isOwnText ? action.description : cutDescription(now.description),
    tool: { ...action.tool, accepted: json },
  };

  for (const { name } of before.parameters)
    if (now.parameters.every((parameter) => parameter.name !== name))
      next = withSource(next, name, undefined, language);

  for (const parameter of now.parameters) {
    const { name } = parameter;
    const earlier = before.parameters.find((one) => one.name === name);
    const guess = earlier ? undefined : guessSource(parameter, next.tool);
    next = withSource(next, name, sourceOf(action, name) ?? guess, language);

    // A file may give an argument a stricter schema than the tool's.
    const argument = next.arguments?.find((one) => one.name === name);
    if (argument && earlier && argument.schema === JSON.stringify(earlier.schema))
      Object.assign(argument, { schema: JSON.stringify(parameter.schema) });
  }
  return withoutEmptyParts(next);
}

/** Never guesses that a text or a number is harmless, because it may be anybody's order. */
function guessSource(
  { name, schema, isRequired }: Parameter,
  tool: Tool,
): ArgumentSource | undefined {
  if (CUSTOMER_ID_NAME.test(name) && !tool.customer_id_argument) return "customer_id";
  if (CUSTOMER_EMAIL_NAME.test(name) && isRequired && !tool.customer_email_argument)
    return "customer_email";
  return isRequired && (schema.enum || schema.type === "boolean") ? "free" : undefined;
}

export function sourceOf(action: ToolAction, name: string): ArgumentSource | undefined {
  const { tool } = action;
  if (tool.customer_id_argument === name) return "customer_id";
  if (tool.customer_email_argument === name) return "customer_email";
  const argument = action.arguments?.find((one) => one.name === name);
  if (argument?.choices) return `choices:${argument.choices.action}`;
  return argument && (tool.public || tool.free_arguments?.includes(name)) ? "free" : undefined;
}

/** Without a source, an optional argument is left out, and a required one keeps the action from being saved. */
export function withSource(
  action: ToolAction,
  name: string,
  source: ArgumentSource | undefined,
  language: string,
): ToolAction {
  const tool = { ...action.tool };
  for (const identity of ["customer_id", "customer_email"] as const) {
    const member = `${identity}_argument` as const;
    if (source === identity) tool[member] = name;
    else if (tool[member] === name) tool[member] = undefined;
  }
  const free = (tool.free_arguments ?? []).filter((other) => other !== name);
  // Otherwise the argument would stay open after the tool has ceased to be public.
  tool.free_arguments = source === "free" && !tool.public ? [...free, name].sort() : free;

  const all: DocumentActionArgument[] = [...(action.arguments ?? [])];
  const old = all.find((one) => one.name === name);
  const parameter = readDefinition(tool.accepted).parameters.find((one) => one.name === name);
  const isAsked = source ? !source.startsWith("customer_") : parameter?.isRequired;
  const replacement: DocumentActionArgument[] = [];
  if (parameter && isAsked) {
    const lookUp = source?.match(/^choices:(.*)/)?.[1];
    const fresh = toArgument(parameter, language);
    const choices = lookUp === undefined ? undefined : { ...old?.choices, action: lookUp };
    const optional = parameter.isRequired ? undefined : (old ?? fresh).optional;
    replacement.push({ ...fresh, ...old, optional, choices });
  }
  all.splice(old ? all.indexOf(old) : all.length, 1, ...replacement);
  return withoutEmptyParts({ ...action, tool, arguments: all });
}

/** The server leaves them out too, so the draft would otherwise differ from the saved document. */
function withoutEmptyParts(action: ToolAction): ToolAction {
  const isEmpty = (value: unknown) => Array.isArray(value) && value.length === 0;
  return JSON.parse(JSON.stringify(action, (_, value) => (isEmpty(value) ? undefined : value)));
}

/** Each difference with its place, such as `description` or `inputSchema › properties › order`. */
export function listDefinitionChanges(accepted: string | undefined, current: string) {
  const show = (value: unknown) => (typeof value === "string" ? value : JSON.stringify(value));
  const changes: { place: string; before?: string; now?: string }[] = [];
  const compare = (steps: string[], before: unknown, now: unknown) => {
    if (isJsonObject(before) && isJsonObject(now)) {
      for (const key of Object.keys({ ...before, ...now }))
        compare([...steps, key], before[key], now[key]);
    } else if (JSON.stringify(before) !== JSON.stringify(now)) {
      changes.push({ place: steps.join(" › "), before: show(before), now: show(now) });
    }
  };
  compare([], readDefinition(accepted).parsed, readDefinition(current).parsed);
  return changes;
}
