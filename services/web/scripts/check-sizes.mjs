// Fails the build when the widget would slow down the websites that embed it, or the inbox would
// keep an agent waiting. The limits follow from the network, not from today's sizes: make the code
// smaller, or load it later, instead of raising one.

import { statSync } from "node:fs";

/** TCP sends ten segments of 1,460 bytes before it waits for the first acknowledgement. */
const FIRST_FLIGHT_BYTES = 14_600;
/** What a slow mobile network of 1.6 Mbit/s carries in a second. */
const MOBILE_BYTES_PER_SECOND = 200_000;

/** `workspaceFiles` is the output of the workspace's build. */
export function checkSizes(workspaceFiles) {
  checkSize("loader", ["widget/loader.js"], 10_000);
  // Every page view loads these, so together they must arrive within one round trip.
  checkSize(
    "loader and greetings",
    ["widget/loader.js", "widget/invitations.js"],
    FIRST_FLIGHT_BYTES,
  );
  // A visitor who has clicked the launcher waits for this, and notices more than 0.3 s.
  checkSize("widget", ["widget/app.js"], 0.3 * MOBILE_BYTES_PER_SECOND);
  checkSize("inbox", listInboxFiles(workspaceFiles), MOBILE_BYTES_PER_SECOND);
}

function checkSize(name, files, maxBytes) {
  const sent = files.map((file) => `../dist/${file}${file.endsWith(".woff2") ? "" : ".gz"}`);
  const size = sent.reduce((sum, file) => sum + statSync(new URL(file, import.meta.url)).size, 0);
  console.log(`${name}: ${size} bytes gzipped in ${files.length} files, at most ${maxBytes}`);
  if (size > maxBytes) process.exitCode = 1;
}

/** All that a browser needs before an agent can read and answer, with the font and French texts. */
function listInboxFiles(files) {
  const isFirst = ({ isEntry, fileName }) =>
    isEntry || /^index.html|inbox-page|latin-wght/.test(fileName);
  const needed = new Set(files.filter(isFirst).map((file) => file.fileName));
  for (const name of needed) {
    const {
      imports = [],
      dynamicImports = [],
      viteMetadata,
    } = files.find((file) => file.fileName === name) ?? {};
    const texts = dynamicImports.filter((other) => other.startsWith("assets/fr-"));
    for (const other of [...imports, ...texts, ...(viteMetadata?.importedCss ?? [])])
      needed.add(other);
  }
  return [...needed];
}
