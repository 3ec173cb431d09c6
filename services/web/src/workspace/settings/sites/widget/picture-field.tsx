// Uploads a picture and puts its id into the draft.

import { useRef, useState } from "preact/hooks";
import { shrinkPicture } from "../../../../ui/files/shrink-picture";
import { describeFailure } from "../../../problems/problem-texts";
import type { FieldProps } from "../../kit";
import { Button, FieldGroup, RemoveItemButton } from "../../kit";
import { useSettings } from "../../settings-store";
import { t } from "./texts";

interface PictureFieldProps extends FieldProps<string> {
  /** In pixels. A larger picture is scaled down. */
  longestSide: number;
}

export function PictureField(props: PictureFieldProps) {
  const { label, value: imageId, onChange, longestSide } = props;
  const settings = useSettings();
  const input = useRef<HTMLInputElement>(null);
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const upload = async (file: File) => {
    setBusy(true);
    try {
      const content = await shrinkPicture(file, longestSide);
      setProblem(content ? undefined : t("noPicture"));
      if (content) onChange((await settings.staff.call("UploadImage", { content })).imageId);
      return content !== undefined;
    } catch (error) {
      setProblem(describeFailure(error));
      // The person has gone to another page meanwhile.
      if (!input.current) settings.staff.showToast(`${label}: ${describeFailure(error)}`);
      return false;
    } finally {
      setBusy(false);
    }
  };
  return (
    <FieldGroup {...props} problem={problem}>
      <div class="picture-input">
        <span class="picture-thumbnail">
          {imageId && (
            <img src={`${settings.staff.session.baseUrl}/v1/images/${imageId}`} alt={label} />
          )}
        </span>
        <Button onClick={() => input.current?.click()}>
          {isBusy && <span class="spinner" />}
          {imageId ? t("replacePicture") : t("choosePicture")}
        </Button>
        {imageId && <RemoveItemButton name={label} remove={() => onChange(undefined)} />}
        <input
          ref={input}
          type="file"
          accept="image/*"
          hidden
          onChange={({ currentTarget }) => {
            const [file] = currentTarget.files ?? [];
            if (file) void settings.outsideInput.trackUpload(upload(file));
            currentTarget.value = "";
          }}
        />
      </div>
    </FieldGroup>
  );
}
