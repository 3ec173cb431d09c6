// Says in one sentence what has happened to an action, such as "The assistant cancelled order 10533."
//
// Teams and MCP servers name actions with a verb and its object, as in `cancel-order` or
// `getOrders`, so the sentence needs no setting. A verb counts only if the action's kind agrees:
// the read `refund-status` must never look like a refund. Other names are quoted.

import { parseKeepingDigits, type ShownStep } from "./shown-step";
import { t } from "./texts";

const READING_VERBS = ["check", "fetch", "find", "get", "list", "lookup", "read", "search", "show"];
const SYNONYMS = new Map([
  ["edit", "change"],
  ["update", "change"],
  ["remove", "delete"],
]);
/** Longer values are only among the details. */
const MAX_SHORT_VALUE = 40;

function splitName(name: string): string[] {
  const spaced = name.replace(/([a-z])([A-Z])/g, "$1 $2");
  return spaced
    .toLowerCase()
    .split(/[\s_.-]+/)
    .filter(Boolean);
}

/** Each has its name without a final "id" or "number", and its value. */
function listShortArguments(json: string | undefined): { name: string; value: string }[] {
  return Object.entries(parseKeepingDigits(json) ?? {}).flatMap(([key, value]) => {
    if (typeof value !== "string" || !value || value.length > MAX_SHORT_VALUE) return [];
    return {
      name: splitName(key)
        .join(" ")
        .replace(/ (?:id|number)$/, ""),
      value,
    };
  });
}

export function describeAction(step: ShownStep): string | undefined {
  const words = splitName(step.action ?? "");
  const values = listShortArguments(step.arguments);
  const withValues = (text: string, shown: typeof values) => {
    const list = shown.map(({ name, value }) => `${name}: ${value}`).join(", ");
    return list ? `${text} (${list})` : text;
  };

  const [verb = "", ...rest] = words;
  if (step.state === "done" && step.isWrite !== undefined && rest.length > 0) {
    const noun = (step.isWrite || READING_VERBS.includes(verb) ? rest : words).join(" ");
    const own = values.find(({ name, value }) => name === noun && /^\S+$/.test(value));
    const object = withValues(
      own ? `${noun} ${own.value}` : noun,
      values.filter((one) => one !== own),
    );
    const deed = step.isWrite ? (SYNONYMS.get(verb) ?? verb) : "read";
    const sentence = t.optional(`did.${deed}`, { object });
    if (sentence && step.isWrite === (deed !== "read")) return sentence;
  }

  const name = words.join(" ").replace(/^./, (first) => first.toUpperCase());
  return t.optional(`action.${step.state}`, {
    action: withValues(t("actionName", { name }), values),
  });
}
