// Measures how fast clicks in the console, on the board and in the settings are answered while many
// chats are open. `make click-bench` runs it. It fails if a click takes too long.

import { parseArgs } from "node:util";
import { launchBrowser, openPage } from "../support/browser.mjs";
import { startFrontdesk } from "../support/frontdesk.mjs";
import { signInOnPage } from "../support/user-actions.mjs";
import { BusyDesk, countExtraAgents } from "./busy-desk.mjs";
import { createClickTimer } from "./click-timer.mjs";
import { clickInConsole, clickInSettings, clickOnBoard } from "./typical-clicks.mjs";

const MAX_PAINT_P95_MS = 100;
/** Each visitor writes once in this time. */
const TRAFFIC_ROUND_MS = 120_000;

const PAGES = [
  { path: "console", role: "agent", ready: ".chat-row >> nth=11", clickRound: clickInConsole },
  { path: "supervisor", role: "supervisor", ready: ".conversations td", clickRound: clickOnBoard },
  { path: "admin", role: "supervisor", ready: ".admin-page", clickRound: clickInSettings },
];

const { values } = parseArgs({
  options: {
    chats: { type: "string", default: "10000" },
    rounds: { type: "string", default: "20" },
  },
});
const [chatCount, roundCount] = [Number(values.chats), Number(values.rounds)];
if (!(chatCount >= 100 && roundCount >= 1))
  throw new Error("--chats must be at least 100, and --rounds at least 1");

/** Returns the times of each kind of click. */
async function measurePage(browser, frontdesk, { path, role, ready, clickRound }) {
  const user = await openPage(browser, { viewport: { width: 1280, height: 800 } });
  const timeClick = await createClickTimer(user);
  await signInOnPage(user, frontdesk, role, `${frontdesk.listen}/${path}/`);
  await user.page.locator(ready).first().waitFor({ timeout: 120_000 });
  const times = new Map();
  const click = async (name, description) => {
    const key = `${path}: ${name}`;
    times.set(key, [...(times.get(key) ?? []), await timeClick(description)]);
  };
  for (let round = 0; round < roundCount; round += 1) await clickRound(user.page, click, round);
  for (const problem of user.problems) console.error(`${path}: ${problem}`);
  await user.context.close();
  return times;
}

/** The nearest rank, in whole milliseconds. */
function percentile(samples, name, share) {
  const sorted = samples.map((sample) => sample[name]).sort((a, b) => a - b);
  return Math.round(sorted[Math.ceil(sorted.length * share) - 1]);
}

/** Prints a line for each kind of click, and returns the names of the slow ones. */
function printTimes(times) {
  return [...times].flatMap(([name, samples]) => {
    const [paint, load] = ["paintMs", "loadMs"].map((kind) =>
      [0.5, 0.95].map((share) => percentile(samples, kind, share)),
    );
    printLine(name, [...paint, ...load, percentile(samples, "cpuMs", 0.5)]);
    return paint[1] > MAX_PAINT_P95_MS ? [name] : [];
  });
}

function printLine(name, cells) {
  console.log(name.padEnd(36) + cells.map((cell) => String(cell).padStart(12)).join(""));
}

const frontdesk = await startFrontdesk({ extraAgents: countExtraAgents(chatCount) });
const desk = new BusyDesk(frontdesk);
let browser;
try {
  await desk.fill(chatCount);
  desk.startTraffic(TRAFFIC_ROUND_MS);
  browser = await launchBrowser();
  printLine("click (ms)", ["painted p50", "p95", "loaded p50", "p95", "CPU p50"]);
  const slowClicks = [];
  for (const page of PAGES)
    slowClicks.push(...printTimes(await measurePage(browser, frontdesk, page)));
  const { assigned, waiting, agents } = desk.countChats();
  console.log(`${assigned} chats with ${agents} agents, ${waiting} waiting, ${roundCount} rounds`);
  const failures = slowClicks.map((name) => `${name} takes more than ${MAX_PAINT_P95_MS} ms`);
  if (assigned + waiting < chatCount) failures.push("some chats did not stay open");
  console.log(failures.length === 0 ? "PASSED" : `FAILED\n${failures.join("\n")}`);
  if (failures.length > 0) process.exitCode = 1;
} finally {
  await browser?.close();
  desk.close();
  await frontdesk.stop();
}
