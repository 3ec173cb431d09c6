// Uploads a picture and puts its id into the draft.

import { Trash2Icon } from "lucide-preact";
import { useRef, useState } from "preact/hooks";
import { describeFailure } from "../document/problem-texts";
import type { FieldProps } from "../kit";
import { Button, IconButton } from "../kit";
import { FieldGroup } from "../kit/field";
import { useSettings } from "../settings-store";
import { t as common } from "../texts";
import { t } from "./texts";

const MAX_IMAGE_BYTES = 256 * 1024;

interface PictureFieldProps extends FieldProps<string> {
  /** In pixels. A larger picture is scaled down. */
  longestSide: number;
}

/** The picture in base64, small enough for the server; `undefined` if the file is no picture. */
async function shrinkPicture(file: File, longestSide: number): Promise<string | undefined> {
  const image = new Image();
  image.src = URL.createObjectURL(file);
  try {
    await image.decode();
    for (
      let scale = Math.min(1, longestSide / Math.max(image.width, image.height));
      ;
      scale *= 0.7
    ) {
      const canvas = document.createElement("canvas");
      canvas.width = Math.ceil(image.width * scale);
      canvas.height = Math.ceil(image.height * scale);
      const context = canvas.getContext("2d");
      if (!context) return undefined;
      context.imageSmoothingQuality = "high";
      context.drawImage(image, 0, 0, canvas.width, canvas.height);
      // A browser that cannot write WebP writes PNG.
      const content = canvas.toDataURL("image/webp", 0.92).split(",")[1] ?? "";
      if (content.length * 0.75 <= MAX_IMAGE_BYTES) return content || undefined;
    }
  } catch {
    return undefined;
  } finally {
    URL.revokeObjectURL(image.src);
  }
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
    } catch (error) {
      setProblem(describeFailure(error));
    }
    setBusy(false);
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
        {imageId && (
          <IconButton
            Icon={Trash2Icon}
            label={common("removeItem", { name: label })}
            onClick={() => onChange(undefined)}
          />
        )}
        <input
          ref={input}
          type="file"
          accept="image/*"
          hidden
          onChange={({ currentTarget }) => {
            const [file] = currentTarget.files ?? [];
            if (file) void upload(file);
            currentTarget.value = "";
          }}
        />
      </div>
    </FieldGroup>
  );
}
