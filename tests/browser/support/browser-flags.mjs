// Chromium's command line. No flag here may change what a page is allowed to do, because tests rely
// on the rules for origins, frames and content security policies.

export const BROWSER_FLAGS = [
  "--headless",
  "--no-sandbox",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
  "--use-fake-device-for-media-stream",
  "--use-fake-ui-for-media-stream",
  "--allow-loopback-in-peer-connection",
  // Pages of other sites are also served by this machine.
  "--host-resolver-rules=MAP *.example 127.0.0.1",
];

const V8_FLAGS = [
  // A test's page lives for seconds, so optimising its code costs more than it saves.
  "--no-turbofan",
  "--invocation-count-for-maglev=10000",
  // Other tests use the other cores, so helper threads would only add their coordination.
  "--single-threaded-gc",
  "--no-flush-bytecode",
  "--no-memory-reducer",
];

/** Chromium spends CPU time to answer sooner and to need less memory. These flags turn that off. */
export const CPU_SAVING_FLAGS = [
  `--js-flags=${V8_FLAGS.join(" ")}`,
  "--in-process-gpu",
  "--disable-software-rasterizer",
];
