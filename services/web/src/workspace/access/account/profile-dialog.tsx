// The dialogs in which people change their own name, picture and password.

import type { ApiRequest } from "@frontdesk/client/api";
import { LockIcon, ShieldCheckIcon } from "lucide-preact";
import { useRef, useState } from "preact/hooks";
import {
  Avatar,
  Button,
  bindText,
  FormDialog,
  Labeled,
  LoadFailure,
  useSeenVersion,
} from "../../kit";
import type { StaffStore } from "../../store/staff-store";
import { useQuery } from "../../store/use-workspace";
import { getPictureUrl } from "../../team/agents/agent-avatar";
import { useSubmission } from "./account-calls";
import { CurrentPasswordField, FormProblem, NameField, NewPasswordField } from "./account-fields";
import { NotificationSwitches, useNotificationChoices } from "./notification-switches";
import { SecurityDialog } from "./security-dialog";
import { t } from "./texts";

/** Enough for the largest avatar on a dense screen. */
const PICTURE_PIXELS = 192;

interface ProfileDialogProps {
  store: StaffStore;
  close(): void;
}

export default function ProfileDialog({ store, close }: ProfileDialogProps) {
  const { session, me } = store;
  const pictureUrl = getPictureUrl(store, me.id ?? "");
  const [name, setName] = useState(me.name ?? "");
  /** A `data:` URL after a choice, and empty without a picture. */
  const [picture, setPicture] = useState(pictureUrl);
  const [hasNewPicture, setHasNewPicture] = useState(false);
  const [isChangingPassword, setChangingPassword] = useState(false);
  const [showsSecurity, setShowsSecurity] = useState(false);
  const savedSignature = useQuery(
    "GetOwnEmailSignature",
    store.welcome?.sendsEmail ? {} : undefined,
  );
  const [signature, setSignature] = useState<string>();
  const readSignature = async () => {
    const { version, text = "" } = await store.call("GetOwnEmailSignature", {});
    return { version, text };
  };
  const signatureEdit = useSeenVersion(
    savedSignature.data?.version,
    readSignature,
    signature !== undefined,
  );
  const nameEdit = useSeenVersion(me.name, () => readNameAfterReconnect(store));
  const notifications = useNotificationChoices(store);
  const fileInput = useRef<HTMLInputElement>(null);
  const { problem, setProblem, run } = useSubmission();
  const changePicture = (next: string) => {
    setPicture(next);
    setHasNewPicture(true);
    setProblem(undefined);
  };
  const save = async () => {
    const request: ApiRequest<"ChangeOwnProfile"> = {
      name,
      picture: hasNewPicture ? (picture.split(",")[1] ?? "") : undefined,
    };
    await notifications.save();
    if (signature !== undefined)
      await signatureEdit.save((expectedVersion) =>
        store.call("SetOwnEmailSignature", { text: signature, expectedVersion }),
      );
    await nameEdit.save((expectedName) =>
      store.changeOwnAccount(() => session.call("ChangeOwnProfile", { ...request, expectedName })),
    );
    if (hasNewPicture) {
      store.ownPictureChangedAt = Date.now();
      // Replaces the browser's cached copy, which the page would show after a reload.
      void fetch(pictureUrl.replace(/\?.*/, ""), { cache: "reload" }).catch(() => undefined);
    }
    store.showToast(t("profileSaved"));
  };
  return (
    <>
      <FormDialog
        title={t("yourProfile")}
        submitLabel={t("save")}
        close={close}
        submit={() => run(save)}
      >
        <FormProblem text={problem} />
        <div class="profile-picture cluster">
          {picture ? (
            <img src={picture} alt="" onError={() => setPicture("")} />
          ) : (
            <Avatar name={name} />
          )}
          <Button onClick={() => fileInput.current?.click()}>{t("choosePicture")}</Button>
          {picture && <Button onClick={() => changePicture("")}>{t("removePicture")}</Button>}
          <input
            ref={fileInput}
            type="file"
            accept="image/*"
            hidden
            onChange={({ currentTarget: input }) => {
              const file = input.files?.[0];
              input.value = "";
              if (file)
                cropToSquare(file).then(changePicture, () => setProblem(t("pictureUnreadable")));
            }}
          />
        </div>
        <NameField value={name} onChange={setName} />
        {nameEdit.conflict}
        <LoadFailure {...savedSignature} />
        {store.welcome?.sendsEmail && (
          <Labeled label={t("signature")} help={t("signatureHelp")}>
            <textarea
              rows={3}
              maxLength={4_000}
              disabled={!savedSignature.data}
              {...bindText(signature ?? savedSignature.data?.text, setSignature)}
            />
          </Labeled>
        )}
        {signatureEdit.conflict}
        {store.welcome?.sendsEmail && <NotificationSwitches {...notifications} />}
        <div class="account-links">
          <Button class="menu-item" onClick={() => setChangingPassword(true)}>
            <LockIcon /> {t("changePassword")}
          </Button>
          <Button class="menu-item" onClick={() => setShowsSecurity(true)}>
            <ShieldCheckIcon /> {t("security")}
          </Button>
        </div>
      </FormDialog>
      {showsSecurity && <SecurityDialog store={store} close={() => setShowsSecurity(false)} />}
      {isChangingPassword && (
        <PasswordDialog store={store} close={() => setChangingPassword(false)} />
      )}
    </>
  );
}

/** Each change of the account ends with a new connection, whose Welcome has the stored name. */
function readNameAfterReconnect(store: StaffStore) {
  return new Promise<{ version: string; text: string }>((resolve) => {
    const stop = store.onFrame(({ welcome }) => {
      if (!welcome) return;
      stop();
      const { name = "" } = store.me;
      resolve({ version: name, text: name });
    });
  });
}

function PasswordDialog({ store, close }: ProfileDialogProps) {
  const [oldPassword, setOldPassword] = useState("");
  const [newPassword, setNewPassword] = useState("");
  const { problem, run } = useSubmission();
  const save = async () => {
    await store.changeOwnAccount(() => store.session.changePassword(oldPassword, newPassword));
    store.showToast(t("passwordChanged"));
  };
  return (
    <FormDialog
      title={t("changePassword")}
      submitLabel={t("savePassword")}
      close={close}
      submit={() => run(save)}
    >
      <p class="muted">{t("signsOutDevices")}</p>
      <FormProblem text={problem} />
      <CurrentPasswordField value={oldPassword} onChange={setOldPassword} />
      <NewPasswordField value={newPassword} onChange={setNewPassword} />
    </FormDialog>
  );
}

/** Returns a small JPEG as a `data:` URL. It lacks the original's metadata, such as the place. */
async function cropToSquare(file: File): Promise<string> {
  const image = await createImageBitmap(file);
  const canvas = document.createElement("canvas");
  canvas.width = canvas.height = PICTURE_PIXELS;
  const context = canvas.getContext("2d");
  if (!context) throw new Error("the browser cannot draw");
  const side = Math.min(image.width, image.height);
  const [left, top] = [(image.width - side) / 2, (image.height - side) / 2];
  context.fillStyle = "#ffffff";
  context.fillRect(0, 0, PICTURE_PIXELS, PICTURE_PIXELS);
  context.imageSmoothingQuality = "high";
  context.drawImage(image, left, top, side, side, 0, 0, PICTURE_PIXELS, PICTURE_PIXELS);
  return canvas.toDataURL("image/jpeg", 0.88);
}
