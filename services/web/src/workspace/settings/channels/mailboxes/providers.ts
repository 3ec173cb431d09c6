// The servers and the OAuth endpoints of the large email providers. Pure.
// services/docs/start/connect-a-mailbox.md says which of them were checked, and when.

import type { MailboxServer } from "@frontdesk/client/api";

export interface EmailProvider {
  name: string;
  imap: MailboxServer;
  smtp: MailboxServer;
  /** An address at one of these domains selects the provider. */
  domains: string[];
}

export const USUAL_PORTS: Record<"imap" | "smtp", Record<string, number>> = {
  imap: { tls: 993, starttls: 143, none: 143 },
  smtp: { tls: 465, starttls: 587, none: 25 },
};

/** SMTP uses STARTTLS, because many hosting companies block port 465. */
function provider(name: string, imap: string, smtp: string, ...domains: string[]): EmailProvider {
  return {
    name,
    imap: { host: imap, port: USUAL_PORTS.imap.tls, encryption: "tls" },
    smtp: { host: smtp, port: USUAL_PORTS.smtp.starttls, encryption: "starttls" },
    domains,
  };
}

/** These providers take encrypted SMTP on port 465. */
function tlsProvider(...given: Parameters<typeof provider>): EmailProvider {
  const { smtp, ...rest } = provider(...given);
  return { ...rest, smtp: { ...smtp, port: USUAL_PORTS.smtp.tls, encryption: "tls" } };
}

const GMAIL = provider("Gmail", "imap.gmail.com", "smtp.gmail.com", "gmail.com", "googlemail.com");
const GOOGLE_TOKEN_URL = "https://oauth2.googleapis.com/token";

export const OTHER_PROVIDER = provider("", "", "");

/** Microsoft is missing, because it accepts no password for IMAP. */
export const PASSWORD_PROVIDERS = [
  tlsProvider("Alibaba Mail", "imap.qiye.aliyun.com", "smtp.qiye.aliyun.com"),
  provider("Fastmail", "imap.fastmail.com", "smtp.fastmail.com", "fastmail.com"),
  GMAIL,
  provider("GMX", "imap.gmx.net", "mail.gmx.net", "gmx.de", "gmx.net", "gmx.at", "gmx.ch"),
  provider("iCloud", "imap.mail.me.com", "smtp.mail.me.com", "icloud.com", "me.com"),
  provider("IONOS", "imap.ionos.com", "smtp.ionos.com"),
  tlsProvider("NetEase 126", "imap.126.com", "smtp.126.com", "126.com"),
  tlsProvider("NetEase 163", "imap.163.com", "smtp.163.com", "163.com"),
  provider("OVHcloud", "ssl0.ovh.net", "ssl0.ovh.net"),
  provider("QQ Mail", "imap.qq.com", "smtp.qq.com", "qq.com", "foxmail.com"),
  provider("STRATO", "imap.strato.de", "smtp.strato.de"),
  tlsProvider("Tencent Exmail", "imap.exmail.qq.com", "smtp.exmail.qq.com"),
  provider("WEB.DE", "imap.web.de", "smtp.web.de", "web.de"),
  provider("Yahoo", "imap.mail.yahoo.com", "smtp.mail.yahoo.com", "yahoo.com"),
  provider("Zoho", "imap.zoho.com", "smtp.zoho.com", "zohomail.com"),
];

const domainOf = (address: string) => address.split("@")[1]?.trim().toLowerCase() ?? "";

export const OAUTH_PROVIDERS = {
  google: {
    ...GMAIL,
    tokenUrl: () => GOOGLE_TOKEN_URL,
    // Google gives a refresh token only when it has asked for consent.
    parameters: { scope: "https://mail.google.com/", access_type: "offline", prompt: "consent" },
  },
  microsoft: {
    ...provider("Microsoft 365", "outlook.office365.com", "smtp.office365.com"),
    // Each of an organisation's domains names its tenant.
    tokenUrl: (address: string) =>
      `https://login.microsoftonline.com/${domainOf(address) || "organizations"}/oauth2/v2.0/token`,
    parameters: {
      scope:
        "https://outlook.office.com/IMAP.AccessAsUser.All https://outlook.office.com/SMTP.Send offline_access",
    },
  },
};

export function findProviderOfAddress(address: string): EmailProvider | undefined {
  return PASSWORD_PROVIDERS.find(({ domains }) => domains.includes(domainOf(address)));
}

export function authorizationUrl(tokenUrl: string): string {
  if (tokenUrl === GOOGLE_TOKEN_URL) return "https://accounts.google.com/o/oauth2/v2/auth";
  return tokenUrl.replace(/token$/, "authorize");
}
