// Tests that the form of each old desk asks for its own credentials, and sends them to the server.

import type { ImportLogin } from "@frontdesk/client/api";
import { render } from "preact";
import { act } from "preact/test-utils";
import { expect, type MockInstance, onTestFinished, test, vi } from "vitest";
import { FakeElement } from "../../../../fuzz/fake-dom";
import { installFakeBrowser } from "../../../store/fake-browser";
import type { StaffStore } from "../../../store/staff-store";
import { StoreContext } from "../../../store/use-workspace";
import { IMPORT_SOURCES } from "./import-sources";
import { StartDialog } from "./start-dialog";

/** Renders the dialog with a server that never answers, and returns what a person can do in it. */
function openDialog(initial: ImportLogin) {
  installFakeBrowser();
  vi.stubGlobal("document", { ...document, activeElement: null, body: {} });
  Object.assign(FakeElement.prototype, { showModal() {} });
  const listeners: MockInstance = vi.spyOn(FakeElement.prototype, "addEventListener");
  const call = vi.fn(() => new Promise(() => {}));
  const container = new FakeElement("div");
  onTestFinished(() => listeners.mockRestore());
  render(
    <StoreContext.Provider value={{ call } as unknown as StaffStore}>
      <StartDialog initial={initial} onStarted={() => {}} close={() => {}} />
    </StoreContext.Provider>,
    container as unknown as Element,
  );

  const findAll = (name: string, parent = container) =>
    [...parent.selfAndDescendants()].filter(({ localName }) => localName === name);
  const dispatch = (element: FakeElement | undefined, type: string, value?: string) => {
    const { calls, contexts } = listeners.mock;
    const [, listener] =
      calls.find(([name], index) => contexts[index] === element && name.toLowerCase() === type) ??
      expect.fail(`nothing listens to ${type}`);
    const event = { type, currentTarget: { value }, preventDefault() {}, stopPropagation() {} };
    return act(() => void listener.call(element, event));
  };
  return {
    call,
    labels: findAll("label").map(({ textContent }) => textContent),
    fill(label: string, text: string) {
      const field = findAll("label").find(({ textContent }) => textContent === label);
      return dispatch(field && findAll("input", field)[0], "input", text);
    },
    submit: () => dispatch(findAll("form")[0], "submit"),
  };
}

test.each([
  ["Zendesk", "ZENDESK", { user: "Client identifier", token: "Client secret" }],
  ["Intercom", "INTERCOM", { token: "API token" }],
  [
    "Help Scout",
    "HELP_SCOUT",
    { user: "App ID", token: "App secret", docsToken: "Docs API key, for articles (optional)" },
  ],
  ["Chatwoot", "CHATWOOT", { user: "Account ID", token: "API token" }],
])("the form for %s sends the credentials of that desk", async (name, source, labels) => {
  const dialog = openDialog(IMPORT_SOURCES.find((desk) => desk.name === name)?.login ?? {});
  const typed = Object.fromEntries(Object.keys(labels).map((field) => [field, `my ${field}`]));

  await dialog.fill("Address", "http://old.example");
  for (const [field, label] of Object.entries(labels)) await dialog.fill(label, `my ${field}`);
  await dialog.submit();

  const login = { source: `IMPORT_SOURCE_${source}`, url: "http://old.example", ...typed };
  expect(dialog.labels).toEqual(["Address", ...Object.values(labels)]);
  expect(dialog.call.mock.calls).toEqual([["PreviewImport", { login }]]);
});
