// Tests that the page Reports and its CSV files have the figures of the API,
// that figures lead to their conversations, and that plans follow their forms.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { Agent, Frontdesk } from "@frontdesk/client/staff";
import { expectEventually, expectGoodPage, expectOnlyRejection, openPage, retryUntilPassing } from "../support/browser.mjs";
import { browser, frontdesk, setUpFixture } from "../support/fixture.mjs";
import { click, signIn } from "../support/user-actions.mjs";

/** Its hours and days differ from those of UTC and of this machine. */
const TIME_ZONE = "Asia/Kathmandu";
const FORMULA_TAG = "=1+1;ä";
const DOCUMENT = `
queues: [{ name: general, answer_within: 1h }, { name: orders, title: "Orders, returns" }]
questions: [{ name: nps, kind: score, text: { en: "Would you recommend us?" } }]
rules: [{ name: survey, on: rated, do: [{ ask: nps }] }]
`;
/** The figures of the API in the order of the page's columns. */
const API_COLUMNS = [
  "new",
  "replied",
  "resolved",
  "still_open",
  "first_response_p50_s",
  "csat",
  "replies",
  "resolution_p50_s",
  "sla_met",
  "missed",
  "not_seen",
  "unserved",
  "handling_mean_s",
  "nps",
  "iqs",
  "rating",
  "rated",
  "nps_answers",
];
/** A column of these is hidden if it has only zeros. */
const COUNTS = new Set(API_COLUMNS.filter((name) => !/_s$|^(csat|sla_met|nps|iqs|rating)$/.test(name)));
/** The labels of the page, in the order of its buttons. */
const LABELS = {
  queue: (row) => (row.queue === "orders" ? "Orders, returns" : row.queue),
  agent: (row) => row.agent_name || "No agent",
  channel: (row) => (row.channel ? "Live chat" : "Unknown channel"),
  tag: (row) => (row.tag === FORMULA_TAG ? `'${row.tag}` : row.tag || "No tag"),
  company: () => "No company",
  day: (row) => row.day,
  hour_of_day: (row) => `${row.hour_of_day}:00`,
};
let supervisor;

setUpFixture(async (openUsers) => {
  await frontdesk.apply(DOCUMENT);
  await recordChats();
  await retryUntilPassing(async () => {
    const { rows } = await getStatistics();
    assert.equal(rows?.[0].counts.nps_answers, 3);
  });
  [supervisor] = await openUsers(1, { timezoneId: TIME_ZONE });
  await signIn(supervisor, frontdesk, "supervisor", "#/reports");
});

/** One visitor gives up. Alex serves three, who answer the survey. */
async function recordChats() {
  const { listen, siteKey } = frontdesk;
  const clients = [];
  const startChat = (queue) => {
    clients.push(new Frontdesk(listen, { siteKey, storage: "none" }));
    return clients.at(-1).start({ text: "Hello", queue });
  };
  try {
    await (await startChat("general")).resolve().stored;
    const agent = new Agent(listen, frontdesk.loginOf("agent"));
    clients.push(agent);
    const agentChats = agent.chats();
    for (const [queue, tags, stars, score] of [
      ["general", ["refund", FORMULA_TAG], 5, 9],
      ["orders", ["refund"], 2, 6],
      ["orders", [], 3, 0],
    ]) {
      const chat = await startChat(queue);
      let agentChat;
      // A comment that is more than praise brings its chat back to Alex.
      while (agentChat?.id !== chat.id) agentChat = (await agentChats.next()).value;
      await agentChat.setTags(tags);
      await agentChat.send("Done").stored;
      await agentChat.resolve().stored;
      await chat.rate(stars, stars === 5 ? "Great service" : `Worth ${stars}`).stored;
      await answerScore(chat, score);
    }
  } finally {
    for (const client of clients) client.close();
  }
}

async function answerScore(chat, score) {
  for await (const { message } of chat.events())
    if (message?.ask) return chat.answer(String(score)).stored;
}

function parseCsv(text, separator) {
  const cell = new RegExp(`(?:^|${separator})(?:"((?:[^"]|"")*)"|([^${separator}]*))`, "g");
  const parseLine = (line) =>
    [...line.matchAll(cell)].map(([, quoted, plain]) => quoted?.replaceAll('""', '"') ?? plain);
  assert.ok(text.endsWith("\r\n"));
  return text.slice(0, -2).split("\r\n").map(parseLine);
}

