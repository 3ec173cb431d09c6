// Starts the workspace: the form of a one-time link, the sign-in form, or the signed-in person's pages.

import "./kit/kit.css";
import { clearBrowserStorage } from "@frontdesk/client";
import { render } from "preact";
import { hasStoredKey } from "../ui/browser-storage";
import { hideInputMethodKeys } from "../ui/input-method";
import { ReloadBanner } from "./app/banners";
import { FEATURES } from "./app/features";
import { Shell } from "./app/shell";
import { installTooltips } from "./kit/floating";
import { PAGE_LANGUAGE } from "./language/page-language";
import { handleShortcut } from "./navigation/commands";
import { lazyComponent } from "./navigation/lazy";
import { handOverOauthAnswer } from "./navigation/oauth-window";
import { navigate } from "./navigation/router";
import { handOverSignInOutcome } from "./navigation/sign-in-window";
import { StaffSession } from "./store/session/staff-session";
import { StaffStore } from "./store/staff-store";

/** A link's token is in the address's fragment, which browsers send to no server. */
const LINK_PATTERN = /^#(link|setup|platform)=([\w+/=-]+)/;

const SignInForm = lazyComponent(() => import("./access/account/sign-in-form"));
const LINK_FORMS = {
  link: lazyComponent(() => import("./access/account/password-link-form")),
  platform: lazyComponent(() => import("./access/account/platform-link-form")),
  setup: lazyComponent(() => import("./settings/sites/start/setup-form")),
};

const container = document.getElementById("workspace") as HTMLElement;
const session = new StaffSession();
let store: StaffStore | undefined;

/** Each sign-in gets a new store and new components, so nothing of the last person stays. */
function showWorkspace(): void {
  render(null, container);
  store?.close();
  // Sign out deletes all unsent texts, and only this tab can reach its own.
  if (store && !session.isSignedIn && session.endReason !== "expired")
    clearBrowserStorage("frontdesk:workspace:", ["session"]);
  const isBackFromProvider = location.hash.startsWith("#sign-in=");
  store = session.isSignedIn && !isBackFromProvider ? new StaffStore(session, FEATURES) : undefined;
  session.subscribe(showWorkspace);
  document.title = "Frontdesk";
  if (store) render(<Shell store={store} />, container);
  else
    render(
      [<ReloadBanner />, <SignInForm session={session} onSignedIn={showWorkspace} />],
      container,
    );
}

function showLinkForm(kind: keyof typeof LINK_FORMS, token: string): void {
  const Form = LINK_FORMS[kind];
  const onDone = () => {
    navigate(kind === "setup" ? "#/settings/start" : "#/inbox/mine", { replace: true });
    showWorkspace();
  };
  render([<ReloadBanner />, <Form token={token} session={session} onDone={onDone} />], container);
}

handOverOauthAnswer();
document.documentElement.lang = PAGE_LANGUAGE;
hideInputMethodKeys(window);
// The inbox need not wait for this.
void import("./kit/long-input").then(({ keepLongInput }) => keepLongInput());
installTooltips();
addEventListener("keydown", handleShortcut);
// Unsent messages end with the tab, and so do the unsaved changes of an article.
addEventListener("beforeunload", (event) => {
  if (
    (store && hasStoredKey("sessionStorage", `frontdesk:workspace:article:${store.me.id}:`)) ||
    store?.chats.all.some(({ id }) =>
      store?.client.outbox.getConversationEntries(id).some(({ status }) => status !== "sent"),
    )
  )
    event.preventDefault();
});
// A link that is pasted into this tab changes only the fragment.
addEventListener("hashchange", () => LINK_PATTERN.test(location.hash) && location.reload());
const [, kind, token] = LINK_PATTERN.exec(location.hash) ?? [];
if (token) showLinkForm(kind as keyof typeof LINK_FORMS, token);
else if (!handOverSignInOutcome()) showWorkspace();
