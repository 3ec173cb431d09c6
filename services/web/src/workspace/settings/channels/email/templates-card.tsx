// The emails that rules send.

import { toUniqueName } from "../../conversations/queues/queue-edits";
import { createEmailTemplate, inOneLanguage } from "../../conversations/rules/rule-templates";
import { AddNamedButton, Card, LocalizedTextField, RemoveItemButton, TextField } from "../../kit";
import { useDocument } from "../../settings-store";
import { t as common } from "../../texts";
import { t } from "./texts";

const PATH = ["email", "templates"];

export function TemplatesCard() {
  const document = useDocument();
  const names = Object.keys(document.draft.email?.templates ?? {});
  const add = (title: string) => {
    const taken = names.map((name) => ({ name }));
    document.set([...PATH, toUniqueName(title, "email", taken)], {
      ...inOneLanguage(createEmailTemplate("newEmail"), document.draft),
      title,
    });
  };
  const addButton = <AddNamedButton title={t("addTemplate")} add={add} />;
  return (
    <Card title={common("field.templates")} description={t("templatesHelp")} actions={addButton}>
      {names.map((name) => (
        <TemplateFields key={name} name={name} />
      ))}
    </Card>
  );
}

function TemplateFields({ name }: { name: string }) {
  const document = useDocument();
  const bind = (field: string) => document.bind<Record<string, string>>([...PATH, name, field]);
  const title = document.get<string>([...PATH, name, "title"]) ?? name;
  return (
    <section class="email-template" aria-label={title}>
      <header>
        <h3>{title}</h3>
        <RemoveItemButton name={title} remove={() => document.set([...PATH, name], undefined)} />
      </header>
      <TextField
        label={common("field.title")}
        placeholder={name}
        {...document.bind<string>([...PATH, name, "title"])}
      />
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
