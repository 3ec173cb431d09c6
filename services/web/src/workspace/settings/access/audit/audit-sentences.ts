// Turns an entry of the audit log into a sentence with names. Pure.
//
// An entry has only ids, and the server sends the current name of each. A sentence asks for a kind
// of thing, such as `{conversation}`, and gets the first id of that kind in the entry's subject or
// details. A thing that has been deleted has no name any more, and reads "a conversation".

import type { AuditEntry, AuditName } from "@frontdesk/client/api";
import { decodeJson, decodeObject } from "@frontdesk/client/decode";
import { PAGE_LANGUAGE } from "../../../language/page-language";
import type { SiteDocument } from "../../document/site-document";
import { settingTexts } from "../../document/site-schema";
import { t as people } from "../people/texts";
import { t } from "./texts";

export interface NamedEntry {
  entry: AuditEntry;
  /** Those of the entry's page. */
  names: readonly AuditName[];
}

type Details = Record<string, unknown>;

const MAX_DETAILS_LENGTH = 100_000;
/** Visitors, rules and operators have this id, and a name that says which they are. */
const NIL_ID = "00000000-0000-0000-0000-000000000000";
const KINDS_WITH_IDS = [
  "account",
  "article",
  "company",
  "conversation",
  "customer",
  "room",
  "view",
];

const allOf = new Intl.ListFormat(PAGE_LANGUAGE);

export function readDetails({ details = "" }: AuditEntry): Details {
  return decodeJson(details, decodeObject, MAX_DETAILS_LENGTH) ?? {};
}

export function describeActor({ actor }: AuditEntry): string {
  if (!actor?.name) return t("actor.somebody");
  return (actor.id === NIL_ID && t.optional(`actor.${actor.name}`)) || actor.name;
}

export function describeRole(role: unknown): string | undefined {
  return people.optional(`role.${role}`);
}

/** The things that the entry names by id, its subject first. */
export function findNames({ entry, names }: NamedEntry): AuditName[] {
  const ids = [entry.subject, ...Object.values(readDetails(entry))];
  return ids.flatMap((id) => names.find((named) => named.id === id && named.name) ?? []);
}

export function describeEntry(named: NamedEntry, site: SiteDocument): string {
  const { action = "" } = named.entry;
  const details = readDetails(named.entry);
  const values: Record<string, string> = { actor: describeActor(named.entry) };
  for (const [kind, name] of Object.entries(listNames(named, details, site)))
    values[kind] =
      t.optional(name ? `named.${kind}` : `unnamed.${kind}`, { name: `${name}` }) ?? "";

  return (
    t.optional(`action.${action}.${chooseVariant(details)}`, values) ??
    t.optional(`action.${action}`, values) ??
    // A newer server knows more actions.
    t("unknownAction", { ...values, name: quote(action) })
  );
}

/** Such as "Somebody disabled a colleague". */
export function describeAction(action: string): string {
  return describeEntry({ entry: { action }, names: [] }, {});
}

function chooseVariant(details: Details): unknown {
  const isOn = details.is_on ?? details.is_member ?? details.following ?? details.shared;
  if (typeof isOn === "boolean") return isOn ? "on" : "off";
  return details.purpose;
}

const quote = (name: string) => t("quoted", { name });

const settingLabel = (setting: string) => settingTexts(setting.split(".")).label || setting;

/** What each placeholder of a sentence stands for. */
function listNames(named: NamedEntry, details: Details, site: SiteDocument) {
  const { subject } = named.entry;
  const found = findNames(named);
  const names: Record<string, unknown> = {};
  for (const kind of KINDS_WITH_IDS) names[kind] = found.find((one) => one.kind === kind)?.name;

  // The entry of a new account is written before the account has an id.
  const email = details.email ?? (subject?.includes("@") ? subject : undefined);
  names.account ??= site.agents?.find((agent) => agent.email === email)?.name ?? email;

  const { role, queues, setting, settings } = details;
  const queueTitle = (queue: string) => site.queues?.find(({ name }) => name === queue)?.title;
  return {
    ...names,
    subject,
    webhook: site.webhooks?.find(({ name }) => name === subject)?.title ?? subject,
    role: describeRole(role),
    queues:
      Array.isArray(queues) &&
      (allOf.format(queues.map((queue) => quote(queueTitle(queue) ?? queue))) || t("allQueues")),
    setting: typeof setting === "string" && settingLabel(setting),
    settings:
      Array.isArray(settings) && allOf.format(settings.map((one) => quote(settingLabel(`${one}`)))),
  };
}
