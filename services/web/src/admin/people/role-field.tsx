// Chooses between agent and supervisor.

import { type FieldProps, SegmentedField } from "../kit";
import { t } from "./texts";

/** The document leaves out the role of an agent. */
export function RoleField(props: Omit<FieldProps<"supervisor">, "label">) {
  const options = [
    { value: "", label: t("role.agent") },
    { value: "supervisor", label: t("role.supervisor") },
  ] as const;
  return <SegmentedField label={t("role")} help={t("roleHelp")} options={options} {...props} />;
}
