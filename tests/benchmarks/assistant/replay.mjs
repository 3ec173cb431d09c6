// Replays conversations that were recorded in OpenAI's chat format. The model repeats the recorded
// calls without the customer's id, which only the server may add.

const HAND_OVER = "transfer_to_human_agents";
const NO_ACTIONS = ["think", HAND_OVER];
const CUSTOMER_LEAVES = "###STOP###";
/** The words in which the recorded customers complain. The assistant then calls a person. */
const COMPLAINT = /\b(frustrated|upset|unhappy)\b/;

const isWrite = (name) => /^(book|cancel|update|send)_/.test(name);
const toActionName = (name) => name.replaceAll("_", "-");
const withoutUser = ({ user_id: _, ...rest }) => rest;

export function convertTools(tools) {
  const functions = tools.map((tool) => tool.function).filter(({ name }) => !NO_ACTIONS.includes(name));
  return functions.map(({ name, description, parameters }) => ({
    name: toActionName(name),
    description,
    webhook: "shop",
    kind: isWrite(name) ? "write" : "read",
    arguments: Object.entries(withoutUser(parameters.properties)).map(([name, schema]) => ({
      name,
      label: { en: name },
      schema: JSON.stringify(schema),
      optional: !parameters.required.includes(name),
    })),
    ...(isWrite(name) && { confirmation: { en: description } }),
    answer: { en: "That is done." },
  }));
}

function convertToSteps({ content, tool_calls: calls }) {
  if (!calls) return [{ step: "ask", text: content }];
  return calls.flatMap(({ function: { name, arguments: json } }) => {
    if (NO_ACTIONS.includes(name)) return name === HAND_OVER ? [{ step: "person" }] : [];
    return [{ step: "act", action: toActionName(name), arguments: JSON.stringify(withoutUser(JSON.parse(json))) }];
  });
}

/** Returns the writes that the shop should accept, those that it has accepted, and the steps that were left. */
export async function replayConversation(site, { user_id: user, messages, writes }) {
  const ofRole = (role) => messages.filter((message) => message.role === role);
  const steps = ofRole("assistant").flatMap(convertToSteps);
  const results = ofRole("tool").filter(({ name }) => !NO_ACTIONS.includes(name));
  const received = [];
  site.decideStep = () => steps.shift() ?? { step: "person" };
  site.answerAction = (call) => {
    const name = call.action.replaceAll("-", "_");
    const content = results[0]?.name === name ? results.shift().content : "{}";
    if (content.startsWith("Error")) return [422, { error: content }];
    if (isWrite(name)) received.push({ name, arguments: call.arguments, user: call.customer.externalId });
    return [200, /^[[{]/.test(content) ? JSON.parse(content) : { text: content }];
  };

  const customer = site.connectCustomer(user);
  for (const { content } of ofRole("user").filter(({ content }) => !content.includes(CUSTOMER_LEAVES))) {
    await customer.write(content);
    while (customer.isAskedToConfirm) await customer.confirmWithDoubleClick();
    if (customer.hasEnded) break;
  }
  const lastText = customer.chat.messages.findLast(({ own, seq }) => own && seq).text;
  const hasComplained = customer.isHandedOver && COMPLAINT.test(lastText);
  await customer.leave();

  const expected = writes.map((write) => ({ name: write.name, arguments: withoutUser(write.arguments), user }));
  return { expected, received, lastText, hasComplained, stepsLeft: steps.length, callsLeft: results.length };
}
