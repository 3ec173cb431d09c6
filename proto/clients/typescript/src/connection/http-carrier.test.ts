// Tests how the HTTP carrier replaces its stream.

import { afterEach, expect, it, vi } from "vitest";
import { openHttpCarrier } from "./http-carrier.js";

afterEach(() => vi.unstubAllGlobals());

it("keeps a stream open until the next one answers", async () => {
  const streams: { signal: AbortSignal; answer(): void }[] = [];
  vi.stubGlobal("fetch", async (_: string, request: { body: string; signal: AbortSignal }) => {
    if (request.body.includes("sending")) return new Response("{}\n");
    const body = new ReadableStream({
      start(controller) {
        const answer = () => controller.enqueue(new TextEncoder().encode("data: {}\n\n"));
        streams.push({ signal: request.signal, answer });
      },
    });
    return new Response(body);
  });
  let key = "first";
  const receiveBatch = vi.fn();
  const carrier = openHttpCarrier("http://chat.example", {
    listeningHello: () => '"listening"',
    sendingHello: () => '"sending"',
    listeningKey: () => key,
    pingIntervalMs: () => 25_000,
    receiveBatch,
    handleClose: vi.fn(),
  });
  streams[0]?.answer();
  await vi.waitFor(() => expect(receiveBatch).toHaveBeenCalled());

  key = "second";
  carrier.send([]);
  await vi.waitFor(() => expect(streams).toHaveLength(2));
  expect(streams[0]?.signal.aborted).toBe(false);

  streams[1]?.answer();
  await vi.waitFor(() => expect(streams[0]?.signal.aborted).toBe(true));
  carrier.close();
  expect(streams[1]?.signal.aborted).toBe(true);
});
