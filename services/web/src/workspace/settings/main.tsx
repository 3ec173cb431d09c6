// The settings pages, on which an administrator sets up the site.

import "../../ui/base.css";
import "../theme.css";
import "../dialogs.css";
import "./shell.css";
import "./kit/layout.css";
import "./kit/fields.css";
import "./document/document.css";
import { renderStaffPage } from "../staff-page";
import { AdminShell } from "./admin-shell";
import { AdminStore } from "./admin-store";
import { t } from "./texts";

void renderStaffPage("admin", {
  purpose: t("signInPurpose"),
  createStore: (session, onSignedOut) => new AdminStore(session, onSignedOut),
  loadSetupForm: async () => (await import("./start/setup-form")).SetupForm,
  View: AdminShell,
});
