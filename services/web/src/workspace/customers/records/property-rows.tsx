// Rows with a name and a value. A value that can be edited looks like text until it has the focus.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Button, EditConflict, renderOptions } from "../../kit";
import { Property } from "../../kit/property";
import { useStaffStore } from "../../store/use-workspace";
import { t } from "./texts";

export interface InlineFieldProps {
  label: string;
  value: string | undefined;
  type?: "text" | "tel" | "number" | "date" | "datetime-local" | "lines";
  choices?: readonly (readonly [value: string, label: string])[];
  placeholder?: string;
  maxLength?: number;
  disabled?: boolean;
  /** The record whose note this is. An unsaved note outlasts a reload, and leaving the page. */
  draftOf?: { customerId: string } | { companyId: string };
  /** Gives a false value if the server rejects. The typed text then stays. */
  save(value: string): Promise<unknown>;
}

export function EditableProperty(props: InlineFieldProps) {
  return (
    <Property name={props.label}>
      <InlineField {...props} />
    </Property>
  );
}

/** An unsaved text, and the stored value that was on the screen when the reader began to type. */
interface InlineEdit {
  text: string;
  seenValue: string;
  /** False for half a date, which reads as empty and would clear the stored one. */
  isValid: boolean;
}

function useEditStorage(draftOf: InlineFieldProps["draftOf"]) {
  const { drafts } = useStaffStore();
  const id = `note:${Object.values(draftOf ?? {})}`;
  const read = (): InlineEdit | undefined => {
    const { text = "", envelope } = (draftOf && drafts.readDraft(id)) ?? {};
    return envelope && { text, seenValue: envelope.seenValue ?? "", isValid: true };
  };
  const write = ({ text = "", seenValue = "" }: Partial<InlineEdit> = {}) => {
    if (draftOf)
      drafts.replaceDraft({
        conversationId: id,
        mode: "note",
        text,
        envelope: { ...draftOf, seenValue },
      });
  };
  return { read, write };
}

const nextRender = () => new Promise((resolve) => setTimeout(resolve));

function overwritesUnseen({ text, seenValue }: InlineEdit, value = ""): boolean {
  return value !== seenValue && value !== text.trim();
}

/** Saves on Enter and when the reader leaves the field, also by leaving the page. Esc undoes. */
function useInlineControl(props: InlineFieldProps) {
  const { label, value = "", type, choices, disabled } = props;
  const store = useStaffStore();
  const storage = useEditStorage(props.draftOf);
  const [edit, setEdit] = useState(storage.read);
  const [status, setStatus] = useState<"saving" | "rejected">();
  // A save may begin or end after the field is gone, when no further render follows.
  const latest = useRef({ props, storage, edit, isSaving: false, wantsSave: false }).current;
  Object.assign(latest, { props, storage });

  const change = (next: InlineEdit | undefined) => {
    latest.edit = next;
    latest.storage.write(next);
    setEdit(next);
    if (!latest.isSaving) setStatus(undefined);
  };
  const saveOnce = async (sent: InlineEdit) => {
    setStatus("saving");
    const isSaved = await latest.props.save(sent.text.trim());
    if (latest.edit === sent && (isSaved || choices)) change(undefined);
    else if (latest.edit && isSaved) {
      // The reader has typed on, from a value that is now stored.
      await nextRender();
      change(latest.edit && { ...latest.edit, seenValue: latest.props.value ?? "" });
    }
    setStatus(isSaved || choices ? undefined : "rejected");
  };
  const commit = async () => {
    latest.wantsSave = true;
    if (latest.isSaving) return;

    latest.isSaving = true;
    while (latest.wantsSave) {
      latest.wantsSave = false;
      const { edit, props } = latest;
      if (edit?.isValid && (choices || !overwritesUnseen(edit, props.value))) await saveOnce(edit);
      // After a rejection, the page may just have learnt a colleague's value.
      if (latest.wantsSave) await nextRender();
    }
    latest.isSaving = false;
  };
  useLayoutEffect(() => {
    // A reload has interrupted the edit, which counts as leaving the field.
    void commit();
    return () => void commit();
  }, []);

  const hasConflict = edit && !choices && status !== "saving" && overwritesUnseen(edit, value);
  // The field says more than the toast of the rejected call.
  useLayoutEffect(() => {
    if (hasConflict && status === "rejected") store.showToast(undefined);
  }, [hasConflict, status]);
  const replace = () => {
    change(edit && { ...edit, seenValue: value });
    void commit();
  };
  const conflict = hasConflict && (
    <EditConflict text={value}>
      <div class="cluster">
        <Button class="secondary small" onClick={replace}>
          {t("replaceWithMine")}
        </Button>
        <Button class="ghost small" onClick={() => change(undefined)}>
          {t("discardMine")}
        </Button>
      </div>
    </EditConflict>
  );

  const control = {
    class: (edit?.text ?? value) ? "inline-field" : "inline-field muted",
    "aria-label": label,
    "aria-invalid": status === "rejected" || edit?.isValid === false,
    value: edit?.text ?? value,
    disabled,
    onBlur: commit,
    onInput: (event: Event) => {
      const { value: text, validity } = event.currentTarget as HTMLInputElement;
      change({ text, seenValue: latest.edit?.seenValue ?? value, isValid: validity.valid });
      if (choices) void commit();
    },
    onKeyDown: (event: KeyboardEvent) => {
      if (event.key === "Enter" && type !== "lines") void commit();
      if (event.key !== "Escape") return;
      if (edit) event.preventDefault();
      change(undefined);
      (event.currentTarget as HTMLElement).blur();
    },
  };
  return { control, conflict };
}

export function InlineField(props: InlineFieldProps) {
  const { type = "text", choices, placeholder = "–", maxLength } = props;
  const { control, conflict } = useInlineControl(props);
  if (choices) return <select {...control}>{renderOptions(choices)}</select>;
  const text = { ...control, placeholder, maxLength, dir: "auto", autocomplete: "off" } as const;
  const max = type === "date" ? "9999-12-31" : undefined;
  // Preact's types want one input type at a time.
  return (
    <>
      {type === "lines" ? (
        <textarea {...text} />
      ) : (
        <input {...text} type={type as "text"} step="any" max={max} />
      )}
      {conflict}
    </>
  );
}
