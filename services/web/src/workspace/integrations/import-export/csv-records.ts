// Turns customers and companies into the rows of a table, which an import reads again. Pure.

import type { ImportRecord } from "@frontdesk/client/api";

export type CsvKind = "customers" | "companies";

/** The columns of an export. An import recognises it by them, and takes the rest as attributes. */
const CSV_FIELDS = {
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
  const fields: readonly string[] = CSV_FIELDS[kind];
  const titleOf = (key: string) => (fields.includes(key) ? `attribute:${key}` : key);

  const lines = records.map((record) => {
    const values = listFieldValues(record);
    const attributes = keys.map((key) => Object.values(attributesOf(record)[key] ?? {}).join());
    return [...CSV_FIELDS[kind].map((field) => values[field]), ...attributes];
  });
  return [[...CSV_FIELDS[kind], ...keys.map(titleOf)], ...lines];
}
