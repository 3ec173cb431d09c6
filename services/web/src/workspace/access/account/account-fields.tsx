// The parts that the forms about accounts share.

import "./account.css";
import { EyeIcon } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { useId, useState } from "preact/hooks";
import { bindText, Notice } from "../../kit";
import { t } from "./texts";

interface AccountFieldProps {
  value: string;
  onChange(value: string): void;
}

/** A form with a QR code may be higher than the window. */
const scrollIntoView = (element: Element | null) =>
  void element?.scrollIntoView({ block: "nearest" });

export function FormProblem({ text }: { text: string | undefined }) {
  if (!text) return null;
  return (
    <div ref={scrollIntoView}>
      <Notice tone="bad">{text}</Notice>
    </div>
  );
}

interface FieldWithHelpProps {
  label: string;
  help: string;
  children(control: { id: string; "aria-describedby": string }): ComponentChildren;
}

export function FieldWithHelp({ label, help, children }: FieldWithHelpProps) {
  const id = useId();
  return (
    <div class="account-field">
      <label for={id}>{label}</label>
      {children({ id, "aria-describedby": `${id}-help` })}
      <small class="muted" id={`${id}-help`}>
        {help}
      </small>
    </div>
  );
}

export function NameField({ value, onChange }: AccountFieldProps) {
  return (
    <FieldWithHelp label={t("yourName")} help={t("nameHelp")}>
      {(control) => (
        <input
          {...control}
          required
          maxLength={80}
          autocomplete="name"
          {...bindText(value, onChange)}
        />
      )}
    </FieldWithHelp>
  );
}

/** People can show the password, so they need not type it twice. */
export function NewPasswordField({ value, onChange }: AccountFieldProps) {
  const [isShown, setShown] = useState(false);
  return (
    <FieldWithHelp label={t("newPassword")} help={t("passwordHelp")}>
      {(control) => (
        <div class="password-input">
          <input
            {...control}
            // Preact's types want one input type at a time.
            type={(isShown ? "text" : "password") as "text"}
            required
            minLength={10}
            maxLength={200}
            autocomplete="new-password"
            autocapitalize="none"
            spellcheck={false}
            {...bindText(value, onChange)}
          />
          <button
            type="button"
            class="icon-button"
            aria-label={t("showPassword")}
            aria-pressed={isShown}
            onClick={() => setShown(!isShown)}
          >
            <EyeIcon />
          </button>
        </div>
      )}
    </FieldWithHelp>
  );
}

export function CurrentPasswordField({ value, onChange }: AccountFieldProps) {
  return (
    <label>
      {t("currentPassword")}
      <input
        type="password"
        required
        maxLength={200}
        autocomplete="current-password"
        {...bindText(value, onChange)}
      />
    </label>
  );
}
