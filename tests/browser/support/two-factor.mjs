// A person's authenticator app.

import { createHmac } from "node:crypto";
import { expectGoodPage } from "./browser.mjs";
import { click } from "./user-actions.mjs";

/** RFC 6238, independently of the server's library. */
export function computeCode(secret, at = Date.now()) {
  const bits = [...secret].reduce((sum, c) => sum * 32n + BigInt("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".indexOf(c)), 0n);
  const toBytes = (number, length) => Buffer.from(number.toString(16).padStart(2 * length, "0"), "hex");
  const step = toBytes(Math.floor(at / 30_000), 8);
  const hash = createHmac("sha1", toBytes(bits, 20)).update(step).digest();
  return String((hash.readUInt32BE(hash[19] & 15) & 0x7fffffff) % 1e6).padStart(6, "0");
}

export async function enter(user, label, text) {
  await user.page.getByLabel(label).fill(text);
  await user.page.keyboard.press("Enter");
}

/** Returns the recovery codes. A test turns `checksCodes` off if another one checks the same screen. */
export async function setUpApp(user, name, { checksCodes = true } = {}) {
  const secret = await user.page.locator(".two-factor-setup code").innerText();
  await expectGoodPage(user, `factor-${name}`);
  await enter(user, "Verification code", computeCode(secret));
  const codes = await user.page.locator(".recovery-codes pre").innerText();
  if (checksCodes) await expectGoodPage(user, `factor-${name}-codes`);
  await click(user, "I have saved them");
  return codes.split("\n");
}
