// The fields of the actions that have more than one value: email, snoozing and priority.

import { useState } from "preact/hooks";
import { DurationField, FieldRow, SelectField, TextField } from "../../kit";
import type { FieldLabels } from "../../kit/field";
import { useDocument } from "../../settings-store";
import { VisitorTextField } from "./form-parts";
import { isPriorityName, type RuleContext, uniqueName } from "./rule-document";
import { emailTitle, priorityTitle, shorten } from "./rule-sentences";
import { createEmailTemplate, inOneLanguage } from "./rule-templates";
import { t } from "./texts";

/** No template can have this name. */
const NEW_EMAIL = "+";

interface ActionValueProps extends FieldLabels {
  value: string | undefined;
  onChange(value?: string): void;
  site: RuleContext;
}

/** Returns a function that adds an email template to the draft, and returns its name. */
export function useAddEmailTemplate(site: RuleContext): () => string {
  const document = useDocument();
  return () => {
    const taken = Object.keys(site.email?.templates ?? {}).map((name) => ({ name }));
    const name = uniqueName("email", taken, "-");
    document.set(
      ["email", "templates", name],
      inOneLanguage(createEmailTemplate("newEmail"), site),
    );
    return name;
  };
}

export function EmailActionFields({ site, ...field }: ActionValueProps) {
  const addTemplate = useAddEmailTemplate(site);
  const names = Object.keys(site.email?.templates ?? {});
  const options = names.map((name) => ({ value: name, label: shorten(emailTitle(name, site)) }));
  const { path, ...select } = field;
  const { value = "", onChange } = field;
  const textPath = (member: string) => ["email", "templates", value, member];
  // The sender's field explains the only problem that an existing template can have here.
  const exists = names.includes(value);
  return (
    <div class="action-values">
      <SelectField
        {...(exists ? select : field)}
        help={t("emailHelp")}
        options={[...options, { value: NEW_EMAIL, label: t("writeNewEmail") }]}
        onChange={(name) => onChange(name === NEW_EMAIL ? addTemplate() : name)}
      />
      {exists && (
        <>
          <VisitorTextField label={t("emailSubject")} textPath={textPath("subject")} />
          <VisitorTextField
            label={t("emailText")}
            textPath={textPath("text")}
            multiline
            canUseName
          />
        </>
      )}
      <SenderField actionPath={path} site={site} />
    </div>
  );
}

/** Asks for the sender's address if the site had none when the form opened. */
export function SenderField(props: { actionPath: FieldLabels["path"]; site: RuleContext }) {
  const document = useDocument();
  const isMissing = !props.site.email?.sender_address;
  const [wasMissing] = useState(isMissing);
  if (!wasMissing && !isMissing) return null;
  const isRejected = isMissing && document.problemsAt(props.actionPath ?? []).length > 0;
  return (
    <TextField
      label={t("sender")}
      help={t("senderHelp")}
      placeholder="support@example.com"
      problem={isRejected ? t("senderMissing") : ""}
      {...document.bind<string>(["email", "sender_address"])}
    />
  );
}

export function SnoozeActionFields({ site, ...field }: ActionValueProps) {
  const isTimed = field.value !== "reply";
  return (
    <FieldRow>
      <SelectField
        {...field}
        help={t("snoozeHelp")}
        options={[
          { value: "time", label: t("snoozeForTime") },
          { value: "reply", label: t("snoozeUntilReply") },
        ]}
        value={isTimed ? "time" : "reply"}
        onChange={(kind) => field.onChange(kind === "time" ? "1d" : "reply")}
      />
      {isTimed && (
        <DurationField
          label={t("duration")}
          units={["d", "h", "m"]}
          value={field.value}
          onChange={field.onChange}
        />
      )}
    </FieldRow>
  );
}

export function PriorityActionFields({ site, ...field }: ActionValueProps) {
  const isNamed = isPriorityName(field.value);
  const time = { units: ["m", "h"], help: t("priorityHelp") } as const;
  const named = (site.priorities ?? []).map(({ name }) => ({
    value: name,
    label: priorityTitle(name, site),
  }));
  if (named.length === 0 && !isNamed) return <DurationField {...field} {...time} />;
  return (
    <FieldRow>
      <SelectField
        {...field}
        options={[...named, { value: "", label: t("priorityByTime") }]}
        value={isNamed ? field.value : undefined}
        onChange={(name = "5m") => field.onChange(name)}
      />
      {!isNamed && (
        <DurationField
          label={t("duration")}
          {...time}
          value={field.value}
          onChange={field.onChange}
        />
      )}
    </FieldRow>
  );
}
