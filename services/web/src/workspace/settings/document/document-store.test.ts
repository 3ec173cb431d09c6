import { type ApiRequest, HttpError } from "@frontdesk/client/api";
import { expect, it, vi } from "vitest";
import { DocumentStore, type DocumentStoreHost } from "./document-store";
import type { SiteDocument } from "./site-document";

/** Rejects stale versions and an empty title, and leaves out the default theme. */
async function openStore(first: SiteDocument) {
  const server = { version: 1, document: first, whileApplying: () => {} };
  const saveAsColleague = (change: SiteDocument) =>
    Object.assign(server, {
      version: server.version + 1,
      document: { ...server.document, ...change },
    });
  const apply = ({ document = "", expectedVersion }: ApiRequest<"ApplyConfiguration">) => {
    server.whileApplying();
    if (expectedVersion !== server.version) throw new HttpError(409);
    const { theme, ...rest } = JSON.parse(document);
    if (rest.title === "")
      throw new HttpError(400, 0, { problems: [{ field: "title", reason: "is empty" }] });
    server.document = theme === "auto" ? rest : { ...rest, theme };
    return { version: ++server.version };
  };
  const get = ({ knownVersion }: ApiRequest<"GetConfiguration">) => ({
    version: server.version,
    json: knownVersion === server.version ? undefined : JSON.stringify(server.document),
    change: { authorName: "Kim" },
  });
  const call = async (method: string, request: object) =>
    method === "GetConfiguration" ? get(request) : apply(request);
  const host = { onChange() {}, onForeignVersion: vi.fn(), onSaveFailed: vi.fn() };
  const store = new DocumentStore({ ...host, call: call as DocumentStoreHost["call"] });
  await store.refresh();
  return { store, server, host, saveAsColleague };
}

it("saves on top of a version that it has not seen yet, and keeps unknown fields", async () => {
  const ofNewerServer = { future: { a: 1 } } as SiteDocument;
  const { store, server, host, saveAsColleague } = await openStore(ofNewerServer);
  store.set(["title"], "Mine");
  saveAsColleague({ origins: ["*"] });
  expect(await store.save()).toBe(true);
  expect(server.document).toEqual({ future: { a: 1 }, origins: ["*"], title: "Mine" });
  expect(host.onForeignVersion.mock.calls).toEqual([[{ id: "", name: "Kim" }]]);
  expect(store.isDirty).toBe(false);
});

it("saves nothing during a conflict", async () => {
  const { store, server, saveAsColleague } = await openStore({ title: "Old" });
  store.set(["title"], "Mine");
  saveAsColleague({ title: "Theirs", origins: ["*"] });
  expect(await store.save()).toBe(false);
  expect(server.document.title).toBe("Theirs");
  store.resolveConflict(() => "mine");
  expect(await store.save()).toBe(true);
  expect(server.document).toMatchObject({ title: "Mine", origins: ["*"] });
});

it("shows the colleague's version after the conflicting draft is discarded", async () => {
  const { store, saveAsColleague } = await openStore({ title: "Old" });
  store.set(["title"], "Mine");
  saveAsColleague({ title: "Theirs" });
  await store.refresh();
  store.discard();
  expect([store.draft.title, store.conflict, store.isDirty]).toEqual(["Theirs", undefined, false]);
});

it("keeps what is typed during a save, and takes over the server's form", async () => {
  const { store, server, host } = await openStore({});
  store.set(["theme"], "auto");
  server.whileApplying = () => store.set(["title"], "Typed meanwhile");
  await store.save();
  expect([store.saved, store.draft]).toEqual([{}, { title: "Typed meanwhile" }]);
  expect(host.onForeignVersion).not.toHaveBeenCalled();
});

it("keeps a problem until its field changes", async () => {
  const { store } = await openStore({});
  store.set(["title"], "");
  expect(await store.save()).toBe(false);
  store.set(["origins"], ["*"]);
  expect(store.problemsAt(["title"])).toEqual(["is empty"]);
  store.set(["title"], "Shop");
  expect(store.problems).toEqual([]);
});

it("gives up when others keep saving", async () => {
  const { store, server, host, saveAsColleague } = await openStore({});
  store.set(["title"], "Mine");
  server.whileApplying = () => saveAsColleague({});
  expect(await store.save()).toBe(false);
  expect(host.onSaveFailed).toHaveBeenCalledOnce();
  expect(store.draft.title).toBe("Mine");
});
