// The parts from which the settings pages are made.

export {
  Badge,
  Button,
  Card,
  ConfirmDialog,
  Dialog,
  EmptyState,
  FieldRow,
  FormDialog,
  IconButton,
  LoadFailure,
  Page,
} from "../../kit";
export { CheckboxGroup, SegmentedField, SelectField, SwitchField } from "./choice-fields";
export { CopyField } from "./copy-field";
export { DurationField } from "./duration-field";
export { Field, type FieldProps, ProblemText } from "./field";
export { ListEditor, StringListField } from "./list-fields";
export { LocalizedTextField } from "./localized-text-field";
export { NameDialog } from "./name-dialog";
export { NumberField, TextField } from "./text-fields";
