import { expect, it, vi } from "vitest";
import { Worker } from "./worker.ts";

it("an operation that times out may have taken effect, and its late reply is dropped", async () => {
  const [timer, close, done, answer] = [vi.fn(() => ({ cancel() {} })), vi.fn(), vi.fn(), vi.fn()];
  const reply = new Promise(answer);
  const client = { invoke: { write: () => reply }, close };
  const worker = new Worker({ runtime: { timer }, open: () => ({ client, node: "n1" }), timeout: () => 5 });
  worker.prepare(0);
  worker.invoke({ f: "write", value: 1 }, done, done);
  const [[, expire], [resolve]] = [timer.mock.lastCall, answer.mock.lastCall];
  expire();
  resolve({ type: "ok", value: 1 });
  await reply;
  expect(done.mock.calls).toMatchObject([[{ type: "info" }]]);
  expect(close).toHaveBeenCalledOnce();
});
