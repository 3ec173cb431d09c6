// Creates the link of an invitation or a reset, and shows it once.

import { describeTime } from "../../../language/dates";
import { PAGE_LANGUAGE } from "../../../language/page-language";
import { useEmailSending } from "../../channels/email/use-email-sending";
import type { DocumentAgent } from "../../document/site-document";
import { Button, CopyField, Dialog } from "../../kit";
import { type SettingsStore, useSettings } from "../../settings-store";
import { t } from "./texts";

export type LinkPurpose = "PASSWORD_LINK_PURPOSE_INVITATION" | "PASSWORD_LINK_PURPOSE_RESET";

export interface CreatedLink {
  person: DocumentAgent;
  purpose: LinkPurpose;
  url: string;
  token?: string;
  expiresAt?: string;
}

/** Rejects with `HttpError`. */
export async function createLink(
  settings: SettingsStore,
  person: DocumentAgent,
  purpose: LinkPurpose,
): Promise<CreatedLink> {
  const url = `${settings.staff.session.baseUrl}/`;
  const { token, link } = await settings.staff.call("CreatePasswordLink", {
    account: person.email,
    purpose,
  });
  return { person, purpose, url: `${url}#link=${token}`, token, expiresAt: link?.expiresAt };
}

export function LinkDialog({ link, close }: { link: CreatedLink; close(): void }) {
  const { person, purpose, url, token, expiresAt } = link;
  const settings = useSettings();
  const { send, isBusy, result } = useEmailSending();
  const sendLink = () =>
    send(person.email, () =>
      settings.staff.call("EmailPasswordLink", { token, language: PAGE_LANGUAGE }),
    );
  const values = { name: person.name, site: settings.document.saved.title ?? "Frontdesk" };
  const [subject, greeting] =
    purpose === "PASSWORD_LINK_PURPOSE_INVITATION"
      ? [t("invitationSubject", values), t("invitationEmail", values)]
      : [t("resetSubject", values), t("resetEmail", values)];
  const recipient = person.email.split("@").map(encodeURIComponent).join("@");
  const body = encodeURIComponent(`${greeting}\r\n\r\n${url}\r\n`);
  const help = t("linkHelp", { time: describeTime(expiresAt) });
  return (
    <Dialog title={t("linkTitle", values)} close={close}>
      <CopyField label={t("link")} value={url} help={help} />
      <p class="email-result">
        <a href={`mailto:${recipient}?subject=${encodeURIComponent(subject)}&body=${body}`}>
          {t("openEmailClient")}
        </a>
      </p>
      {result}
      <div class="actions">
        {settings.document.saved.email?.sender_address && (
          <Button aria-disabled={isBusy} onClick={sendLink}>
            {t("sendByEmail")}
          </Button>
        )}
        <Button class="primary" onClick={close}>
          {t("done")}
        </Button>
      </div>
    </Dialog>
  );
}
