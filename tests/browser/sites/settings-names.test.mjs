// Everything that people name keeps its name in any script, and can be renamed.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openAdminPage, saveDraft, signInToAdmin } from "../support/admin.mjs";
import { expectEventually } from "../support/browser.mjs";
import { frontdesk, setUpFixture } from "../support/fixture.mjs";
import { click } from "../support/user-actions.mjs";

const DOCUMENT = `
calendars: [{ name: office, zone: Europe/Berlin, week: { mon-fri: ["09:00-17:00"] } }]
queues: [{ name: general, hours: office }]
email: { sender_address: support@demo.example }
`;

let owner;

setUpFixture(async (openUsers) => {
  [owner] = await openUsers(1);
  await frontdesk.apply(DOCUMENT);
  await signInToAdmin(owner, frontdesk);
});

const readSettings = async () =>
  JSON.parse(await frontdesk.ctl("config", "get", "--output", "json"));

/** The paths of all objects and maps in the schema that are known by an id of `a-z`. */
function listThingsWithIds(schema, path = "") {
  const found = [];
  const name = schema.properties?.name;
  if (name?.["x-format"] === "id") found.push([path, schema]);
  if (schema.propertyNames?.["x-format"] === "id") found.push([path, schema.additionalProperties]);
  if (schema.items) found.push(...listThingsWithIds(schema.items, path));
  for (const [member, inner] of Object.entries(schema.properties ?? {}))
    found.push(...listThingsWithIds(inner, path ? `${path}.${member}` : member));
  return found;
}

test("each thing with an id also has a name for people", async () => {
  const schema = await (await fetch(`${frontdesk.listen}/schemas/site.json`)).json();
  const things = listThingsWithIds(schema);
  const unnamed = things.filter(
    ([, thing]) => !["title", "label", "text"].some((name) => thing.properties?.[name]),
  );

  assert.ok(things.length > 8);
  // Skills have their names in `skill_titles`. An action's name is the one by which the shop knows it.
  const known =
    /^(actions|agents\.skills|queues\.skills\.require|skill_titles|outdated_translations)$/;
  assert.deepEqual(
    unnamed.map(([path]) => path).filter((path) => !known.test(path)),
    [],
  );
});

const NAMED_IN_DIALOGS = [
  ["Opening hours", "Add other hours", "calendars"],
  ["Queues", "Add a queue", "queues"],
  ["Fields and priorities", "Add a priority", "priorities"],
  ["Fields and priorities", "Add a field", "fields"],
  ["Email", "Add a template", "email.templates"],
  ["Webhooks", "Add webhook", "webhooks"],
];

for (const [pageName, button, section] of NAMED_IN_DIALOGS)
  test(`"${button}" keeps a Chinese name, which can be changed`, async () => {
    const { page } = owner;
    const dialog = page.getByRole("dialog");
    const readTitles = async () => {
      const items = section.split(".").reduce((parent, name) => parent[name], await readSettings());
      return Object.values(items).flatMap(({ title }) => title ?? []);
    };
    await openAdminPage(owner, pageName);
    await click(page, button);
    await dialog.getByLabel("Name").fill("24小时夜班");
    if (section === "webhooks") await dialog.getByLabel("Address").fill("https://crm.example/");
    await click(dialog, "Add");
    await saveDraft(owner);
    assert.ok((await readTitles()).includes("24小时夜班"));

    const titleFields = page.locator(`input[data-setting^="${section}."][data-setting$=".title"]`);
    const readValues = () => titleFields.evaluateAll((fields) => fields.map(({ value }) => value));
    await expectEventually(async () => (await readValues()).includes("24小时夜班"), true);
    await titleFields.nth((await readValues()).indexOf("24小时夜班")).fill("Ночная смена");
    await saveDraft(owner);
    const titles = await readTitles();
    assert.ok(titles.includes("Ночная смена") && !titles.includes("24小时夜班"));
  });

test("the new queue has the default queue's hours, although other hours sort first", async () => {
  const { calendars, queues } = await readSettings();
  assert.notEqual(calendars[0].name, "office");
  assert.deepEqual(
    queues.map(({ hours }) => hours),
    ["office", "office"],
  );
});

test("a skill keeps its name, and is the same skill for the next person", async () => {
  const { page } = owner;
  for (const email of ["agent@demo.example", "supervisor@demo.example"]) {
    await page.goto(`${frontdesk.workspace}#/settings/people/${email}`);
    await page.getByText(email).first().waitFor();
    await page.getByLabel("Skills", { exact: true }).fill("税务");
    await page.keyboard.press("Enter");
    await page.getByLabel("Level in 税务").waitFor();
  }
  await openAdminPage(owner, "Team members");
  await page.getByLabel("Name of the skill").fill("Steuern & Zölle");
  await saveDraft(owner);

  const { agents, skill_titles: titles } = await readSettings();
  assert.deepEqual(titles, { skill: "Steuern & Zölle" });
  assert.deepEqual(
    agents.flatMap(({ skills }) => skills ?? []),
    [{ skill: 3 }, { skill: 3 }],
  );
});

test("a category is renamed in all its articles, whose addresses are readable", async () => {
  const { page } = owner;
  const call = await frontdesk.createCaller("supervisor");
  for (const [title, category] of [
    ["Доставка", "配送"],
    ["Größen", "配送"],
    ["Returns", "Other"],
  ])
    await call("CreateArticle", {
      article: { texts: [{ language: "en", title, category, body: "Text" }] },
    });
  await page.goto(`${frontdesk.workspace}#/articles`);
  await click(page, "Rename a category");
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Category").selectOption("配送");
  await dialog.getByLabel("New name").fill("物流");
  await click(dialog, "Save");
  await dialog.waitFor({ state: "detached" });

  const { articles } = await call("ListArticles", {});
  assert.deepEqual(
    articles.map(({ slug, texts }) => [slug, texts[0].category]),
    [
      ["dostavka", "物流"],
      ["grossen", "物流"],
      ["returns", "Other"],
    ],
  );
  assert.equal(
    (await call("GetArticle", { articleId: articles[0].articleId })).texts[0].body,
    "Text",
  );
});

test("a renamed room shows its new name without a reload", async () => {
  const { page } = owner;
  const { roomId } = await frontdesk.callAs("supervisor", "EnsureRoom", { name: "Night" });
  await page.goto(`${frontdesk.workspace}#/rooms/${roomId}`);
  await click(page, "Rename the room");
  await page.getByRole("dialog").getByLabel("Name").fill("夜班");
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "夜班" }).waitFor();
  assert.deepEqual(owner.problems, []);
});
