// The dialogs are in the kit.

export { Dialog, FormDialog } from "./kit";
