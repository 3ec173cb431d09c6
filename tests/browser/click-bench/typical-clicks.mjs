// The clicks of one round on each page. A round leaves the page ready for the next one.

const DIALOG = "dialog[open]";
const MESSAGE = "[role=log] .message-bubble";

export async function clickInConsole(page, click, round) {
  const row = `.chat-list > ul:first-of-type > li:nth-child(${(round % 10) + 2}) .chat-row`;
  await click("open a chat", { target: row, shows: `${row}[aria-current=true]`, loads: MESSAGE });
  await page.locator(".composer textarea").fill(`Answer ${round}`);
  const lineCount = await page.locator(MESSAGE).count();
  await click("send a message", {
    target: ".composer [type=submit]",
    shows: ".composer [type=submit]:disabled",
  });
  await page.locator(MESSAGE).nth(lineCount).waitFor();
  for (const name of ["Transfer", "Invite"]) {
    const target = `.chat-header button:has-text("${name}")`;
    await click(`open ${name}`, { target, shows: DIALOG, loads: `${DIALOG} [type=radio]` });
    await page.keyboard.press("Escape");
    await page.locator(DIALOG).waitFor({ state: "detached" });
  }
  await click("open the status menu", { target: ".status-button", shows: ".status-menu" });
  await page.locator(".status-button").click();
}

export async function clickOnBoard(_page, click, round) {
  for (const [table, name] of [
    [".queues", "a queue"],
    [".agents", "an agent"],
  ]) {
    const pressed = `${table} .row-button[aria-pressed=true]`;
    await click(`filter by ${name}`, { target: `${table} .row-button`, shows: pressed });
    await click("remove the filter", { target: pressed, shows: `main:not(:has(${pressed}))` });
  }
  const target = `.conversations tbody tr:nth-child(${(round % 10) + 1}) .row-button`;
  await click("watch a chat", { target, shows: ".watched-chat", loads: MESSAGE });
  await click("stop watching", {
    target: ".watched-chat [aria-label='Stop watching']",
    shows: "main[data-watching=false]",
  });
}

/** Opens every page of the navigation. The last one comes first, because the first is open. */
export async function clickInSettings(page, click) {
  const links = page.locator(".admin-sidebar .admin-page-links a");
  const pages = await links.evaluateAll((all) => all.map((a) => [a.hash, a.textContent.trim()]));
  for (const [hash, name] of pages.reverse()) {
    const target = `.admin-sidebar a[href="${hash}"]`;
    await click(`open ${name}`, { target, shows: `${target}[aria-current=page]` });
    if (hash === "#/reports") await clickInReports(click);
  }
}

async function clickInReports(click) {
  for (const position of [2, 3, 4, 5]) {
    const target = `.report .segments label:nth-child(${position})`;
    await click("regroup a report", { target, shows: `${target}:has(:checked)` });
  }
}
