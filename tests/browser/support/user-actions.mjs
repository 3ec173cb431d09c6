// Actions of visitors and agents on their pages. Elements are found by their visible texts.

/** Names of the accounts that `frontdesk dev` creates, by role. */
export const ACCOUNT_NAMES = { agent: "Alex", supervisor: "Sam" };

/** Clicks the button with exactly this name, on a user's page or in a part of it. */
export function click(scope, name) {
  const area = "getByRole" in scope ? scope : scope.page;
  return area.getByRole("button", { name, exact: true }).click();
}

export async function openWidget(visitor, demo) {
  await visitor.page.goto(demo);
  await visitor.page.getByRole("button", { name: "Open chat" }).click();
}

export async function submitStartForm(visitor, name, text) {
  await visitor.page.getByLabel("Your name").fill(name);
  await visitor.page.getByLabel("How can we help?").fill(text);
  await visitor.page.getByRole("button", { name: "Start chat" }).click();
}

export async function sendVisitorMessage(visitor, text) {
  const field = visitor.page.getByRole("textbox", { name: "Write a message…" });
  await field.fill(text);
  await field.press("Enter");
}

export function signIn(agent, frontdesk, role) {
  return signInOnPage(agent, frontdesk, role, frontdesk.console);
}

/** Signs in on one of the staff's pages. */
export async function signInOnPage(agent, frontdesk, role, address) {
  const account = frontdesk.loginOf(role);
  const { page } = agent;
  await page.goto(address);
  await page.getByLabel("E-mail").fill(account.email);
  await page.getByLabel("Password").fill(account.password);
  await page.getByRole("button", { name: "Sign in" }).click();
}

export async function setStatusOnline(agent) {
  const { page } = agent;
  await page.locator(".status-button").click();
  await page.locator(".status-menu").getByRole("button", { name: "Online" }).click();
  await page.locator(".status-button", { hasText: "Online" }).waitFor();
}

export async function signInAndGoOnline(agent, frontdesk, role) {
  await signIn(agent, frontdesk, role);
  await setStatusOnline(agent);
}

export async function acceptOffer(agent, preview) {
  const offer = agent.page.locator(".offer", { hasText: preview });
  await offer.getByRole("button", { name: "Accept" }).click();
  await agent.page.getByRole("log").waitFor();
}

export async function pickConversation({ page }, preview) {
  await page.locator(".view-tabs").getByRole("button", { name: "Queue" }).click();
  await click(page.locator(".pickable", { hasText: preview }), "Pick");
  await page.getByRole("log").getByText(preview).first().waitFor();
}

export async function sendAgentMessage(agent, text) {
  const field = agent.page.getByRole("textbox", { name: "Reply", exact: true });
  await field.fill(text);
  await field.press("Enter");
}

/** Starts a chat with a first message, and lets the agent accept it. */
export async function startAcceptedChat(visitor, agent, frontdesk, name, text) {
  await openWidget(visitor, frontdesk.demo);
  await submitStartForm(visitor, name, text);
  await acceptOffer(agent, text);
}
