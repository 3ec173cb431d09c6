// Postfix and Dovecot for one test file, with the settings of the Rust tests. Postfix needs root.
// An email to `NAME@` of any domain goes to the mailbox `NAME`, whose password is `secret`.

import { execFile, execFileSync, spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { chmod, mkdir, mkdtemp, readFile, rm, utimes, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { retryUntilPassing } from "./browser.mjs";
import { stopProcess } from "./frontdesk.mjs";

export const SMTP_PORT = 2525;
export const IMAP_PORT = 1143;
const TEMPLATES = new URL("../../support/mail_server/", import.meta.url);
const CLIENT = fileURLToPath(new URL("mail_client.py", import.meta.url));
/** The servers end by themselves if their test was killed. */
const LIFETIME_SECONDS = "900";
const QUEUES = "active bounce corrupt defer deferred flush hold incoming pid private public trace".split(" ");

const SMTP_LOGIN = `
smtpd_sasl_auth_enable = yes
smtpd_sasl_type = dovecot
smtpd_sasl_path = @FOLDER@/login
`;
const IMAP_LOGIN = `
auth_mechanisms = plain xoauth2
auth_failure_delay = 0
passdb {
  driver = oauth2
  mechanisms = xoauth2
  args = @FOLDER@/oauth.conf
}
service auth {
  unix_listener @FOLDER@/login {
    mode = 0666
  }
}
service anvil {
  unix_listener anvil-auth-penalty {
    mode = 0
  }
}
`;

/**
 * Both servers accept a password, or a token about which they ask at `tokenInfoUrl`.
 * `postfixSettings` are added to `main.cf`.
 */
export async function startMailServer(tokenInfoUrl, postfixSettings = "") {
  const folder = await createFolders();
  const host = chooseLoopbackAddress();
  await writeSettings(folder, host, tokenInfoUrl, postfixSettings);

  // Dovecot starts first. Without its login socket, Postfix answers nobody for a minute.
  const daemons = [
    await startDaemon(host, IMAP_PORT, ["timeout", LIFETIME_SECONDS, "/usr/sbin/dovecot", "-F", "-c", `${folder}/dovecot.conf`]),
    await startDaemon(host, SMTP_PORT, ["/usr/lib/postfix/sbin/master", "-e", LIFETIME_SECONDS, "-c", folder]),
  ];
  const runClient = (command, port, request) =>
    promisify(execFile)("python3", [CLIENT, command, host, `${port}`, JSON.stringify(request)]);
  return {
    host,
    /** `email` has `headers`, `text`, and perhaps `html`, a `photo` in Base64 and a `clientAddress` for XCLIENT. */
    send: (email) => runClient("send", SMTP_PORT, email),
    /** The emails as a mail client decodes them, oldest first. */
    readInbox: async (address) => JSON.parse((await runClient("read", IMAP_PORT, address)).stdout),
    async stop() {
      await Promise.all(daemons.map(stopProcess));
      await rm(folder, { recursive: true, maxRetries: 5 });
    },
  };
}

/** No other test takes a port on this address. */
export const chooseLoopbackAddress = () => `127.${randomInt(1, 255)}.${randomInt(255)}.${randomInt(1, 255)}`;

async function createFolders() {
  // Other users must reach it, which the folder of TMPDIR may forbid.
  const folder = await mkdtemp("/tmp/mail-");
  await chmod(folder, 0o755);
  for (const name of ["data", "mail", ...QUEUES.map((queue) => `queue/${queue}`)])
    await mkdir(`${folder}/${name}`, { recursive: true });
  execFileSync("chown", ["-R", "postfix", `${folder}/queue`, `${folder}/data`]);
  execFileSync("chown", ["nobody:nogroup", `${folder}/mail`]);
  return folder;
}

async function writeSettings(folder, host, tokenInfoUrl, postfixSettings) {
  const readTemplate = (name) => readFile(new URL(name, TEMPLATES), "utf8");
  const files = {
    "main.cf": (await readTemplate("main.cf")) + SMTP_LOGIN + postfixSettings,
    "master.cf": await readTemplate("master.cf"),
    "dovecot.conf": (await readTemplate("dovecot.conf")) + IMAP_LOGIN,
    "delivery.conf": await readTemplate("delivery.conf"),
    "oauth.conf": `tokeninfo_url = ${tokenInfoUrl}\n`,
  };
  const values = { FOLDER: folder, IP: host, SMTP_PORT, IMAP_PORT, IMAPS_PORT: 0 };

  for (const [name, template] of Object.entries(files)) {
    const file = `${folder}/${name}`;
    await writeFile(file, template.replace(/@([A-Z_]+)@/g, (_, key) => values[key]));
    await chmod(file, 0o644);
    // Postfix waits while its configuration is new, because an editor might still write it.
    await utimes(file, 0, 0);
  }
}

export async function startDaemon(host, port, [command, ...args]) {
  const child = spawn(command, args, { stdio: "ignore" });
  const exited = once(child, "exit");
  await retryUntilPassing(async () => {
    const socket = connect(port, host);
    await once(socket, "connect");
    socket.destroy();
  });
  return { child, exited };
}
