// Creates random ids. `crypto.randomUUID` works only on secure origins, but shops are often
// developed on plain HTTP. Therefore these functions use `getRandomValues`.

function bytesToHex(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** 128 random bits in hexadecimal, for `client_msg_id`. */
export function createRandomId(): string {
  return bytesToHex(crypto.getRandomValues(new Uint8Array(16)));
}

/** A UUIDv7: sortable by time, otherwise random. */
export function createUuidV7(nowMs: number = Date.now()): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  let remainingTime = nowMs;
  for (let index = 5; index >= 0; index -= 1) {
    bytes[index] = remainingTime % 256;
    remainingTime = Math.floor(remainingTime / 256);
  }
  bytes[6] = 0x70 | ((bytes[6] ?? 0) & 0x0f);
  bytes[8] = 0x80 | ((bytes[8] ?? 0) & 0x3f);
  return bytesToHex(bytes).replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

/** The creation time of a UUIDv7, in milliseconds since 1970. */
export function uuidV7TimeMs(id: string): number {
  return Number.parseInt(id.replaceAll("-", "").slice(0, 12), 16);
}
