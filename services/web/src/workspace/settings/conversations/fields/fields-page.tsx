// The priorities and the typed fields of conversations.

import { FlagIcon, TextCursorInputIcon } from "lucide-preact";
import { titleOf } from "../../../conversations/tickets/ticket-texts";
import { runCommand } from "../../../navigation/commands";
import type { DocumentField, DocumentPriority } from "../../document/site-document";
import {
  AddNamedButton,
  Button,
  Card,
  EmptyState,
  FieldRow,
  ListEditor,
  Page,
  SelectField,
  Setting,
  SettingRow,
  StringListField,
  useSetting,
} from "../../kit";
import { useDocument } from "../../settings-store";
import { t as common } from "../../texts";
import {
  createField,
  createPriority,
  FIELD_KINDS,
  type FieldKind,
  MAX_FIELDS,
  MAX_PRIORITIES,
  withChoices,
  withFieldKind,
  withRenamedChoice,
} from "./field-document";
import { RenameChoiceButton } from "./rename-choice";
import { t } from "./texts";

export default function FieldsPage() {
  return (
    <Page title={common("page.fields")} description={t("intro")}>
      <PrioritiesCard />
      <FieldsCard />
      <Card
        title={t("tags")}
        actions={<Button onClick={() => runCommand("rename-tag")}>{t("renameTag")}</Button>}
      >
        <p class="muted">{t("tagsHelp")}</p>
      </Card>
    </Page>
  );
}

function AddButton({ kind, add }: { kind: "priority" | "field"; add(title: string): void }) {
  return <AddNamedButton title={t(`add.${kind}`)} example={t(`example.${kind}`)} add={add} />;
}

function PrioritiesCard() {
  const { value: priorities = [], onChange: setPriorities } = useSetting<DocumentPriority[]>([
    "priorities",
  ]);
  const add = (title: string) => setPriorities([...priorities, createPriority(title, priorities)]);
  const addUsual = () =>
    setPriorities([
      { name: "urgent", minutes: 240 },
      { name: "high", minutes: 60 },
      { name: "low", minutes: -60 },
    ]);
  const usualButton = (
    <Button class="primary" onClick={addUsual}>
      {t("addUsualPriorities")}
    </Button>
  );
  return (
    <Card
      title={common("field.priorities")}
      description={t("prioritiesHelp")}
      actions={priorities.length < MAX_PRIORITIES && <AddButton kind="priority" add={add} />}
    >
      {priorities.length === 0 ? (
        <EmptyState title={t("noPriorities")} Icon={FlagIcon} action={usualButton} />
      ) : (
        <ListEditor<DocumentPriority>
          value={priorities}
          onChange={setPriorities}
          itemLabel={titleOf}
          renderItem={({ name }, index) => (
            <div key={name} class="stack">
              <FieldRow>
                <Setting path={["priorities", index, "title"]} placeholder={titleOf({ name })} />
                <Setting path={["priorities", index, "minutes"]} />
              </FieldRow>
              <details class="more-settings">
                <summary>{t("ownTargets")}</summary>
                <SettingRow
                  path={["priorities", index]}
                  members={["answer_within", "reply_within", "resolve_within"]}
                />
              </details>
            </div>
          )}
        />
      )}
    </Card>
  );
}

function FieldsCard() {
  const { value: fields = [], onChange: setFields } = useSetting<DocumentField[]>(["fields"]);
  const add = (title: string) => setFields([...fields, createField(title, fields)]);
  return (
    <Card
      title={common("field.fields")}
      description={t("fieldsHelp")}
      actions={fields.length < MAX_FIELDS && <AddButton kind="field" add={add} />}
    >
      {fields.length === 0 ? (
        <EmptyState title={t("noFields")} Icon={TextCursorInputIcon} />
      ) : (
        <ListEditor
          value={fields}
          onChange={setFields}
          sortable
          itemLabel={titleOf}
          renderItem={(field, index) => <FieldForm key={field.name} field={field} index={index} />}
        />
      )}
    </Card>
  );
}

function FieldForm({ field, index }: { field: DocumentField; index: number }) {
  const document = useDocument();
  const path = ["fields", index];
  return (
    <>
      <FieldRow>
        <Setting path={[...path, "title"]} placeholder={field.name} />
        <SelectField<FieldKind>
          label={common("field.fields.kind")}
          path={[...path, "kind"]}
          options={FIELD_KINDS.map((value) => ({ value, label: common(`fieldKind.${value}`) }))}
          value={field.kind ?? "text"}
          onChange={(kind = "text") => document.set(path, withFieldKind(field, kind))}
        />
      </FieldRow>
      {field.kind === "choice" && (
        <StringListField
          label={common("field.choices")}
          path={[...path, "choices"]}
          placeholder={t("example.choice")}
          value={field.choices}
          onChange={(choices) => document.set(path, withChoices(field, choices))}
        />
      )}
      {field.choices && (
        <RenameChoiceButton
          choices={field.choices}
          rename={(old, name) => document.set(path, withRenamedChoice(field, old, name))}
        />
      )}
      <Setting path={[...path, "required"]} />
    </>
  );
}
