// Fails when the widget would slow down the web sites that embed it. The limits follow from the
// visitor's network, not from today's sizes: make the code smaller instead of raising one. The
// staff's pages have no limit, because they load once a day and from the cache.

import { readFile } from "node:fs/promises";
import { gzipSync } from "node:zlib";

/** TCP sends ten segments of 1,460 bytes before it waits for the first acknowledgement. */
const FIRST_FLIGHT_BYTES = 14_600;
/** What a slow mobile network of 1.6 Mbit/s carries in a second. */
const MOBILE_BYTES_PER_SECOND = 200_000;

const LIMITS = [
  // Every page view loads these, so together they must arrive within one round trip.
  { scripts: ["loader.js", "invitations.js"], maxGzippedBytes: FIRST_FLIGHT_BYTES },
  // A visitor who has clicked the launcher waits for this, and notices more than 0.3 s.
  { scripts: ["app.js"], maxGzippedBytes: 0.3 * MOBILE_BYTES_PER_SECOND },
];

for (const { scripts, maxGzippedBytes } of LIMITS) {
  let size = 0;
  for (const script of scripts) {
    const code = await readFile(new URL(`../dist/widget/${script}`, import.meta.url));
    size += gzipSync(code, { level: 9 }).length;
  }
  console.log(`${scripts.join(" + ")}: ${size} bytes gzipped, at most ${maxGzippedBytes}`);
  if (size > maxGzippedBytes) process.exitCode = 1;
}
