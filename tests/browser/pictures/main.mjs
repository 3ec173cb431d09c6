// Makes all screenshots of the README and the handbook from the sample week of `frontdesk dev`, and
// the app's icons. Run it with `make record WHAT=pictures`.

import { fileURLToPath } from "node:url";
import { launchBrowser, openPage, retryUntilPassing } from "../support/browser.mjs";
import { startFrontdesk } from "../support/frontdesk.mjs";
import * as actions from "../support/user-actions.mjs";
import { findChatRow, findComposer, PHONE } from "../support/workspace-fixture.mjs";
import { saveAppIcons } from "./app-icons.mjs";
import { showDesignSample } from "./design-sample.mjs";

const FOLDER = fileURLToPath(new URL("../../../services/docs/pictures/", import.meta.url));
const QUESTIONS = `${FOLDER}../../web/src/workspace/settings/conversations/rules/five-questions.json`;
const SCREEN = { width: 1440, height: 800 };
const PAGES = {
  articles: "#/articles",
  customers: "#/customers/external_id=C-2041",
  live: "#/live",
  reports: "#/reports",
  settings: "#/settings/widget",
};
const LOOK = { deviceScaleFactor: 1.5, reducedMotion: "reduce" };
const FRAME_STYLE = `body { display: flex; gap: 24px; align-items: end; width: max-content; margin: 0 }
  img { outline: 1px solid #8885; outline-offset: -1px; border-radius: 12px }`;
/** Parts of a page load after each other, and lists follow a change within a second. */
const SETTLE_MS = 1_500;

const frontdesk = await startFrontdesk({ sample: true });
const callAsSam = (method, request) => frontdesk.callAs("supervisor", method, request);
const browser = await launchBrowser();
try {
  await frontdesk.ctl("apply", "-f", QUESTIONS);
  await callAsSam("ApplyConfiguration", { document: "assistant: { enabled: false }" });
  await saveAppIcons(await browser.newPage());
  const sam = await openScreen(SCREEN);
  const visitor = await openScreen({ width: 380, height: 640 });
  await actions.signInAndGoOnline(sam, frontdesk, "supervisor");
  await actions.signIn(await openScreen(PHONE), frontdesk, "agent");
  await actions.openWidget(visitor, frontdesk.demo);
  const home = await photograph(visitor);
  await playChat(sam, visitor);
  const chat = await photograph(visitor);
  await savePicture("widget", home, chat);
  await savePicture("inbox", await photograph(sam), chat);
  for (const [name, address] of Object.entries(PAGES)) {
    await sam.page.goto(frontdesk.workspace + address);
    await savePicture(name, await photograph(sam));
  }
  await savePhonePicture(sam);
  await sam.page.setViewportSize(SCREEN);
  await (await showDesignSample(sam.page)).screenshot({ path: `${FOLDER}design-system.png` });
} finally {
  await browser.close();
  await frontdesk.stop();
}

async function openScreen(viewport) {
  const user = await openPage(browser, { ...LOOK, viewport });
  await user.context.addInitScript(() => {
    // The widget uses the system's font, which differs between machines.
    addEventListener("DOMContentLoaded", () =>
      document.documentElement.style.setProperty("--frontdesk-font", "Inter"),
    );
    // The headless browser reports "denied" even after a grant, and the workspace would warn of it.
    Object.defineProperty(Notification, "permission", { value: "granted" });
  });
  return user;
}

/** Gives the chat's new record the history of the sample's customer with the same name. */
async function recogniseCustomer(query) {
  const [customerId, otherCustomerId] = await retryUntilPassing(async () => {
    const { customers } = await callAsSam("ListCustomers", { query });
    return [customers[1].customerId, customers[0].customerId];
  });
  await callAsSam("MergeCustomer", { customerId, otherCustomerId });
  const details = {
    phone: "+44 20 7946 0412",
    externalId: "C-2041",
    note: "Orders every month. Likes mild teas.",
  };
  await callAsSam("UpdateCustomer", { customerId, ...details });
}

async function playChat(agent, visitor) {
  const question = "Hi! I need a gift for a friend who loves green tea. Any ideas?";
  await actions.submitStartForm(visitor, "Hannah Weber", question);
  await recogniseCustomer("Hannah Weber");
  await actions.acceptOffer(agent, question);
  await actions.sendAgentMessage(
    agent,
    "Hello Hannah! Mist Garden with two Harbour cups is our favourite gift.",
  );
  await visitor.page.getByRole("log").getByText("Hello Hannah").waitFor();
  await actions.sendVisitorMessage(
    visitor,
    "Lovely. Would it arrive by Friday? It's her birthday.",
  );
  const conversationId = agent.page.url().split("/").at(-1);
  await callAsSam("UpdateConversation", { conversationId, addTags: ["gift"] });
  await callAsSam("CreateNote", {
    conversationId,
    text: "Both are in stock. Gift wrap is **free** this week.",
  });
  await agent.page.goto(`${frontdesk.workspace}#/inbox/all/${conversationId}`);
  // The page may have read the record before it was merged.
  await agent.page.reload();
  // A click lets the page play sounds, or else it would ask for one.
  await findComposer(agent.page).click();
  await findComposer(agent.page).fill("Yes, if you order today. Shall we wrap it for her?");
}

async function savePhonePicture(agent) {
  await agent.page.setViewportSize({ ...PHONE, height: 760 });
  await agent.page.goto(`${frontdesk.workspace}#/inbox/all`);
  const list = await photograph(agent);
  await findChatRow(agent.page, "Hannah Weber").click();
  const thread = await photograph(agent);
  await agent.page.goBack();
  await agent.page.locator(".status-button").click();
  await savePicture("phone", list, thread, await photograph(agent));
}

async function photograph({ page }) {
  await page.mouse.move(0, 0);
  await page.waitForTimeout(SETTLE_MS);
  await page.locator(".skeleton").first().waitFor({ state: "hidden" });
  const png = await page.screenshot({ animations: "disabled" });
  return `<img width="${page.viewportSize().width}" src="data:image/png;base64,${png.toString("base64")}">`;
}

/** Frames the screens, and puts them side by side. */
async function savePicture(name, ...screens) {
  const page = await browser.newPage(LOOK);
  await page.setContent(`<!doctype html><style>${FRAME_STYLE}</style>${screens.join("")}`);
  await page.locator("body").screenshot({ path: `${FOLDER}${name}.png`, omitBackground: true });
  await page.close();
}
