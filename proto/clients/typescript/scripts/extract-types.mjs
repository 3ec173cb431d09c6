// Copies the JSON types of the generated code into one file without imports. The published types
// then do not depend on the Protobuf library.

import { readFile, writeFile } from "node:fs/promises";

const generated = new URL("../src/generated/", import.meta.url);
/** A comment and the type after it, which is a union in one line or an object. */
const JSON_TYPE_PATTERN = /^\/\*\*\n(?: \*.*\n)+export type \w+Json = (?:.*;|\{\n[\s\S]*?^\};)$/gm;

const types = ["export type TimestampJson = string;", "export type DurationJson = string;"];
for (const name of ["auth", "chat", "event", "queue", "rules"]) {
  const code = await readFile(new URL(`frontdesk/v1/${name}_pb.ts`, generated), "utf8");
  types.push(...code.match(JSON_TYPE_PATTERN));
}
// Documentation tools do not know the tag `@generated`.
const schema = types.join("\n\n").replace(/^ *\* @generated .*\n/gm, "");
await writeFile(new URL("schema.ts", generated), `${schema}\n`);
