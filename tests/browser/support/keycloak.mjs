// Runs the real Keycloak in target/tools, with TLS and a database in memory.

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { cp, mkdir, writeFile } from "node:fs/promises";
import path from "node:path";
import { createInterface } from "node:readline";
import { stopProcess } from "./frontdesk.mjs";
import { findFreePort } from "./openid-provider.mjs";

const INSTALLATION = new URL("../../../target/tools/keycloak", import.meta.url);
/** Only the browser and the test's proxy can resolve it. */
const HOST = "login.example";

/** Keycloak writes into its installation, so it runs from a copy in `folder`. */
export async function startKeycloak(folder, realm) {
  const home = path.join(folder, "keycloak");
  await cp(INSTALLATION, home, { recursive: true, dereference: true });
  await mkdir(path.join(home, "data/import"), { recursive: true });
  await writeFile(path.join(home, `data/import/${realm.realm}-realm.json`), JSON.stringify(realm));
  const { certificate, key } = createCertificate(folder);

  const port = await findFreePort();
  const options = [
    "--import-realm",
    "--db=dev-mem",
    "--http-host=127.0.0.1",
    "--http-port=0",
    `--https-port=${port}`,
    `--https-certificate-file=${certificate}`,
    `--https-certificate-key-file=${key}`,
  ];
  const child = spawn(path.join(home, "bin/kc.sh"), ["start-dev", ...options], {
    stdio: ["ignore", "pipe", "inherit"],
    // The optimising compiler costs more than it saves in so short a run.
    env: { ...process.env, JAVA_OPTS_APPEND: "-XX:TieredStopAtLevel=1" },
  });
  const exited = once(child, "exit");

  await new Promise((resolve, reject) => {
    exited.then(() => reject(new Error("Keycloak ended before it was ready")), reject);
    createInterface({ input: child.stdout }).on("line", (line) => {
      console.error(line);
      if (line.includes("Listening on")) resolve();
    });
  });
  return { host: `${HOST}:${port}`, certificate, stop: () => stopProcess({ child, exited }) };
}

function createCertificate(folder) {
  const certificate = path.join(folder, "certificate.pem");
  const key = path.join(folder, "key.pem");
  const request = `req -x509 -newkey rsa:2048 -nodes -subj /CN=${HOST}
    -addext subjectAltName=DNS:${HOST} -addext basicConstraints=CA:FALSE`;
  const files = ["-keyout", key, "-out", certificate];
  execFileSync("openssl", [...request.split(/\s+/), ...files], { stdio: "pipe" });
  return { certificate, key };
}
