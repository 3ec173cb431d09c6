// The frame around every page: the rail, banners, offers and the toast. It stays while the pages
// change, and a page that fails does not take it along.

import "./shell.css";
import { CircleAlertIcon, LockIcon, SignpostIcon } from "lucide-preact";
import { useEffect, useErrorBoundary, useLayoutEffect, useRef } from "preact/hooks";
import { InboxCommands } from "../conversations/inbox/inbox-commands";
import { OfferCards } from "../conversations/offers/offer-cards";
import { Button, EmptyState } from "../kit";
import { lazyComponent } from "../navigation/lazy";
import { pageVersion } from "../navigation/page-version";
import { useRoute } from "../navigation/router";
import type { StaffStore } from "../store/staff-store";
import { StoreContext, useFrames, useStaffStore, useWorkspace } from "../store/use-workspace";
import { Banners } from "./banners";
import { FEATURES, InboxPage } from "./features";
import { Rail } from "./rail";
import { t } from "./texts";

const SignInAgainDialog = lazyComponent(() => import("../access/account/sign-in-again-dialog"));

export function Shell({ store }: { store: StaffStore }) {
  // An offer may ring on any page, and the server may have a new version by then.
  useEffect(() => void InboxPage.preload(), []);
  return (
    <StoreContext.Provider value={store}>
      <div class="workspace">
        <Rail />
        <InboxCommands />
        <div class="workspace-body">
          <Banners />
          <OfferCards />
          <CurrentPage />
        </div>
        <SignInAgain />
        <Toast />
      </div>
    </StoreContext.Provider>
  );
}

function CurrentPage() {
  const store = useStaffStore();
  const route = useRoute();
  const main = useRef<HTMLElement>(null);
  const [error, clearError] = useErrorBoundary((cause) => reportError(cause));
  useFrames(({ welcome }) => welcome && store.hasReconnected && pageVersion.compareWithServer());
  useLayoutEffect(() => void (error && clearError()), [route]);
  useLayoutEffect(() => {
    // Keyboards and screen readers continue in the new page.
    if (!main.current?.contains(document.activeElement)) main.current?.focus();
  }, [route.feature]);
  const feature = FEATURES.find(({ name }) => name === route.feature);
  let content = feature ? <feature.Page /> : <DeadEnd kind="unknown" />;
  if (feature?.needsSupervisor && !store.isSupervisor) content = <DeadEnd kind="forbidden" />;
  return (
    <main key={route.feature} ref={main} class="workspace-page" tabIndex={-1}>
      {error ? <DeadEnd kind="failed" /> : content}
    </main>
  );
}

const DEAD_END_ICONS = { unknown: SignpostIcon, forbidden: LockIcon, failed: CircleAlertIcon };

function DeadEnd({ kind }: { kind: keyof typeof DEAD_END_ICONS }) {
  const action = (
    <a class="secondary" href="#/">
      {t("toInbox")}
    </a>
  );
  return (
    <>
      <h1 class="visually-hidden">Frontdesk</h1>
      <EmptyState title={t(`deadEnd.${kind}`)} Icon={DEAD_END_ICONS[kind]} action={action} />
    </>
  );
}

function SignInAgain() {
  const store = useWorkspace();
  const demand = store.signInDemand;
  if (!demand) return null;
  return <SignInAgainDialog store={store} demand={demand} close={() => demand.finish(false)} />;
}

function Toast() {
  const store = useWorkspace();
  const { toast } = store;
  const element = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    // Only the browser's top layer lies above an open dialog.
    element.current?.togglePopover?.(false);
    element.current?.togglePopover?.(toast !== undefined);
  }, [toast]);
  const runAction = () => {
    store.showToast(undefined);
    toast?.action?.run();
  };
  return (
    <div
      ref={element}
      class="toast"
      popover="manual"
      role="status"
      data-shown={toast !== undefined}
    >
      {toast?.text}
      {toast?.action && (
        <Button class="link-button" onClick={runAction}>
          {toast.action.label}
        </Button>
      )}
    </div>
  );
}
