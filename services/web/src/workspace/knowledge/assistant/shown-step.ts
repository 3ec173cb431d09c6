// Converts the event of a model's step or of an action to the texts that the staff sees. Pure.

import type { ActionEnd, ActionField, ActionStage } from "@frontdesk/client/api";
import type { ConversationEvent } from "@frontdesk/client/staff";

/** A trial of the assistant reports its steps in this shape too. */
export type ShownStep = Partial<
  Record<"step" | "state" | "action" | "arguments" | "result" | "error", string>
> & {
  /** Whether the action changes something, if that is known. */
  isWrite?: boolean;
};

const STATES: Record<ActionStage | ActionEnd, string> = {
  ACTION_STAGE_ASKING: "asking",
  ACTION_STAGE_PROPOSED: "proposed",
  ACTION_STAGE_AWAITS_APPROVAL: "awaits_approval",
  ACTION_STAGE_CONFIRMED: "confirmed",
  ACTION_END_DONE: "done",
  ACTION_END_REJECTED: "rejected",
  ACTION_END_FAILED: "failed",
  ACTION_END_DECLINED: "declined",
  ACTION_END_DENIED: "denied",
  ACTION_END_WITHDRAWN: "withdrawn",
};

/** Undefined for other events. `history` has the proposal of an action that has ended. */
export function readStep(
  event: ConversationEvent,
  history: readonly ConversationEvent[] = [],
): ShownStep | undefined {
  if (event.actionAdvanced) {
    const { stage, proposal } = event.actionAdvanced.action ?? {};
    const state = stage && STATES[stage];
    return { state, action: proposal?.action, arguments: joinArguments(proposal?.fields) };
  }
  if (event.actionEnded) {
    const { end, action, result } = event.actionEnded;
    const outcome = end === "ACTION_END_DONE" ? { result } : { error: result };
    const advance = history.findLast((one) => one.actionAdvanced && one.seq < event.seq);
    const proposal = advance?.actionAdvanced?.action?.proposal;
    const kind = proposal?.action === action ? proposal?.kind : undefined;
    return {
      // Only a read inside a turn has an id, and it has no proposal.
      isWrite: event.actionEnded.clientMsgId ? false : kind && kind !== "ACTION_KIND_READ",
      state: end && STATES[end],
      action,
      arguments: event.actionEnded.arguments,
      ...outcome,
    };
  }
  return event.modelStepTaken;
}

/** Each value is JSON already, and parsing it would round long numbers. */
function joinArguments(fields: readonly ActionField[] = []): string {
  const known = fields.filter(({ value }) => value);
  return `{${known.map(({ name = "", value }) => `${JSON.stringify(name)}:${value}`).join()}}`;
}

/** Undefined unless the text is a JSON object or list. Its numbers become texts, so none is rounded. */
export function parseKeepingDigits(text = ""): object | undefined {
  if (!/^[{[]/.test(text)) return undefined;
  const quote = (token: string) => (token.startsWith('"') ? token : `"${token}"`);
  try {
    return JSON.parse(text.replace(/"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g, quote));
  } catch {
    return undefined;
  }
}

/** Shows JSON without its braces and quotes, with a line for each value or item. Other text stays. */
export function toReadableLines(text = ""): string {
  const value = parseKeepingDigits(text);
  return value ? listParts(value, true).join("\n") || "–" : text;
}

function listParts(value: object, isOutermost = false): string[] {
  return Object.entries(value).map(([name, inner]: [string, unknown]) => {
    const label = Array.isArray(value) ? "" : `${name}: `;
    if (typeof inner !== "object" || inner === null) return `${label}${inner ?? "–"}`;
    if (isOutermost && label && Array.isArray(inner) && typeof inner[0] === "object")
      return [`${name}:`, ...listParts(inner, true)].join("\n");

    const parts = listParts(inner).join(", ") || "–";
    return isOutermost ? `${label || "• "}${parts}` : `${label}(${parts})`;
  });
}