/** Rounds to the digits of the page's file. */
const toNumbers = (cells) =>
  cells.map((cell) => (cell === "" ? undefined : Number(Number(cell).toFixed(4))));

function getStatistics(...groupBy) {
  const from = new Date(Date.now() - 86_400_000).toISOString();
  return frontdesk.callAs("supervisor", "GetStatistics", { from, timeZone: TIME_ZONE, groupBy });
}

/** Empty if the row lacks the figure. */
function readFigure(row, column) {
  const [, duration, part] = /^(.+)_(p50|mean)_s$/.exec(column) ?? [];
  if (duration) return row.durations?.[duration]?.[part]?.slice(0, -1) ?? "";
  return row[column.replace(/_(.)/g, (_, letter) => letter.toUpperCase())] ?? row.counts[column] ?? "";
}

/** The figures of the API, by the label that the page gives to their group. */
async function readApiFigures(dimension) {
  const { rows, agentNames = {} } = await getStatistics(dimension);
  const labelOf = ({ key: [value] }) => LABELS[dimension]({ [dimension]: value, agent_name: agentNames[value] });
  return new Map(rows.map((row) => [labelOf(row), toNumbers(API_COLUMNS.map((name) => readFigure(row, name)))]));
}

async function downloadCsv(page) {
  const download = page.waitForEvent("download");
  await page.getByRole("button", { name: /CSV/ }).click();
  const text = await readFile(await (await download).path(), "utf8");
  assert.equal(text[0], "\ufeff");
  return text.slice(1);
}

async function groupBy(page, dimension) {
  await page.locator(".report .segments label").nth(Object.keys(LABELS).indexOf(dimension)).click();
}

/** The number in a cell of the page's table, such as "2 min 5 s" or "+33". */
function parseShownFigure(text) {
  if (text === "–") return undefined;
  if (text.endsWith("%")) return Number.parseFloat(text) / 100;
  const [, minutes = 0, rest] = /^(?:(\d+) min ?)?(.*?)(?: s)?$/.exec(text);
  return minutes * 60 + Number(rest);
}

const findTile = (hasText) => supervisor.page.locator(".figure-tiles > a, .further-totals > a", { hasText });
const expectTile = (title, value) => expectEventually(() => findTile(title).locator("strong").innerText(), value);
const openReport = (address) => supervisor.page.goto(`${frontdesk.workspace}#/reports${address}`);

for (const dimension of Object.keys(LABELS)) {
  test(`table and CSV by ${dimension} have the figures of the API`, async () => {
    const { page } = supervisor;
    await groupBy(page, dimension);
    const [, ...lines] = parseCsv(await downloadCsv(page), ",");
    assert.deepEqual(lines.pop().slice(0, 4), ["Total", "4", "3", "3"]);
    const figures = lines.map(([label, ...cells]) => [label, toNumbers(cells)]);
    const withChats = figures.filter(([, values]) => values.some(Boolean));
    assert.deepEqual(new Map(withChats), await readApiFigures(dimension));

    const shownRows = await page
      .locator(".report-table tbody tr")
      .evaluateAll((rows) => rows.map(({ cells }) => [...cells].map((cell) => cell.textContent)));
    const round = (value, column) =>
      value && Number(value.toFixed({ rating: 1, csat: 2 }[API_COLUMNS[column]] ?? 0));
    const compared = figures.filter(([label]) => label !== "No agent");
    const isShown = (_, column) =>
      compared.some(([, values]) => values[column] || (values[column] === 0 && !COUNTS.has(API_COLUMNS[column])));
    assert.deepEqual(
      shownRows.map(([, ...cells]) => cells.map(parseShownFigure)),
      figures.map(([, values]) => values.map(round).filter(isShown)),
    );
  });
}

test("each total leads to the conversations that it counts", async () => {
  const { page } = supervisor;
  await page.getByRole("img", { name: /^New\. Highest: .* · [2-4]\./ }).waitFor();
  for (const [title, value, rows] of [
    ["New", "4", 4],
    ["Replied", "3", 3],
    ["Resolved", "3", 3],
    ["Still open", "2", 2],
    ["Missed", "1", 1],
    ["SLA met", "100%", 1],
    ["NPS", "-33", 3],
  ]) {
    await expectTile(title, value);
    await findTile(title).click();
    await expectEventually(() => page.locator(".counted-rows a").count(), rows);
    await page.goBack();
  }
});

