// The priorities and the typed fields of tickets.

import { useState } from "preact/hooks";
import { createIcon, PriorityIcon } from "../../../ui/icons";
import { PlusIcon } from "../admin-icons";
import { useAdmin } from "../admin-store";
import type { DocumentField, DocumentPriority } from "../document/site-document";
import {
  Button,
  Card,
  EmptyState,
  FieldRow,
  ListEditor,
  NameDialog,
  NumberField,
  Page,
  SelectField,
  StringListField,
  SwitchField,
  TextField,
} from "../kit";
import type { AdminPage } from "../page-list";
import { pageHref } from "../routing";
import { t as common } from "../texts";
import { t } from "./texts";
import {
  createField,
  createPriority,
  FIELD_KINDS,
  type FieldKind,
  MAX_FIELDS,
  MAX_PRIORITIES,
  MAX_PRIORITY_MINUTES,
  withFieldKind,
} from "./ticket-document";

const TicketIcon = createIcon(
  <path d="M4 7.5a1 1 0 011-1h14a1 1 0 011 1V10a2 2 0 000 4v2.5a1 1 0 01-1 1H5a1 1 0 01-1-1V14a2 2 0 000-4zM14.5 9v.01M14.5 12v.01M14.5 15v.01" />,
);

export const TICKETS_PAGE: AdminPage = {
  path: "tickets",
  title: () => t("title"),
  Icon: TicketIcon,
  View: TicketsPage,
  sections: ["priorities", "fields"],
};

const titleOf = ({ title, name }: DocumentPriority | DocumentField) => title ?? name;

function TicketsPage() {
  const queuesLink = <a href={pageHref("queues")}>{common("page.queues")}</a>;
  return (
    <Page title={t("title")} description={t("intro")}>
      <PrioritiesCard />
      <FieldsCard />
      <Card title={t("targets")} description={t.parts("targetsHelp", { link: queuesLink })} />
    </Page>
  );
}

/** A list of the document. An empty one is left out. */
function useSection<Item>(section: "priorities" | "fields") {
  const { document } = useAdmin();
  const setItems = (items: readonly Item[]) =>
    document.set([section], items.length > 0 ? items : undefined);
  return [document.get<Item[]>([section]) ?? [], setItems] as const;
}

function AddButton({ kind, add }: { kind: "priority" | "field"; add(title: string): void }) {
  const [isAsking, setAsking] = useState(false);
  return (
    <>
      <Button onClick={() => setAsking(true)}>
        <PlusIcon /> {t(`add.${kind}`)}
      </Button>
      {isAsking && (
        <NameDialog
          title={t(`add.${kind}`)}
          example={t(`example.${kind}`)}
          add={add}
          close={() => setAsking(false)}
        />
      )}
    </>
  );
}

function PrioritiesCard() {
  const { document } = useAdmin();
  const [priorities, setPriorities] = useSection<DocumentPriority>("priorities");
  const add = (title: string) => setPriorities([...priorities, createPriority(title, priorities)]);
  const addUsual = () =>
    setPriorities([
      { name: "urgent", title: t("urgent"), minutes: 240 },
      { name: "high", title: t("high"), minutes: 60 },
      { name: "low", title: t("low"), minutes: -60 },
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
        <EmptyState title={t("noPriorities")} Icon={PriorityIcon} action={usualButton} />
      ) : (
        <ListEditor<DocumentPriority>
          value={priorities}
          onChange={setPriorities}
          itemLabel={titleOf}
          renderItem={({ name }, index) => (
            <FieldRow key={name}>
              <TextField
                label={common("field.title")}
                placeholder={name}
                maxLength={80}
                {...document.bind<string>(["priorities", index, "title"])}
              />
              <NumberField
                label={common("field.minutes")}
                min={-MAX_PRIORITY_MINUTES}
                max={MAX_PRIORITY_MINUTES}
                {...document.bind<number>(["priorities", index, "minutes"])}
              />
            </FieldRow>
          )}
        />
      )}
    </Card>
  );
}

function FieldsCard() {
  const [fields, setFields] = useSection<DocumentField>("fields");
  const add = (title: string) => setFields([...fields, createField(title, fields)]);
  return (
    <Card
      title={common("field.fields")}
      description={t("fieldsHelp")}
      actions={fields.length < MAX_FIELDS && <AddButton kind="field" add={add} />}
    >
      {fields.length === 0 ? (
        <EmptyState title={t("noFields")} Icon={TicketIcon} />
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
  const { document } = useAdmin();
  const path = ["fields", index];
  return (
    <>
      <FieldRow>
        <TextField
          label={common("field.title")}
          placeholder={field.name}
          maxLength={80}
          {...document.bind<string>([...path, "title"])}
        />
        <SelectField<FieldKind>
          label={common("fieldKind")}
          path={[...path, "kind"]}
          options={FIELD_KINDS.map((value) => ({ value, label: common(`fieldKind.${value}`) }))}
          value={field.kind ?? "text"}
          onChange={(kind = "text") => document.set(path, withFieldKind(field, kind))}
        />
      </FieldRow>
      {field.kind === "choice" && (
        <StringListField
          label={common("field.choices")}
          placeholder={t("example.choice")}
          {...document.bind<string[]>([...path, "choices"])}
        />
      )}
      <SwitchField
        label={common("field.required")}
        {...document.bindSwitch([...path, "required"])}
      />
    </>
  );
}
