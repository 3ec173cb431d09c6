// Pebble, the test authority of Let's Encrypt, on loopback. Its name server knows one domain.

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import https from "node:https";
import net from "node:net";
import { text } from "node:stream/consumers";
import { retryUntilPassing } from "./browser.mjs";
import { envWithoutSettings } from "./frontdesk.mjs";

export const DOMAIN = "support.shop.example";

/** Pebble looks for challenges at the returned `port`. It stops with the test. */
export async function startPebble(t, folder, certificateSeconds) {
  const probes = Array.from({ length: 5 }, () => net.createServer().listen(0, "127.0.0.1"));
  await Promise.all(probes.map((probe) => once(probe, "listening")));
  const [port, ...others] = probes.map((probe) => probe.address().port);
  await Promise.all(probes.map((probe) => once(probe.close(), "close")));
  const [directory, management, dns, dnsManagement] = others.map((other) => `127.0.0.1:${other}`);
  const env = { ...envWithoutSettings(), PEBBLE_VA_NOSLEEP: "1", PEBBLE_WFE_NONCEREJECT: "0" };
  const start = (program, ...args) => {
    const child = spawn(program, args, { env, stdio: "ignore" });
    t.after(() => child.kill());
  };
  execFileSync(process.env.FRONTDESK_BIN, ["cluster", "certificates", folder], { env });
  const pebble = {
    listenAddress: directory,
    managementListenAddress: management,
    certificate: `${folder}/cert.pem`,
    privateKey: `${folder}/key.pem`,
    tlsPort: port,
    certificateValidityPeriod: certificateSeconds,
  };
  await writeFile(`${folder}/pebble.json`, JSON.stringify({ pebble }));
  const unused = ["http01", "https01", "tlsalpn01", "defaultIPv4", "defaultIPv6"].map((flag) => `-${flag}=`);
  start("pebble-challtestsrv", `-dns01=${dns}`, `-management=${dnsManagement}`, ...unused);
  start("pebble", `-config=${folder}/pebble.json`, `-dnsserver=${dns}`);
  const body = JSON.stringify({ host: DOMAIN, addresses: ["127.0.0.1"] });
  await retryUntilPassing(() => fetch(`http://${dnsManagement}/add-a`, { method: "POST", body }));
  const ca = await readFile(`${folder}/ca.pem`);
  const get = async (url) => text((await once(https.get(url, { ca }), "response"))[0]);
  await retryUntilPassing(() => get(`https://${directory}/dir`));
  return {
    port,
    root: await retryUntilPassing(() => get(`https://${management}/roots/0`)),
    settings: `serve = { acme_directory = "https://${directory}/dir", acme_ca_file = "${folder}/ca.pem" }`,
  };
}
