// Fails when the package adds more to an application's bundle than its limit allows.

import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import { build } from "vite";

const LIMITS = [
  { entries: ["index"], maxGzippedBytes: 17_408 },
  { entries: ["index", "staff"], maxGzippedBytes: 20_224 },
];

/** Bundles and minifies everything that the entries export. */
async function bundle(entries) {
  const paths = entries.map((name) =>
    fileURLToPath(new URL(`../dist/${name}.js`, import.meta.url)),
  );
  const code = paths.map((path) => `export * from ${JSON.stringify(path)};`).join("\n");
  const { output } = await build({
    configFile: false,
    logLevel: "warn",
    plugins: [
      {
        name: "application",
        resolveId: (id) => (id === "application" ? id : null),
        load: (id) => (id === "application" ? code : null),
      },
    ],
    build: {
      target: "es2022",
      write: false,
      rolldownOptions: { input: "application", preserveEntrySignatures: "strict" },
    },
  });
  return output[0].code;
}

for (const { entries, maxGzippedBytes } of LIMITS) {
  const size = gzipSync(await bundle(entries), { level: 9 }).length;
  console.log(`${entries.join(" + ")}: ${size} bytes gzipped, at most ${maxGzippedBytes}`);
  if (size > maxGzippedBytes) process.exitCode = 1;
}
