// Fails when the scripts of a page are larger than their limit.

import { readdir, readFile } from "node:fs/promises";
import { gzipSync } from "node:zlib";

/** By file or folder. The limit of a folder applies to the sum of its scripts. */
const MAX_GZIPPED_BYTES = {
  "widget/loader.js": 10_000,
  "widget/app.js": 60_000,
  "widget/invitations.js": 5_000,
  "console/assets/": 80 * 1024,
  "supervisor/assets/": 80 * 1024,
  "admin/assets/": 100 * 1024,
};

/** A page downloads only one of its translations, so they do not count. */
const TRANSLATION = /^(de|es|fr|zh)-/;

const dist = new URL("../dist/", import.meta.url);

async function listScripts(path) {
  if (!path.endsWith("/")) return [path];
  const names = await readdir(new URL(path, dist));
  return names
    .filter((name) => name.endsWith(".js") && !TRANSLATION.test(name))
    .map((name) => path + name);
}

async function measureGzippedSize(path) {
  const bytes = await readFile(new URL(path, dist));
  return gzipSync(bytes, { level: 9 }).length;
}

let tooLarge = false;
for (const [path, limit] of Object.entries(MAX_GZIPPED_BYTES)) {
  let size = 0;
  try {
    for (const script of await listScripts(path)) size += await measureGzippedSize(script);
  } catch {
    console.error(`dist/${path} is missing: run \`npm run build\` first`);
    process.exit(1);
  }
  console.log(`${path}: ${size} bytes gzipped, at most ${limit}`);
  tooLarge ||= size > limit;
}
if (tooLarge) {
  console.error("at least one script is larger than its limit");
  process.exit(1);
}
