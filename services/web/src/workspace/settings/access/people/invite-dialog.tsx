// Adds a person to the team at once, and shows the link of the invitation.

import { useState } from "preact/hooks";
import { describeFailure } from "../../../problems/problem-texts";
import type { DocumentAgent } from "../../document/site-document";
import { FormDialog, ProblemText, TextField } from "../../kit";
import { type SettingsStore, useSettings } from "../../settings-store";
import { type CreatedLink, createLink, LinkDialog } from "./link-dialog";
import { type NamedRole, RoleField } from "./role-field";
import { t } from "./texts";

export function InviteDialog({ onInvited, close }: { onInvited(): void; close(): void }) {
  const settings = useSettings();
  const [email, setEmail] = useState<string>();
  const [name, setName] = useState<string>();
  const [role, setRole] = useState<NamedRole>();
  const [problem, setProblem] = useState<string>();
  const [link, setLink] = useState<CreatedLink>();
  if (link) return <LinkDialog link={link} close={close} />;
  const invite = async () => {
    const person = { email: email?.trim().toLowerCase() ?? "", name: name?.trim() ?? "", role };
    try {
      const rejection = await addAccount(settings, person);
      setProblem(rejection);
      if (!rejection)
        setLink(await createLink(settings, person, "PASSWORD_LINK_PURPOSE_INVITATION"));
      onInvited();
    } catch (error) {
      setProblem(describeFailure(error));
    }
    // The dialog goes on with the link or the problem.
    return false;
  };
  return (
    <FormDialog
      title={t("invite")}
      submitLabel={t("createInvitation")}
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

/** Changes the version in force, so that the draft stays unsaved. Returns why it was rejected. */
async function addAccount(settings: SettingsStore, person: DocumentAgent): Promise<string> {
  await settings.document.refresh();
  const { saved, version } = settings.document;
  const { agents = [] } = saved;
  if (agents.some(({ email }) => email === person.email)) return t("emailTaken");
  const document = { ...saved, agents: [...agents, person] };
  return (await settings.document.replaceSaved(document, version)).join(" ");
}
