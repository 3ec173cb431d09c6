// A real OpenDMARC, which checks SPF and DMARC for Postfix. It asks a DNS server of its own, so a
// test can publish the records of its domains. Both need root.

import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { stopProcess } from "../../browser/support/frontdesk.mjs";
import { chooseLoopbackAddress, startDaemon } from "../../browser/support/mail-server.mjs";

const DNS_PORT = 53;
const MILTER_PORT = 8893;
/** The servers end by themselves if their test was killed. */
const WITH_LIFETIME = ["timeout", "900"];

/** `txtRecords` has one text for each name. No other name exists. */
export async function startOpendmarc(txtRecords) {
  const folder = await mkdtemp(`${tmpdir()}/opendmarc-`);
  const host = chooseLoopbackAddress();
  const settings = [
    `Socket inet:${MILTER_PORT}@${host}`,
    "AuthservID mx.shop.test",
    "SPFSelfValidate true",
    "SPFIgnoreResults true",
    // It would otherwise skip the emails from this machine, and so the mailbox's test email.
    "IgnoreHosts /dev/null",
  ];
  await writeFile(`${folder}/opendmarc.conf`, `${settings.join("\n")}\n`);
  await writeFile(`${folder}/resolv.conf`, `nameserver ${host}\n`);

  const records = Object.entries(txtRecords).map(([name, text]) => `--txt-record=${name},${text}`);
  const isolation = ["--conf-file=/dev/null", "--pid-file", "--no-resolv", "--no-hosts", "--local=/#/"];
  const dns = ["/usr/sbin/dnsmasq", "--keep-in-foreground", "--bind-interfaces", `--listen-address=${host}`];
  // OpenDMARC has no setting for its DNS server, so it gets a resolv.conf that only it can see.
  const script = 'mount --bind "$0/resolv.conf" /etc/resolv.conf && exec /usr/sbin/opendmarc -f -c "$0/opendmarc.conf"';
  const daemons = [
    await startDaemon(host, DNS_PORT, [...WITH_LIFETIME, ...dns, ...isolation, ...records]),
    await startDaemon(host, MILTER_PORT, [...WITH_LIFETIME, "unshare", "--mount", "sh", "-c", script, folder]),
  ];
  return {
    postfixSettings: `smtpd_milters = inet:${host}:${MILTER_PORT}\n`,
    async stop() {
      await Promise.all(daemons.map(stopProcess));
      await rm(folder, { recursive: true });
    },
  };
}
