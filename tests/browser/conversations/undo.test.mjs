// Does and undoes each action that offers Undo, on generated conversations, and compares their
// states and their rows. UNDO_RUNS sets the number of cases for each action and phase, and UNDO_SEED
// chooses them.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import * as fc from "fast-check";
import { expectEventually } from "../support/browser.mjs";
import { chooseAction, sendByKey } from "../support/user-actions.mjs";
import { findComposer, setUpWorkspaceFixture } from "../support/workspace-fixture.mjs";

const REGISTRY = new URL(
  "../../../services/web/src/workspace/store/actions/undoable-actions.json",
  import.meta.url,
);
const RUNS = Number(process.env.UNDO_RUNS ?? 1);
const SEED = Number(process.env.UNDO_SEED ?? 1);
/** The journal only grows, and looking at a conversation reads it. */
const UNRESTORED_FIELDS = ["headSeq", "lastEventAt", "agentReadSeq", "unread", "unreadUntilSeq"];

const fixture = setUpWorkspaceFixture(
  `
queues: [{ name: general }, { name: billing }, { name: sales }]
priorities: [{ name: urgent, minutes: 240 }]
email: { sender_address: support@demo.example }
`,
  { hasAgent: false },
);

const conversations = (phases) =>
  fc.record({
    phase: fc.constantFrom(...phases),
    queue: fc.constantFrom("general", "billing"),
    assignee: fc.constantFrom(undefined, "agent", "supervisor"),
    tags: fc.subarray(["vip", "refund"]),
    isUrgent: fc.boolean(),
    isAnswered: fc.boolean(),
    snoozesForReply: fc.boolean(),
    isMerged: fc.boolean(),
  });

async function tickRowAndChoose({ page }, name) {
  await page.locator(".conversation-row[aria-current=true]").waitFor();
  await page.keyboard.press("x");
  await page.locator(".bulk-panel").getByRole("button", { name }).click();
}

async function writeReply({ page }, key) {
  await findComposer(page).fill("We refund it");
  await sendByKey(page, key);
}

const OPEN = ["open", "snoozed"];
const ALL = [...OPEN, "resolved"];
const ACTIONS = {
  resolve: { phases: OPEN, run: (user) => chooseAction(user, "Resolve") },
  spam: { phases: OPEN, run: (user) => chooseAction(user, "Mark as spam") },
  snooze: {
    phases: ALL,
    async run(user) {
      await chooseAction(user, "Snooze");
      await user.page.getByRole("dialog").getByRole("option", { name: "Next week" }).click();
    },
  },
  move: {
    phases: ALL,
    async run(user) {
      await chooseAction(user, "Move to");
      await user.page.getByRole("dialog").getByRole("option", { name: "sales" }).click();
    },
  },
  merge: {
    phases: ALL,
    async run(user, partner) {
      await chooseAction(user, "Merge with");
      await user.page.getByRole("dialog").getByRole("option", { name: partner.text }).click();
    },
  },
  resolveRows: { phases: OPEN, run: (user) => tickRowAndChoose(user, "Resolve") },
  spamRows: { phases: OPEN, run: (user) => tickRowAndChoose(user, "Mark as spam") },
  send: { phases: ALL, undoIn: ".unsent-reply", run: (user) => writeReply(user) },
  sendAndResolve: { phases: ALL, run: (user) => writeReply(user, "Control+Shift+Enter") },
};

const accountIds = {};
let customers = 0;

async function findAccountId(call, role) {
  accountIds[role] ??= (await call("SignIn", fixture.frontdesk.loginOf(role))).subject.id;
  return accountIds[role];
}

