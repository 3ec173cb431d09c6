// The steps that two-factor authentication adds to a form: the QR code, the code, and the recovery codes.

import { HttpError } from "@frontdesk/client/staff";
import { useEffect, useRef, useState } from "preact/hooks";
import { renderSVG } from "uqr";
import { saveBlob } from "../../../ui/files/save-blob";
import { Button, bindText } from "../../kit";
import { useSubmission } from "./account-calls";
import { FieldWithHelp } from "./account-fields";
import { t } from "./texts";

/** Like `useSubmission`. The form shows `codeStep`, and in the end `recoveryCodes` if it gets any. */
export function useSubmissionWithCode(
  describeError: (error: unknown) => string | undefined,
  initialProblem?: string,
) {
  /** Set once the server has asked for a code. It has `secret` and `uri` for the setup of 2FA. */
  const [challenge, setChallenge] = useState<Record<string, string>>();
  const [code, setCode] = useState("");
  const [recoveryCodes, setRecoveryCodes] = useState<string[]>();
  const submission = useSubmission((error) => {
    if (!(error instanceof HttpError && error.reason?.startsWith("two_factor_")))
      return describeError(error);
    setCode("");
    if (error.reason === "two_factor_wrong") return t("wrongCode");
    if (error.reason === "two_factor_unreadable") return t("factorUnreadable");
    setChallenge(error.details);
    return undefined;
  }, initialProblem);
  /** Returns whether the form has nothing more to show. */
  const runWithCode = async (action: (code: string) => Promise<{ recoveryCodes?: string[] }>) => {
    let isFinished = false;
    await submission.run(async () => {
      const answer = await action(code);
      if (answer.recoveryCodes?.length) setRecoveryCodes(answer.recoveryCodes);
      else isFinished = true;
    });
    return isFinished;
  };
  const codeStep = challenge && <CodeStep {...challenge} code={code} onChange={setCode} />;
  return { ...submission, runWithCode, codeStep, recoveryCodes };
}

function CodeStep(props: {
  secret?: string;
  uri?: string;
  code: string;
  onChange(code: string): void;
}) {
  const { secret, uri, code, onChange } = props;
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => input.current?.focus(), []);
  return (
    <>
      {uri && (
        <div class="two-factor-setup">
          <p>{t("scanCode")}</p>
          <img
            alt={t("qrCode")}
            src={`data:image/svg+xml,${encodeURIComponent(renderSVG(uri, { border: 4 }))}`}
          />
          <code>{secret}</code>
        </div>
      )}
      <FieldWithHelp label={t("code")} help={uri ? t("firstCodeHelp") : t("codeHelp")}>
        {(control) => (
          <input
            {...control}
            ref={input}
            required
            maxLength={40}
            autocomplete="one-time-code"
            {...bindText(code, onChange)}
          />
        )}
      </FieldWithHelp>
    </>
  );
}

export function RecoveryCodes({ codes, onDone }: { codes: string[]; onDone(): void }) {
  const text = codes.join("\n");
  return (
    <div class="recovery-codes">
      <p role="alert">{t("keepRecoveryCodes")}</p>
      <pre>{text}</pre>
      <Button onClick={() => saveBlob(new Blob([text]), "frontdesk-recovery-codes.txt")}>
        {t("download")}
      </Button>
      <Button class="primary" onClick={onDone}>
        {t("codesSaved")}
      </Button>
    </div>
  );
}
