import { expect, it, vi } from "vitest";
import { type ApiRequest, callApi, type MethodName } from "./api.js";

const access = { baseUrl: "https://chat.example/desk/", token: "secret" };

/** Returns the verb, the address below the base, and the body. */
async function describeCall<Name extends MethodName>(name: Name, request: ApiRequest<Name>) {
  const fetch = vi.fn(async (_: string, __: RequestInit) => Response.json({}));
  vi.stubGlobal("fetch", fetch);
  await callApi(access, name, request);
  const [url, init] = fetch.mock.calls[0] ?? [];
  expect(init?.headers).toMatchObject({ Authorization: "Bearer secret" });
  return [init?.method, url?.replace(access.baseUrl, ""), init?.body];
}

it("puts each field into the path or the body, and never into both", async () => {
  expect(await describeCall("SkipWebhook", { name: "a/b:c", allEvents: true })).toEqual([
    "POST",
    "v1/webhooks/a%2Fb%3Ac:skip",
    '{"allEvents":true}',
  ]);
});

it("puts the fields of a method without a body into the query", async () => {
  const request = { groupBy: ["day", "a&b"], timeZone: undefined };
  expect(await describeCall("GetStatistics", request)).toEqual([
    "GET",
    "v1/statistics?groupBy=day&groupBy=a%26b",
    undefined,
  ]);
});

it.each([
  [403, Response.json({ code: "ERROR_CODE_PERMISSION_DENIED" }, { status: 403 })],
  [0, new Response("<html>Sign in to this network</html>")],
  [0, Response.json(null)],
])("rejects with status %i when the answer is no response message", async (status, response) => {
  vi.stubGlobal("fetch", async () => response);
  await expect(callApi(access, "ListQueues", {})).rejects.toMatchObject({ status });
});

it("returns all lines of a stream, or rejects with its last line's error", async () => {
  let lines = '{"result":{"customer":{"name":"Ada"}}}\n{"result":{}}\n';
  vi.stubGlobal("fetch", async () => new Response(lines));
  const exportAda = () => callApi(access, "ExportCustomer", { customerId: "ada" });
  expect(await exportAda()).toEqual([{ customer: { name: "Ada" } }, {}]);
  lines += '{"error":{"message":"stopping"}}\n';
  await expect(exportAda()).rejects.toThrow("stopping");
});
