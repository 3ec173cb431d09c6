// Tests the value that binds an OAuth provider's answer to the tab that has asked for it.

import { expect, test } from "vitest";
import { createOauthState } from "./oauth-window";

test("the state of an OAuth sign-in has 128 random bits", () => {
  expect(createOauthState()).toMatch(/^frontdesk-oauth\.[0-9a-f]{32}$/);
  expect(createOauthState()).not.toBe(createOauthState());
});