async function createConversation(call, customer, text, wanted) {
  const create = async (text) =>
    (await call("CreateConversation", { kind: "FIRST_MESSAGE_KIND_FORM", customer, text }))
      .conversationId;
  const conversationId = await create(text);
  const ids = [conversationId];
  if (wanted.isMerged) {
    ids.push(await create("And another thing"));
    await call("MergeConversations", { conversationId, otherConversationId: ids[1] });
  }

  const extraPriorityMinutes = wanted.isUrgent ? 240 : 0;
  await call("UpdateConversation", {
    conversationId,
    queue: wanted.queue,
    addTags: wanted.tags,
    extraPriorityMinutes,
  });
  if (wanted.isAnswered)
    await call("CreateMessage", { conversationId, text: "We are looking for it" });
  const agentId = wanted.assignee && (await findAccountId(call, wanted.assignee));
  await (agentId
    ? call("AssignConversation", { conversationId, agentId })
    : call("UnassignConversation", { conversationId }));

  // The courier passes the assignee on, and delivers the reply.
  for (const id of ids) {
    await expectEventually(async () => {
      const { assignee, turn } = (await call("GetConversation", { conversationId: id }))
        .conversation;
      return [assignee?.id, turn === "TURN_CUSTOMER"];
    }, [agentId, wanted.isAnswered]);
  }

  const until = wanted.snoozesForReply ? undefined : new Date(Date.now() + 5 * 3_600_000).toJSON();
  if (wanted.phase === "snoozed") await call("SnoozeConversation", { conversationId, until });
  if (wanted.phase === "resolved") await call("ResolveConversation", { conversationId });
  return { ids, text };
}

/** The states of the conversations, and how many rows they have in each list. */
async function readAll(call, ids) {
  const states = [];
  for (const conversationId of ids) {
    const { conversation } = await call("GetConversation", { conversationId });
    for (const field of UNRESTORED_FIELDS) delete conversation[field];
    conversation.links = (conversation.links ?? []).filter(
      ({ kind }) => kind !== "LINK_KIND_UNMERGED_FROM",
    );
    states.push(conversation);
  }

  const rows = {};
  for (const phase of ALL) {
    const state = `LISTED_STATE_${phase.toUpperCase()}`;
    const { conversations = [] } = await call("ListConversations", { state, pageSize: 100 });
    rows[phase] = conversations.filter(({ conversationId }) => ids.includes(conversationId)).length;
  }
  return { states, rows };
}

async function doAndUndo(user, call, action, shown, other) {
  const { page } = user;
  const name = `Customer${++customers}`;
  const customer = { name, externalId: name, email: `${name}@customer.example` };
  const own = await createConversation(call, customer, `The lid of ${name} is broken`, shown);
  const partner = await createConversation(call, customer, `The handle of ${name} is loose`, other);
  const ids = [...own.ids, ...partner.ids];
  const rows = { open: 0, snoozed: 0, resolved: 0 };
  for (const wanted of [shown, other]) rows[wanted.phase] += 1;
  await expectEventually(async () => (await readAll(call, ids)).rows, rows);
  const before = await readAll(call, ids);

  const view = shown.phase === "open" ? "all" : shown.phase;
  await page.goto(`${fixture.frontdesk.workspace}#/inbox/${view}/${own.ids[0]}`);
  await page.getByRole("log").getByText(own.text).waitFor();
  if (shown.isMerged) await page.getByRole("log").getByText("And another thing").waitFor();
  await action.run(user, partner);
  const undo = page
    .locator(action.undoIn ?? ".toast")
    .getByRole("button", { name: "Undo", exact: true });
  await undo.waitFor();
  assert.notDeepEqual(
    (await readAll(call, ids)).states,
    before.states,
    "the action has changed nothing",
  );

  await undo.click();
  await expectEventually(() => readAll(call, ids), before);
}

for (const [index, name] of Object.keys(JSON.parse(await readFile(REGISTRY, "utf8"))).entries()) {
  test(`Undo after ${name} restores everything`, async (t) => {
    const action = ACTIONS[name];
    assert.ok(action, "add the steps of this action to ACTIONS");
    const user = await fixture.openWorkspace(t, "supervisor", { undoSend: true });
    const call = await fixture.frontdesk.createCaller("supervisor");

    for (const [step, phase] of action.phases.entries()) {
      const property = fc.property(conversations([phase]), conversations(ALL), (shown, other) =>
        doAndUndo(user, call, action, shown, other),
      );
      // A case takes seconds and has few values, so it is reported without shrinking.
      const seed = SEED * 1_000 + index * 10 + step;
      await fc.assert(property, {
        seed,
        numRuns: RUNS,
        endOnFailure: true,
        plugins: [fc.unbiased()],
      });
    }
  });
}
