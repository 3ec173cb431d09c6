// Scales a picture down for UploadImage.

const MAX_IMAGE_BYTES = 256 * 1024;

/** The picture in base64, small enough for the server; `undefined` if the file is no picture. */
export async function shrinkPicture(file: File, longestSide: number): Promise<string | undefined> {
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
