// Chooses the role of a person.

import { type FieldProps, SegmentedField } from "../kit";
import { t } from "./texts";

/** The document leaves out the role of an agent. */
export type HigherRole = "supervisor" | "administrator";

export function RoleField(props: Omit<FieldProps<HigherRole>, "label">) {
  const options = [
    { value: "", label: t("role.agent") },
    { value: "supervisor", label: t("role.supervisor") },
    { value: "administrator", label: t("role.administrator") },
  ] as const;
  return <SegmentedField label={t("role")} help={t("roleHelp")} options={options} {...props} />;
}
