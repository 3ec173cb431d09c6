// A page for the staff: the sign-in form, then the content for the signed-in person.

import { HttpError } from "@frontdesk/client/staff";
import { type ComponentType, render } from "preact";
import { useState } from "preact/hooks";
import { PasswordLinkForm } from "./account/password-link-form";
import { consumeSignInOutcome, signInOutcomeText } from "./account/provider-sign-in";
import { SignInForm, type StaffPageName } from "./account/sign-in-form";
import { PAGE_LANGUAGE } from "./page-language";
import { StaffSession } from "./store/staff-session";

/** A link's token is in the address's fragment, which browsers send to no server. */
const LINK_PATTERN = /^#(link|setup)=([\w+/=-]+)/;

export interface LinkFormProps {
  token: string;
  session: StaffSession;
  /** The person is signed in, or has given the link up. */
  onDone(): void;
}

export interface StaffPageOptions<S> {
  /** Shown on the sign-in form: what the person signs in for. */
  purpose: string;
  createStore(session: StaffSession, onSignedOut: (reason: string | undefined) => void): S;
  View: ComponentType<{ store: S }>;
  loadSetupForm?(): Promise<ComponentType<LinkFormProps>>;
}

/** Renders the page into the element with this id. */
export async function renderStaffPage<S>(
  id: StaffPageName,
  pageOptions: StaffPageOptions<S>,
): Promise<void> {
  document.documentElement.lang = PAGE_LANGUAGE;
  const session = new StaffSession();
  const container = document.getElementById(id);
  const reason = await completeProviderSignIn(session);
  if (!container) return;
  // A link that is pasted into this tab changes only the fragment.
  addEventListener("hashchange", () => LINK_PATTERN.test(location.hash) && location.reload());
  const showPage = () =>
    render(
      <StaffPage id={id} pageOptions={pageOptions} session={session} reason={reason} />,
      container,
    );
  const [, kind, token] = LINK_PATTERN.exec(location.hash) ?? [];
  const LinkForm = kind === "setup" ? await pageOptions.loadSetupForm?.() : PasswordLinkForm;
  if (token && LinkForm)
    render(<LinkForm token={token} session={session} onDone={showPage} />, container);
  else showPage();
}

/** Completes a sign-in through the provider. Returns the reason when it failed. */
async function completeProviderSignIn(session: StaffSession): Promise<string | undefined> {
  const outcome = consumeSignInOutcome();
  if (outcome === undefined) return undefined;
  if (outcome !== "ok") return signInOutcomeText(outcome);
  try {
    await session.signInWithProvider();
    return undefined;
  } catch (error) {
    const isTemporary = error instanceof HttpError && error.retryable;
    return signInOutcomeText(isTemporary ? "unavailable" : "expired");
  }
}

interface StaffPageProps<S> {
  id: StaffPageName;
  reason: string | undefined;
  pageOptions: StaffPageOptions<S>;
  session: StaffSession;
}

function StaffPage<S>({ id, pageOptions, session, reason: initialReason }: StaffPageProps<S>) {
  const { View } = pageOptions;
  const [reason, setReason] = useState(initialReason);
  const createStore = () =>
    pageOptions.createStore(session, (endReason) => {
      setReason(endReason);
      setStore(undefined);
    });
  const [store, setStore] = useState<S | undefined>(() =>
    session.isSignedIn ? createStore() : undefined,
  );
  if (store) return <View store={store} />;
  return (
    <SignInForm
      page={id}
      purpose={pageOptions.purpose}
      session={session}
      reason={reason}
      onSignedIn={() => setStore(createStore())}
    />
  );
}
