// The mails that rules send.

import { useState } from "preact/hooks";
import { PlusIcon, TrashIcon } from "../admin-icons";
import { useAdmin } from "../admin-store";
import { Card, IconButton, LocalizedTextField, TextField } from "../kit";
import { t as common } from "../texts";
import { t } from "./texts";

const PATH = ["mail", "templates"];

/** A name that the document accepts and that no template has yet. */
function toFreeName(title: string, taken: readonly string[]): string {
  const letters = title.normalize("NFD").replace(/\p{M}/gu, "").toLowerCase();
  const base = letters.match(/[a-z0-9]+/g)?.join("-") ?? "mail";
  let name = base;
  for (let number = 2; taken.includes(name); number++) name = `${base}-${number}`;
  return name;
}

export function TemplatesCard() {
  const { document } = useAdmin();
  const names = Object.keys(document.draft.mail?.templates ?? {});
  const [title, setTitle] = useState<string>();
  const add = (event: SubmitEvent) => {
    event.preventDefault();
    document.set([...PATH, toFreeName(title ?? "", names)], {});
    setTitle(undefined);
  };
  return (
    <Card title={common("field.templates")} description={t("templatesHelp")}>
      {names.map((name) => (
        <TemplateFields key={name} name={name} />
      ))}
      <form class="mail-inline-form" onSubmit={add}>
        <TextField
          label={t("templateName")}
          maxLength={50}
          required
          value={title}
          onChange={setTitle}
        />
        <button type="submit" class="secondary">
          <PlusIcon /> {t("addTemplate")}
        </button>
      </form>
    </Card>
  );
}

function TemplateFields({ name }: { name: string }) {
  const { document } = useAdmin();
  const bind = (field: string) => document.bind<Record<string, string>>([...PATH, name, field]);
  return (
    <section class="mail-template" aria-label={name}>
      <header>
        <h3>{name}</h3>
        <IconButton
          Icon={TrashIcon}
          label={common("removeItem", { name })}
          onClick={() => document.set([...PATH, name], undefined)}
        />
      </header>
      <LocalizedTextField label={common("field.subject")} {...bind("subject")} />
      <LocalizedTextField
        label={common("field.text")}
        help={t("textHelp", { name: "{name}" })}
        multiline
        {...bind("text")}
      />
    </section>
  );
}
