// Saves a downloaded attachment or transcript as a file.

/** Saves the blob as a browser download. */
export function saveBlob(blob: Blob, name: string): void {
  const url = URL.createObjectURL(blob);
  const link = document.createElement("a");
  link.href = url;
  link.download = name;
  link.click();
  // After the download has started, the browser no longer needs the URL.
  setTimeout(() => URL.revokeObjectURL(url), 10_000);
}
