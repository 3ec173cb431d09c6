// Maps the columns of a table to records of the import format, and back. Pure.

import type { CustomerAttribute, ImportRecord } from "@frontdesk/client/api";
import type { CsvTable } from "./csv-table";

export type CsvKind = "customers" | "companies";

/** The columns of an export, with their titles. */
export const CSV_FIELDS = {
  customers: [
    "name",
    "email",
    "unverified_email",
    "phone",
    "company",
    "external_id",
    "note",
    "frontdesk_id",
  ],
  companies: ["name", "domains", "priority", "external_id", "note"],
} as const;

type CsvField = (typeof CSV_FIELDS)[CsvKind][number];
export type ColumnTarget = CsvField | "attribute" | "skip";

/** A bare "ID" is the old desk's. As an external id, it would let the shop's user with that id in. */
const USUAL_TITLES: Partial<Record<CsvField, RegExp>> = {
  name: /^((full|first|last|given|family|sur|vor|nach)?name|nom|prénom|nombre|apellidos?|姓名|名称)$/,
  email:
    /^((primary|work|adresse)?e?mails?(address|adresse)?|courriel|correo(electrónico)?|(电子)?邮箱)$/,
  phone: /^((tele)?phone(number)?|mobile|telefon(nummer)?|téléphone|teléfono|电话)$/,
  company: /^((company|organi[sz]ation)(name)?|firma|unternehmen|entreprise|société|empresa|公司)$/,
  domains: /^(domain(s|names?|es?)?|dominios?|域名)$/,
  note: /^(notes|notiz(en)?|notas?|备注)$/,
};
/** Sets an attribute's title apart from that of a field. */
const ATTRIBUTE_PREFIX = /^attribute:/;

function guessTarget(kind: CsvKind, title: string): ColumnTarget {
  const simplify = (text: string) => text.toLowerCase().replace(/[\s_-]/g, "");
  const fits = (field: CsvField) =>
    simplify(field) === simplify(title) || USUAL_TITLES[field]?.test(simplify(title));

  if (kind === "companies" && fits("company")) return "name";
  return [...CSV_FIELDS[kind]].find(fits) ?? (title ? "attribute" : "skip");
}

/** A record has one phone number, and a whole name makes its parts needless. */
export function guessTargets(kind: CsvKind, titles: string[]): ColumnTarget[] {
  const guesses = titles.map((title) => guessTarget(kind, title));
  const wholeName = titles.findIndex((title) => /^(full.?)?name$/i.test(title));
  const hasBothParts = wholeName >= 0 && guesses.filter((guess) => guess === "name").length > 2;

  return guesses.map((guess, column) => {
    if (guess === "name" && hasBothParts && column !== wholeName) return "skip";
    return guess === "phone" && guesses.indexOf(guess) < column ? "attribute" : guess;
  });
}

/** A column has a type only if no value changes by it, so a postcode keeps its leading zero. */
function chooseAttributeReader(values: string[]): (text: string) => CustomerAttribute {
  const isNumber = (text: string) => /\d/.test(text) && String(Number(text)) === text;
  const isTime = (text: string) =>
    /^\d{4}-\d\d-\d\dT\d\d:\d\d:[\d.]+Z$/.test(text) && Date.parse(text) >= 0;

  if (values.every(isNumber)) return (text) => ({ number: Number(text) });
  if (values.every(isTime)) return (text) => ({ time: new Date(text).toJSON() });
  if (values.every((text) => /^(true|false)$/i.test(text)))
    return (text) => ({ flag: /true/i.test(text) });
  return (text) => ({ text });
}

function buildRecord(
  kind: CsvKind,
  valuesOf: (field: CsvField) => string[],
  shared: { attributes: Record<string, CustomerAttribute>; overwrite: boolean },
): ImportRecord {
  const listOf = (field: CsvField) =>
    valuesOf(field)
      .join()
      .replace(/[^,;<>@]*<([^>]*)>/g, " $1 ")
      .split(/[\s,;]+/)
      .filter(Boolean);
  const name = valuesOf("name").join(" ");
  const note = valuesOf("note").join("\n\n");
  const [externalId] = valuesOf("external_id");
  if (kind === "companies")
    return {
      company: {
        ...shared,
        name,
        note,
        externalId,
        domains: listOf("domains"),
        priority: valuesOf("priority")[0],
      },
    };

  return {
    customer: {
      ...shared,
      customer: { name, externalId, customerId: valuesOf("frontdesk_id")[0] },
      addresses: [
        ...listOf("email").map((address) => ({ address, verified: true })),
        ...listOf("unverified_email").map((address) => ({ address })),
      ],
      phone: valuesOf("phone")[0],
      companyExternalId: valuesOf("company")[0],
      note,
    },
  };
}

/** Columns with the same target are joined, such as a first and a last name. */
export function tableToRecords(
  kind: CsvKind,
  { titles, rows }: CsvTable,
  { targets, overwrite }: { targets: ColumnTarget[]; overwrite: boolean },
): ImportRecord[] {
  const attributeColumns = titles.flatMap((title, column) => {
    if (targets[column] !== "attribute") return [];
    const read = chooseAttributeReader(rows.flatMap(({ cells }) => cells[column] || []));
    return [{ key: title.replace(ATTRIBUTE_PREFIX, ""), column, read }];
  });

  return rows.map(({ cells }) => {
    const valuesOf = (field: CsvField) => cells.filter((cell, at) => cell && targets[at] === field);
    const attributes = attributeColumns
      .filter(({ column }) => cells[column])
      .map(({ key, column, read }) => [key, read(cells[column] ?? "")]);
    return buildRecord(kind, valuesOf, { attributes: Object.fromEntries(attributes), overwrite });
  });
}

function listFieldValues({
  customer,
  company,
}: ImportRecord): Record<CsvField, string | undefined> {
  const joinEmails = (areVerified: boolean) =>
    customer?.addresses
      ?.filter(({ channel, verified = false }) => channel === "email" && verified === areVerified)
      .map(({ address }) => address)
      .join(" ");
  const identity = customer?.customer ?? company;

  return {
    name: identity?.name,
    email: joinEmails(true),
    unverified_email: joinEmails(false),
    phone: customer?.phone,
    company: customer?.companyExternalId,
    domains: company?.domains?.join(" "),
    priority: company?.priority,
    external_id: identity?.externalId,
    note: (customer ?? company)?.note,
    frontdesk_id: customer?.customer?.customerId,
  };
}

export function recordsToLines(kind: CsvKind, records: ImportRecord[]) {
  const attributesOf = ({ customer, company }: ImportRecord) =>
    (customer ?? company)?.attributes ?? {};
  const keys = [...new Set(records.flatMap((record) => Object.keys(attributesOf(record))))].sort();
  const titleOf = (key: string) =>
    guessTarget(kind, key) === "attribute" ? key : `attribute:${key}`;

  const lines = records.map((record) => {
    const values = listFieldValues(record);
    const attributes = keys.map((key) => Object.values(attributesOf(record)[key] ?? {}).join());
    return [...CSV_FIELDS[kind].map((field) => values[field]), ...attributes];
  });
  return [[...CSV_FIELDS[kind], ...keys.map(titleOf)], ...lines];
}
