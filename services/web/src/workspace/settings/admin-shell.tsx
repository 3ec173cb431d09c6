// The frame around the settings pages: the navigation, the current page and the save bar.

import { useEffect, useRef, useState } from "preact/hooks";
import { Avatar } from "../../ui/avatar";
import { BoardIcon, ChatIcon, CloseIcon, LeaveIcon } from "../../ui/icons";
import { FrontdeskLogo } from "../frontdesk-logo";
import { LanguageChooser } from "../language-chooser";
import { Toast } from "../toast";
import { MenuIcon } from "./admin-icons";
import { AdminContext, type AdminStore, describeFailure, useAdmin } from "./admin-store";
import { focusFirstProblem, SaveBar } from "./document/save-bar";
import { Button, ConfirmDialog, IconButton } from "./kit";
import { ADMIN_PAGES, type AdminPage, SUPERVISOR_PAGES } from "./page-list";
import { pageHref, useRoute } from "./routing";
import { t } from "./texts";

export function AdminShell({ store }: { store: AdminStore }) {
  return (
    <AdminContext.Provider value={store}>
      {store.isSupervisor ? <SupervisorShell /> : <SupervisorsOnlyNotice />}
    </AdminContext.Provider>
  );
}

function usePages() {
  return useAdmin().isAdministrator ? ADMIN_PAGES : SUPERVISOR_PAGES;
}

function SupervisorShell() {
  const admin = useAdmin();
  const route = useRoute();
  const pages = usePages();
  const isReady = admin.document.isLoaded || !admin.isAdministrator;
  const page = pages.find(({ path }) => path === route.page) ?? pages[0];
  const main = useRef<HTMLElement>(null);
  const drawer = useRef<HTMLDialogElement>(null);
  const closeDrawer = () => drawer.current?.close();
  useEffect(() => {
    closeDrawer();
    // Keyboards and screen readers continue in the new page.
    if (!main.current?.contains(document.activeElement))
      main.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
    focusFirstProblem();
  }, [route.page, route.rest]);
  return (
    <div class="admin-shell">
      <header class="admin-top-bar">
        <IconButton Icon={MenuIcon} label={t("menu")} onClick={() => drawer.current?.showModal()} />
        <SiteName />
      </header>
      <div class="admin-sidebar">
        <Navigation current={page} />
      </div>
      {/* biome-ignore lint/a11y/useKeyWithClickEvents: Esc closes a dialog by itself */}
      <dialog
        ref={drawer}
        class="admin-drawer"
        aria-label={t("menu")}
        onClick={({ target }) => {
          if (target === drawer.current || (target as Element).closest("a")) closeDrawer();
        }}
      >
        <Navigation current={page} close={closeDrawer} />
      </dialog>
      <main ref={main} tabIndex={-1}>
        {admin.refreshError !== undefined && (
          <p class="admin-warning" role="status">
            <span class="spinner" /> {describeFailure(admin.refreshError)}
          </p>
        )}
        {isReady && page && <page.View key={page.path} rest={route.rest} />}
        {admin.document.isLoaded && <SaveBar pages={ADMIN_PAGES} />}
        <Toast store={admin} />
      </main>
    </div>
  );
}

function SiteName() {
  const admin = useAdmin();
  return (
    <div class="admin-site-name">
      <FrontdeskLogo />
      <strong class="truncated">{admin.document.saved.title || admin.site}</strong>
    </div>
  );
}

function Navigation({ current, close }: { current: AdminPage | undefined; close?(): void }) {
  const pages = usePages();
  return (
    <nav class="admin-navigation" aria-label={t("settings")}>
      <div class="admin-navigation-head">
        <SiteName />
        {close && <IconButton Icon={CloseIcon} label={t("closeMenu")} onClick={close} />}
      </div>
      <ul class="admin-page-links">
        {pages.map((page) => (
          <li key={page.path}>
            <a href={pageHref(page.path)} aria-current={page === current ? "page" : undefined}>
              <page.Icon /> {page.title()}
            </a>
          </li>
        ))}
      </ul>
      <ul>
        <li>
          <a href="../console/">
            <ChatIcon /> {t("console")}
          </a>
        </li>
        <li>
          <a href="../supervisor/">
            <BoardIcon /> {t("board")}
          </a>
        </li>
      </ul>
      <LanguageChooser />
      <Account />
    </nav>
  );
}

function Account() {
  const admin = useAdmin();
  const [isAsking, setAsking] = useState(false);
  const signOut = () => admin.signOut();
  return (
    <div class="admin-account">
      <Avatar name={admin.me.name} />
      <span class="admin-account-name truncated">{admin.me.name}</span>
      <IconButton
        Icon={LeaveIcon}
        label={t("signOut")}
        onClick={() => (admin.document.isDirty ? setAsking(true) : signOut())}
      />
      {isAsking && (
        <ConfirmDialog
          title={t("unsavedChanges")}
          confirmLabel={t("signOut")}
          danger
          confirm={signOut}
          close={() => setAsking(false)}
        >
          <p>{t("signOutLosesChanges")}</p>
        </ConfirmDialog>
      )}
    </div>
  );
}

function SupervisorsOnlyNotice() {
  const admin = useAdmin();
  return (
    <main class="supervisors-only">
      <h1>{t("supervisorsOnly")}</h1>
      <p class="muted">{t("supervisorsOnlyText")}</p>
      <div class="actions">
        <a class="primary" href="../console/">
          {t("toConsole")}
        </a>
        <Button onClick={() => admin.signOut()}>{t("signOut")}</Button>
      </div>
    </main>
  );
}
