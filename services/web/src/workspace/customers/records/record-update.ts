// Updates a customer or a company without overwriting a colleague's change.
//
// A record has one version for all its fields. If Ann has changed the phone number, Ben's note is
// therefore rejected at first. His page reads the record again, sees that its note is still the one
// that he has edited, and repeats the update with the new version.

import type { Company, Customer } from "@frontdesk/client/api";
import { isStaleVersion } from "../../problems/problem-cause";

type EditableRecord = Customer & Company;
type RecordEdits = Pick<EditableRecord, (typeof FIELDS)[number] | "attributes" | "companyId">;

const FIELDS = ["name", "externalId", "phone", "note", "priority"] as const;
const MAX_ATTEMPTS = 4;

/** Rejects with `stale_version` after a real conflict. `read` must also show its result. */
export async function updateRecord<Record extends EditableRecord>(
  seen: Record,
  edits: RecordEdits,
  update: (expectedVersion: string | undefined) => Promise<Record>,
  read: () => Promise<Record>,
): Promise<Record> {
  let { version } = seen;
  for (let attempt = 1; ; attempt++) {
    try {
      return await update(version);
    } catch (error) {
      if (!isStaleVersion(error) || attempt === MAX_ATTEMPTS) throw error;
      const current = await read();
      if (describeEdited(current, edits) !== describeEdited(seen, edits)) throw error;
      version = current.version;
    }
  }
}

/** The values that the edits overwrite. Adding or removing an address or a domain overwrites none. */
function describeEdited(record: EditableRecord, edits: RecordEdits): string {
  const fields = FIELDS.filter((field) => edits[field] !== undefined);
  return JSON.stringify([
    fields.map((field) => record[field] ?? ""),
    Object.keys(edits.attributes ?? {}).map((name) => record.attributes?.[name]),
    edits.companyId !== undefined && record.company?.companyId,
  ]);
}
