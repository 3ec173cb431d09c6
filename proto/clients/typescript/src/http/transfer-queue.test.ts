import { expect, test } from "vitest";
import { TransferQueue } from "./transfer-queue.js";

test("transfers take turns, also after failures", async () => {
  const queue = new TransferQueue(2);
  let running = 0;
  const runningAtStart: number[] = [];
  const failingTransfer = async () => {
    running += 1;
    runningAtStart.push(running);
    await new Promise((resolve) => setTimeout(resolve));
    running -= 1;
    throw new Error("failed");
  };
  await Promise.allSettled(Array.from({ length: 5 }, () => queue.runInTurn(failingTransfer)));
  expect(runningAtStart).toHaveLength(5);
  expect(Math.max(...runningAtStart)).toBe(2);
  expect(await queue.runInTurn(async () => "done")).toBe("done");
});
