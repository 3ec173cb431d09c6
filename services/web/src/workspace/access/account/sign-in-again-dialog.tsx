// Asks for the password, 2FA or SSO when the server wants a recent sign-in. The store then repeats
// the call that has waited, so the person loses nothing that they have typed.

import { HttpError, type Token } from "@frontdesk/client/staff";
import { useEffect, useRef, useState } from "preact/hooks";
import { Button, Dialog, FormDialog } from "../../kit";
import { signInInWindow } from "../../navigation/sign-in-window";
import { readTokenClaims } from "../../store/session/token-claims";
import type { SignInDemand, StaffStore } from "../../store/staff-store";
import { accountErrorText } from "./account-calls";
import { CurrentPasswordField, FormProblem } from "./account-fields";
import {
  fetchProviderToken,
  fetchSignInMethods,
  providerSignInUrl,
  type SignInMethods,
  signInOutcomeText,
} from "./provider-sign-in";
import { t } from "./texts";
import { RecoveryCodes, useSubmissionWithCode } from "./two-factor";

interface SignInAgainProps {
  store: StaffStore;
  demand: SignInDemand;
  close(): void;
}

export default function SignInAgainDialog(props: SignInAgainProps) {
  const [methods, setMethods] = useState<SignInMethods>();
  useEffect(() => void fetchSignInMethods().then(setMethods), []);
  if (props.store.session.claims.basis?.platform_sign_in)
    return (
      <Dialog title={t("signInAgain")} close={props.close}>
        <p>{t("signInAgainOnPlatform")}</p>
      </Dialog>
    );
  return methods ? <SignInAgainForm {...props} methods={methods} /> : null;
}

function SignInAgainForm(props: SignInAgainProps & { methods: SignInMethods }) {
  const { store, demand, close, methods } = props;
  const [password, setPassword] = useState("");
  const { problem, setProblem, runWithCode, codeStep, recoveryCodes } =
    useSubmissionWithCode(describeError);
  const finish = () => demand.finish(true);
  const signInWithPassword = async (code: string) => {
    const token = await store.session.requestToken(store.site, demand.email, password, code);
    await continueWith(store, token);
    return token;
  };
  if (recoveryCodes)
    return (
      <Dialog title={t("twoFactor")} close={finish}>
        <RecoveryCodes codes={recoveryCodes} onDone={finish} />
      </Dialog>
    );

  const beginning = (
    <>
      <p class="muted">{t("signInAgainHelp")}</p>
      <FormProblem text={problem} />
      {methods.oidc && (
        <ProviderButton {...methods.oidc} store={store} onDone={finish} onProblem={setProblem} />
      )}
    </>
  );
  if (!methods.password)
    return (
      <Dialog title={t("signInAgain")} close={close}>
        <form>{beginning}</form>
      </Dialog>
    );
  return (
    <FormDialog
      title={t("signInAgain")}
      submitLabel={t("continue")}
      close={close}
      submit={async () => {
        if (await runWithCode(signInWithPassword)) finish();
        return false;
      }}
    >
      {beginning}
      {codeStep ?? <CurrentPasswordField value={password} onChange={setPassword} />}
    </FormDialog>
  );
}

interface ProviderButtonProps {
  store: StaffStore;
  label: string;
  start: string;
  onDone(): void;
  onProblem(text: string): void;
}

function ProviderButton({ store, label, start, onDone, onProblem }: ProviderButtonProps) {
  const attempt = useRef<AbortController>(null);
  useEffect(() => () => attempt.current?.abort(), []);
  const signIn = async () => {
    attempt.current?.abort();
    attempt.current = new AbortController();
    const url = `${providerSignInUrl(start, store.site)}&again=true`;
    const outcome = await signInInWindow(url, attempt.current.signal);
    if (outcome === undefined) return;
    if (outcome !== "ok") return onProblem(signInOutcomeText(outcome));

    const token = await fetchProviderToken();
    if (readTokenClaims(token.token).sub !== store.me.id) return onProblem(t("otherAccount"));
    await continueWith(store, token);
    onDone();
  };
  return (
    <Button onClick={() => signIn().catch(() => onProblem(t("signInFailed")))}>
      {t("signInWith", { provider: label })}
    </Button>
  );
}

function continueWith(store: StaffStore, token: Token): Promise<void> {
  return store.changeOwnAccount(() => store.session.replaceSignIn(token));
}

function describeError(error: unknown): string {
  const isWrong = error instanceof HttpError && error.status === 401;
  return isWrong ? t("wrongOldPassword") : accountErrorText(error);
}
