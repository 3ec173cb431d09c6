// The parts from which the settings pages are made.

export { Button, IconButton } from "../../../ui/buttons";
export { Dialog, FormDialog } from "../../dialog";
export { CheckboxGroup, SegmentedField, SelectField, SwitchField } from "./choice-fields";
export { ConfirmDialog } from "./confirm-dialog";
export { CopyField } from "./copy-field";
export { DurationField } from "./duration-field";
export { Field, type FieldProps, ProblemText } from "./field";
export { Badge, Card, EmptyState, FieldRow, LoadFailure, Page } from "./layout";
export { ListEditor, StringListField } from "./list-fields";
export { LocalizedTextField } from "./localized-text-field";
export { NameDialog } from "./name-dialog";
export { NumberField, TextField } from "./text-fields";
