// Reads the JSON Schema of a site's document from standard input, and writes its TypeScript types.
// Only the type check needs them, so the pages can be built before the binary that has the schema.

import { mkdir, writeFile } from "node:fs/promises";
import { json } from "node:stream/consumers";

const SCALAR_TYPES = { string: "string", integer: "number", boolean: "boolean" };
const declarations = new Map();

/** A schema with the title "Email template" becomes the type `DocumentEmailTemplate`. */
function toType(schema) {
  if (!schema.title) return toTypeExpression(schema);
  const words = schema.title.split(" ").map((word) => word[0].toUpperCase() + word.slice(1));
  const name = `Document${words.join("")}`;
  declarations.set(name, `export type ${name} = ${toTypeExpression(schema)};\n`);
  return name;
}

function toTypeExpression(schema) {
  const variants = schema.oneOf ?? schema.anyOf;
  if (variants) return variants.map(toType).join(" | ");
  const words = schema.enum ?? (schema.const && [schema.const]);
  if (words) return words.map((word) => JSON.stringify(word)).join(" | ");
  if (schema.items) return `(${toType(schema.items)})[]`;
  if (schema.properties) {
    const members = Object.entries(schema.properties).map(([name, member]) => {
      // A draft lacks a list or a map until somebody fills it in.
      const isPresent = schema.required?.includes(name) && !/array|object/.test(member.type);
      const comment = member.description ? `/** ${member.description} */\n` : "";
      return `${comment}readonly ${name}${isPresent ? "" : "?"}: ${toType(member)};\n`;
    });
    return `{\n${members.join("")}}`;
  }
  if (schema.additionalProperties) return `Record<string, ${toType(schema.additionalProperties)}>`;
  return [schema.type]
    .flat()
    .map((type) => SCALAR_TYPES[type])
    .join(" | ");
}

toType(await json(process.stdin));
const folder = new URL("../src/generated/", import.meta.url);
await mkdir(folder, { recursive: true });
await writeFile(new URL("site-document.ts", folder), [...declarations.values()].join("\n"));
