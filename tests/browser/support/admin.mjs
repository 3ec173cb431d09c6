// Actions of an administrator on the settings pages.

import { signIn } from "./user-actions.mjs";

export async function signInToAdmin(user, frontdesk) {
  await signIn(user, frontdesk, "supervisor", "#/settings");
  await user.page.getByRole("heading", { level: 1, name: "Welcome" }).waitFor();
}

export async function openAdminPage({ page }, name) {
  await page
    .getByRole("navigation", { name: "Settings" })
    .getByRole("link", { name, exact: true })
    .click();
  await page.getByRole("heading", { level: 1, name, exact: true }).waitFor();
}

export async function openQueueSettings(user, name) {
  await openAdminPage(user, "Queues");
  await user.page.locator(".rule-row").getByRole("link", { name }).click();
  await user.page.getByText("Advanced", { exact: true }).click();
}

/** Adds a condition or an action from the last menu of this name. */
export async function addFromMenu({ page }, menu, name) {
  await page.getByRole("button", { name: menu }).last().click();
  await page.getByRole("menuitem", { name }).click();
}

export function saveBar({ page }) {
  return page.getByRole("region", { name: "Unsaved changes" });
}

export function clickSave(user) {
  return saveBar(user).getByRole("button", { name: "Save", exact: true }).click();
}

export async function saveDraft(user) {
  await clickSave(user);
  await saveBar(user).waitFor({ state: "detached" });
}

/** Opens a row that hides its content, such as a step, and returns it. */
export async function openEntry({ page }, title) {
  const entry = page.locator(".disclosure-list > li", {
    has: page.locator("summary", { hasText: title }),
  });
  await entry.waitFor();
  if ((await entry.locator("> details[open]").count()) === 0)
    await entry.locator("> details > summary").click();
  return entry;
}

export async function switchOnEveryTemplate(user) {
  const templates = user.page.locator(".rule-templates button");
  for (const name of ["Questions", "Rules"]) {
    await openAdminPage(user, name);
    do {
      await templates.first().click();
      await openAdminPage(user, name);
    } while ((await templates.count()) > 0);
  }
  await saveDraft(user);
}
