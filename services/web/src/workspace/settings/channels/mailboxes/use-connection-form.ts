// The state of a mailbox's connection form: its values, the attempt to connect, and its problem.

import { HttpError, type Mailbox } from "@frontdesk/client/api";
import { useEffect, useRef, useState } from "preact/hooks";
import { describeFailure, translateCause } from "../../../problems/problem-texts";
import { useStaffStore } from "../../../store/use-workspace";
import { focusField } from "../../kit/page";
import { useOwnForm } from "../../kit/use-outside-input";
import {
  type ConnectionDraft,
  type ConnectionKind,
  type ConnectionTexts,
  createConnectionDraft,
  findOauthProvider,
  kindOfMailbox,
  toConnectRequest,
  toStartOfDay,
} from "./connection-draft";
import { OauthSignInError, signInToMailbox } from "./oauth-sign-in";
import { t } from "./texts";

export interface ConnectionProps {
  kind: ConnectionKind;
  saved?: Mailbox;
  onConnected(address: string): Promise<void>;
}

export type ConnectionFormState = ReturnType<typeof useConnectionForm>;

interface ConnectionProblem {
  /** Absent if no field of the form is to blame. */
  field?: string;
  text: string;
}

export function useConnectionForm({ kind, saved, onConnected }: ConnectionProps) {
  const store = useStaffStore();
  const [connected, setConnected] = useState(() => createConnectionDraft(kind, saved));
  const name = `mailbox/${kind}/${saved?.address ?? ""}`;
  const [draft, change] = useOwnForm(name, t("connection"), connected);
  const [step, setStep] = useState<"signingIn" | "connecting">();
  const [problem, setProblem] = useState<ConnectionProblem>();
  const signIn = useMailboxSignIn(kind, draft);
  useEffect(() => {
    if (problem?.field) focusField();
  }, [problem]);

  const usesOauth = findOauthProvider(kind) !== undefined;
  const hasSecret = !!(saved?.imap ?? saved?.smtp) && kindOfMailbox(saved ?? {}) === kind;
  const needsSignIn = usesOauth && (!hasSecret || !!draft.clientSecret);
  const problemAt = (field: string) => (problem?.field === field ? problem.text : undefined);
  const bind = (key: keyof ConnectionTexts) => ({
    label: t(`field.${key}`),
    help: t.optional(`help.${key}`),
    value: draft[key],
    problem: problemAt(key),
    onChange: (value?: string) => change({ [key]: value }),
  });

  const submit = async () => {
    // A closed sign-in window tells nobody, so another click starts the sign-in again.
    if (step === "connecting") return;
    setProblem(undefined);
    try {
      if (needsSignIn) setStep("signingIn");
      const oauth = needsSignIn ? await signIn() : undefined;
      if (needsSignIn && !oauth) return;

      setStep("connecting");
      const mailbox = await store.call("ConnectMailbox", { ...toConnectRequest(draft), oauth });
      setConnected({
        ...draft,
        password: undefined,
        clientSecret: undefined,
        readSince: undefined,
      });
      change(undefined);
      await onConnected(mailbox.address ?? "");
    } catch (error) {
      setProblem(toConnectionProblem(error, usesOauth, !saved));
    }
    setStep(undefined);
  };
  return { kind, draft, step, problem, hasSecret, needsSignIn, change, problemAt, bind, submit };
}

/** A sign-in ends with the form, or with the next sign-in. */
function useMailboxSignIn(kind: ConnectionKind, draft: ConnectionDraft) {
  const running = useRef(new AbortController());
  useEffect(() => () => running.current.abort(), []);
  return () => {
    running.current.abort();
    running.current = new AbortController();

    const provider = findOauthProvider(kind);
    const { address = "", tokenUrl = provider?.tokenUrl(address) } = draft;
    const client = {
      tokenUrl,
      clientId: draft.clientId?.trim(),
      clientSecret: draft.clientSecret?.trim(),
      clientSecretExpiresAt: toStartOfDay(draft.secretExpiresOn),
    };
    const parameters = { ...provider?.parameters, login_hint: draft.user ?? address };
    return signInToMailbox(client, parameters, running.current.signal);
  };
}

/** A mail server's words stay as they are, in every language. */
function toConnectionProblem(
  error: unknown,
  usesOauth: boolean,
  isNew: boolean,
): ConnectionProblem {
  if (error instanceof OauthSignInError) return { text: error.message };
  const rejected = error instanceof HttpError ? error.problems[0] : undefined;
  if (!rejected) return { text: describeFailure(error) };

  const blamed = rejected.field?.split(".")[0];
  // A changed server needs the secret again, which for OAuth means a new sign-in.
  if (usesOauth && blamed === "password") return { field: "clientSecret", text: t("isSignedIn") };
  const words = translateCause(rejected.cause) ?? rejected.reason ?? "";
  const shownFields = ["user", "password", "folder", "imap", "smtp", ...(isNew ? ["address"] : [])];
  return {
    field: shownFields.find((field) => field === blamed),
    text: rejected.field?.endsWith(".host") ? t("checkServer", { words }) : words,
  };
}
