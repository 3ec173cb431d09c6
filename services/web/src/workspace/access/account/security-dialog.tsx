// The dialogs in which people manage two-factor authentication and end their sign-ins.

import type { OpenSignIn, TwoFactor } from "@frontdesk/client/api";
import { useEffect, useState } from "preact/hooks";
import { Button, Dialog, FormDialog } from "../../kit";
import { describeTime } from "../../language/dates";
import type { StaffStore } from "../../store/staff-store";
import { accountErrorText, useSubmission } from "./account-calls";
import { CurrentPasswordField, FormProblem } from "./account-fields";
import { t } from "./texts";
import { RecoveryCodes, useSubmissionWithCode } from "./two-factor";

/** A User-Agent also names the products that it imitates, so the first match counts. */
const BROWSERS = ["Firefox", "Edge", "Chrome", "Safari"];
const SYSTEMS = ["Android", "iPhone", "iPad", "Windows", "Mac", "Linux"];

interface SecurityDialogProps {
  store: StaffStore;
  close(): void;
}

export function SecurityDialog({ store, close }: SecurityDialogProps) {
  const { session } = store;
  const [factor, setFactor] = useState<TwoFactor>();
  const [signIns, setSignIns] = useState<OpenSignIn[]>();
  const [isChanging, setChanging] = useState(false);
  const { problem, run } = useSubmission();
  const load = async () => {
    setFactor(await session.call("GetOwnTwoFactor", {}));
    setSignIns((await session.call("ListOwnSignIns", {})).signIns);
  };
  useEffect(() => {
    if (!isChanging) void run(load);
  }, [isChanging]);
  const end = (signInId = "") => run(() => session.call("EndOwnSignIn", { signInId }).then(load));
  if (isChanging)
    return (
      <TwoFactorDialog store={store} removes={factor?.enabled} close={() => setChanging(false)} />
    );
  return (
    <Dialog title={t("security")} close={close}>
      <div class="security">
        <FormProblem text={problem} />
        <h3>{t("twoFactor")}</h3>
        {factor && (
          <div class="security-row">
            <p>
              {factor.enabled
                ? t("factorOn", { number: factor.unusedRecoveryCodes ?? 0 })
                : t("factorOff")}
            </p>
            <Button onClick={() => setChanging(true)}>
              {factor.enabled ? t("turnOff") : t("setUp")}
            </Button>
          </div>
        )}
        <h3>{t("signIns")}</h3>
        {signIns?.map(({ id, current, userAgent, networkAddress, startedAt }) => (
          <div key={id} class="security-row">
            <p id={`sign-in-${id}`}>
              {describeDevice(userAgent)}
              <small class="muted">
                {describeTime(startedAt)} · {networkAddress}
              </small>
            </p>
            {current ? (
              <span class="muted">{t("thisSignIn")}</span>
            ) : (
              <Button aria-describedby={`sign-in-${id}`} onClick={() => end(id)}>
                {t("endSignIn")}
              </Button>
            )}
          </div>
        ))}
      </div>
    </Dialog>
  );
}

function describeDevice(userAgent = ""): string {
  const isNamed = (name: string) => userAgent.replace("Edg/", "Edge/").includes(name);
  const names = [BROWSERS.find(isNamed), SYSTEMS.find(isNamed)].filter(Boolean);
  return names.join(", ") || userAgent || t("unknownDevice");
}

function TwoFactorDialog({ store, removes, close }: SecurityDialogProps & { removes?: boolean }) {
  const [password, setPassword] = useState("");
  const { problem, runWithCode, codeStep, recoveryCodes } = useSubmissionWithCode(accountErrorText);
  const change = async (code: string) => {
    if (!removes) return store.changeOwnAccount(() => store.session.setUpTwoFactor(password, code));
    await store.session.call("RemoveOwnTwoFactor", { password, code });
    return {};
  };
  if (recoveryCodes)
    return (
      <Dialog title={t("twoFactor")} close={close}>
        <RecoveryCodes codes={recoveryCodes} onDone={close} />
      </Dialog>
    );
  return (
    <FormDialog
      title={t("twoFactor")}
      submitLabel={removes ? t("turnOff") : t("setUp")}
      close={close}
      submit={() => runWithCode(change)}
    >
      {!removes && <p class="muted">{t("signsOutDevices")}</p>}
      <FormProblem text={problem} />
      {codeStep ?? <CurrentPasswordField value={password} onChange={setPassword} />}
    </FormDialog>
  );
}
