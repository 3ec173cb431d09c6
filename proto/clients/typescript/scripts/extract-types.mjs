// Copies the JSON types of the generated code into one file without imports, and lists the unary
// methods of AdminService. The published types then do not depend on the Protobuf library.

import { readdir, readFile, writeFile } from "node:fs/promises";

const generated = new URL("../src/generated/", import.meta.url);
const schemaFolder = new URL("frontdesk/v1/", generated);
/** A comment and the type after it, which is a union in one line or an object. */
const JSON_TYPE_PATTERN = /^\/\*\*\n(?: \*.*\n)+export type \w+Json = (?:.*;|\{\n[\s\S]*?^\};)$/gm;
/** The comment, name, request and response of a unary method. */
const ADMIN_METHOD_PATTERN =
  /^( {2}\/\*\*\n(?: {3}\*.*\n)*? {3}\* @generated from rpc \S+\.AdminService\.(\w+)\n.*\n).*\n.*"unary";\n.*typeof (\w+)Schema;\n.*typeof (\w+)Schema;/gm;

const types = ["export type TimestampJson = string;", "export type DurationJson = string;"];
const methods = [];
for (const file of (await readdir(schemaFolder)).sort()) {
  const code = await readFile(new URL(file, schemaFolder), "utf8");
  types.push(...(code.match(JSON_TYPE_PATTERN) ?? []));
  for (const [, comment, name, request, response] of code.matchAll(ADMIN_METHOD_PATTERN))
    methods.push(`${comment}  ${name}: { request: ${request}Json; response: ${response}Json };`);
}
types.push(
  `/** The unary methods of AdminService. */\nexport interface AdminMethods {\n${methods.join("\n")}\n}`,
);
// Documentation tools do not know the tag `@generated`.
const schema = types.join("\n\n").replace(/^ *\* @generated .*\n/gm, "");
await writeFile(new URL("schema.ts", generated), `${schema}\n`);
