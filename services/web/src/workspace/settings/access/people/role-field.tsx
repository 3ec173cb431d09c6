// Chooses the role of a person.

import { type FieldProps, SelectField } from "../../kit";
import { t } from "./texts";

const ROLES = ["collaborator", "restricted_agent", "agent", "supervisor", "administrator"] as const;

/** The document leaves out the role of an agent. */
export type NamedRole = Exclude<(typeof ROLES)[number], "agent">;

export function RoleField(props: Omit<FieldProps<NamedRole>, "label">) {
  const options = ROLES.map((role) => ({
    value: role === "agent" ? ("" as const) : role,
    label: t(`role.${role}`),
  }));
  const help = t(`roleHelp.${props.value ?? "agent"}`);
  return <SelectField label={t("role")} help={help} options={options} {...props} />;
}
