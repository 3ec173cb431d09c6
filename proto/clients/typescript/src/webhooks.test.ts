import { expect, it, vi } from "vitest";
import { verifyWebhook } from "./webhooks.js";

// The example of the Standard Webhooks specification.
const SECRET = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
const BODY = '{"test": 2432232314}';
const SENT_AT = 1_614_265_330;
const HEADERS = {
  "webhook-id": "msg_p5jXN8AQM9LWM0D4loKWxJek",
  "webhook-timestamp": String(SENT_AT),
  "webhook-signature": "v1,%% v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=",
};

it("accepts a signed request only while it is fresh and unchanged", async () => {
  vi.setSystemTime((SENT_AT + 300) * 1000);
  for (const headers of [HEADERS, new Headers(HEADERS)])
    expect(await verifyWebhook(SECRET, headers, BODY)).toEqual({ test: 2432232314 });
  expect(await verifyWebhook(SECRET, HEADERS, "{}")).toBeUndefined();
  expect(await verifyWebhook(SECRET, {}, BODY)).toBeUndefined();
  vi.setSystemTime((SENT_AT + 301) * 1000);
  expect(await verifyWebhook(SECRET, HEADERS, BODY)).toBeUndefined();
});

it("rejects a secret that is missing", async () => {
  await expect(verifyWebhook("", HEADERS, BODY)).rejects.toThrow("whsec_");
});
