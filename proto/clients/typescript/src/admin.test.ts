import { afterEach, expect, it, vi } from "vitest";
import { callAdmin } from "./admin.js";

const access = { baseUrl: "https://chat.example/desk/", token: "secret" };

afterEach(() => vi.unstubAllGlobals());

it("posts the request with the token to the method's address", async () => {
  const fetch = vi.fn(async () => Response.json({ id: "k1" }));
  vi.stubGlobal("fetch", fetch);
  expect(await callAdmin(access, "RevokeApiKey", { keyId: "k1" })).toEqual({ id: "k1" });
  expect(fetch).toHaveBeenCalledWith(
    "https://chat.example/desk/v1/admin/RevokeApiKey",
    expect.objectContaining({
      body: '{"keyId":"k1"}',
      headers: expect.objectContaining({ Authorization: "Bearer secret" }),
    }),
  );
});

it.each([
  [403, Response.json({ code: "ERROR_CODE_PERMISSION_DENIED" }, { status: 403 })],
  [0, new Response("<html>Sign in to this network</html>")],
  [0, Response.json(null)],
])("rejects with status %i when the answer is no response message", async (status, response) => {
  vi.stubGlobal("fetch", async () => response);
  await expect(callAdmin(access, "ListQueues", {})).rejects.toMatchObject({ status });
});