test("a filter goes along to the ratings, where a comment opens its conversation", async () => {
  const { page } = supervisor;
  await click(page, "Filter");
  await page.getByRole("option", { name: "refund" }).click();
  await expectTile("CSAT", "50%");
  const download = page.waitForEvent("download");
  assert.match(await downloadCsv(page), /\r\nTotal · Tag: refund,2,[^\n]*\n$/);
  assert.match((await download).suggestedFilename(), /_Tag-refund\.csv$/);
  await page.getByRole("link", { name: "Ratings", exact: true }).click();
  await page.getByRole("radio", { name: "Not satisfied 1" }).click();
  await expectEventually(() => page.locator(".counted-rows q").allTextContents(), ["Worth 2"]);
  await page.getByRole("link", { name: "Worth 2" }).click();
  await page.getByRole("log").getByText("Done").waitFor();
});

test("outcomes are counted, lead to their conversations, and filter the inbox", async () => {
  const { page } = supervisor;
  await openReport("/outcomes");
  await expectTile("Resolved without a reply", "0");
  await expectTile("Resolved with a reply", "3");
  assert.match(await downloadCsv(page), /^Queue,Resolved,Resolved with a reply,.*\r\ngeneral,1,1,0,0,0,0\r\n/s);
  await expectGoodPage(supervisor, "report-outcomes");

  await findTile("Resolved with a reply").click();
  await expectEventually(() => page.locator(".counted-rows a").count(), 3);

  await page.goto(`${frontdesk.workspace}#/inbox/any?outcome=OUTCOME_WITHDRAWN`);
  await expectEventually(() => page.locator(".conversation-row").count(), 1);
  await page.getByRole("link", { name: "Missed" }).click();
  await page.getByText("No question was missed").waitFor();
});

test("a staffing plan follows its goal", async () => {
  await openReport("/staffing?source=expected&arrivals=200&handling=3&within=20");
  await expectTile("Agents to schedule", "14");
  await supervisor.page.getByLabel("Breaks and absence").fill("50");
  await expectTile("Agents to schedule", "28");
});

test("a simulation follows its team, and names a wrong setting", async () => {
  const { page } = supervisor;
  await click(page, "Planning tools");
  await page.getByRole("menuitem", { name: "What if" }).click();
  await click(page, "Start from today's settings");
  await page.locator("textarea:not(:placeholder-shown)").waitFor();
  await click(page, "Simulate");
  await expectTile("Accepted", "4");
  await page.getByLabel("Additional agents").fill("0");
  await click(page, "Leave out agents");
  await page.getByRole("option", { name: "Alex" }).click();
  await page.keyboard.press("Escape");
  await click(page, "Simulate");
  await expectTile("Accepted", "0");
  await page.getByLabel("YAML").fill("queues: [{ name: a, slots_per_chat: 0 }]");
  await click(page, "Simulate");
  await page.getByRole("alert").getByText("slots_per_chat").first().waitFor();
  expectOnlyRejection(supervisor, 400);
});

test("chosen days are checked, and a period without chats says so", async () => {
  const { page } = supervisor;
  await openReport("");
  await page.getByLabel("Period").selectOption("Choose days");
  await page.getByLabel("Last day").fill("2020-01-31");
  await page.getByText("Choose a period of 1 to 366 days.").waitFor();
  await page.getByLabel("First day").fill("2020-01-01");
  await page.getByText("No conversations in this period").waitFor();
  assert.deepEqual(supervisor.problems, []);
});

test("a German file has semicolons and decimal commas, and no formula", async () => {
  const user = await openPage(browser, { locale: "de" });
  await signIn(user, frontdesk, "supervisor", "#/reports?by=tag");
  const csv = await downloadCsv(user.page);
  assert.match(csv, /^Schlagwort;Neu;Beantwortet;/);
  assert.match(csv, /\r\nrefund;2;2;2;1;[\d,]+;0,5;2;[\d,]+;1;0;0;0;[\d,]+;0;;3,5;2;2\r\n/);
  assert.ok(csv.includes(`\r\n"'${FORMULA_TAG}";1;`), csv);
});
