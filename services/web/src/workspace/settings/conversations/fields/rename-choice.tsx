// Gives a choice of a field a new name, which its conversations get when the settings are saved.

import { useState } from "preact/hooks";
import { Button, FormDialog, SelectField, TextField } from "../../kit";
import { t } from "./texts";

interface RenameChoiceProps {
  choices: readonly string[];
  rename(old: string, name: string): void;
}

export function RenameChoiceButton(props: RenameChoiceProps) {
  const [isAsking, setAsking] = useState(false);
  return (
    <div>
      <Button class="secondary small" onClick={() => setAsking(true)}>
        {t("renameChoice")}
      </Button>
      {isAsking && <RenameChoiceDialog {...props} close={() => setAsking(false)} />}
    </div>
  );
}

function RenameChoiceDialog({ choices, rename, close }: RenameChoiceProps & { close(): void }) {
  const [old = "", setOld] = useState(choices[0]);
  const [typed, setTyped] = useState<string>();
  const name = typed?.trim() ?? "";
  return (
    <FormDialog
      title={t("renameChoice")}
      submitLabel={t("rename")}
      canSubmit={name !== "" && name !== old}
      submit={() => rename(old, name)}
      close={close}
    >
      <SelectField
        label={t("oldChoice")}
        options={choices.map((value) => ({ value, label: value }))}
        value={old}
        onChange={setOld}
      />
      <TextField
        label={t("newChoice")}
        help={t("renameChoiceHelp")}
        value={typed}
        onChange={setTyped}
      />
    </FormDialog>
  );
}
