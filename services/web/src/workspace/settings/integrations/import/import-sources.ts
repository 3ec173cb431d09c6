// The desks that a team can move from, and what each needs for a sign-in.

import type { ImportLogin } from "@frontdesk/client/api";
import { t } from "./texts";

interface ImportSourceProfile {
  name: string;
  /** The values with which the form begins. */
  login: ImportLogin;
  exampleUrl?: string;
  userLabel?: string;
  tokenLabel?: string;
  docsTokenLabel?: string;
}

export const IMPORT_SOURCES: ImportSourceProfile[] = [
  {
    name: "Zendesk",
    login: { source: "IMPORT_SOURCE_ZENDESK" },
    exampleUrl: "shop.zendesk.com",
    userLabel: t("clientId"),
    tokenLabel: t("clientSecret"),
  },
  { name: "Intercom", login: { source: "IMPORT_SOURCE_INTERCOM", url: "https://api.intercom.io" } },
  {
    name: "Help Scout",
    login: { source: "IMPORT_SOURCE_HELP_SCOUT", url: "https://api.helpscout.net" },
    userLabel: t("appId"),
    tokenLabel: t("appSecret"),
    docsTokenLabel: t("docsToken"),
  },
  {
    name: "Chatwoot",
    login: { source: "IMPORT_SOURCE_CHATWOOT" },
    exampleUrl: "app.chatwoot.com",
    userLabel: t("accountId"),
  },
];

export function findImportSource(login: ImportLogin = {}): ImportSourceProfile {
  return IMPORT_SOURCES.find((desk) => desk.login.source === login.source) ?? { name: "", login };
}

export const describeKind = (kind = "") => t.optional(`kind.${kind}`) ?? kind;
