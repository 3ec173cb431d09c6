// Data that several tests send.

import { createHmac } from "node:crypto";

/** A PNG file of one orange pixel, in Base64. */
export const PIXEL = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAIAAACQd1PeAAAADElEQVR4nGP4v5QBAARLAaU/Dnq2AAAAAElFTkSuQmCC";
export const PICTURE = Buffer.from(PIXEL, "base64");
/** A GIF file of 9,000 × 9,000 pixels. */
export const HUGE_PICTURE = Buffer.from("R0lGODlhKCMoI4AAAAAAAP///yH5BAEAAAAALAAAAAABAAEAAAIBRAA7", "base64");

/** A customer's identity, as a shop signs it. */
export function signJwt(secret, claims, validSeconds = 600) {
  const exp = Math.floor(Date.now() / 1000) + validSeconds;
  const content = [{ alg: "HS256", typ: "JWT" }, { ...claims, exp }]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  return `${content}.${createHmac("sha256", secret).update(content).digest("base64url")}`;
}
