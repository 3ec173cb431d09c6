// Adds a person to the team at once, and shows the link of the invitation.

import { HttpError } from "@frontdesk/client/api";
import { useState } from "preact/hooks";
import { type AdminStore, describeFailure, useAdmin } from "../admin-store";
import type { DocumentAgent, SiteDocument } from "../document/site-document";
import { FormDialog, ProblemText, TextField } from "../kit";
import { type CreatedLink, createLink, LinkDialog } from "./link-dialog";
import { type HigherRole, RoleField } from "./role-field";
import { t } from "./texts";

export function InviteDialog({ onInvited, close }: { onInvited(): void; close(): void }) {
  const admin = useAdmin();
  const [email, setEmail] = useState<string>();
  const [name, setName] = useState<string>();
  const [role, setRole] = useState<HigherRole>();
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const [link, setLink] = useState<CreatedLink>();
  if (link) return <LinkDialog link={link} close={close} />;
  const invite = async () => {
    const person = { email: email?.trim().toLowerCase() ?? "", name: name?.trim() ?? "", role };
    setBusy(true);
    try {
      const refusal = await addAccount(admin, person);
      setProblem(refusal);
      if (!refusal) setLink(await createLink(admin, person, "PASSWORD_LINK_PURPOSE_INVITATION"));
      onInvited();
    } catch (error) {
      setProblem(describeFailure(error));
    }
    setBusy(false);
    // The dialog goes on with the link or the problem.
    return false;
  };
  return (
    <FormDialog
      title={t("invite")}
      submitLabel={t("createInvitation")}
      canSubmit={!isBusy}
      submit={invite}
      close={close}
    >
      <TextField
        type="email"
        required
        maxLength={254}
        label={t("email")}
        value={email}
        onChange={setEmail}
      />
      <TextField required maxLength={80} label={t("name")} value={name} onChange={setName} />
      <RoleField value={role} onChange={setRole} />
      {problem && (
        <div role="alert">
          <ProblemText>{problem}</ProblemText>
        </div>
      )}
    </FormDialog>
  );
}

/** Changes the version in force, so that the draft stays unsaved. Returns why it was refused. */
async function addAccount(admin: AdminStore, person: DocumentAgent): Promise<string | undefined> {
  const { version, json = "{}" } = await admin.call("GetConfiguration", {});
  const { agents = [], ...others } = JSON.parse(json) as SiteDocument;
  if (agents.some(({ email }) => email === person.email)) return t("emailTaken");
  const document = JSON.stringify({ ...others, agents: [...agents, person] });
  try {
    await admin.call("ApplyConfiguration", { document, expectedVersion: version });
  } catch (error) {
    if (!(error instanceof HttpError) || error.problems.length === 0) throw error;
    return error.problems.map(({ reason }) => reason).join(" ");
  }
  // The page's next poll makes up for a failure.
  await admin.document.refresh().catch(() => undefined);
  return undefined;
}
