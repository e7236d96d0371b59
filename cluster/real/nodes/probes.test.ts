import { expect, it } from "vitest";
import { RealRuntime } from "../runtime.ts";
import { Probes } from "./probes.ts";

/** Starts a probe that hangs until `fail` is called. A later probe has the outcome of `later`. */
function hanging(later: () => Promise<void>) {
  const first = Promise.withResolvers<void>();
  const outcomes = [() => first.promise, later];
  const listeners = new Set<() => void>();
  const probes = new Probes({
    plan: { timeout: 5 },
    runtime: new RealRuntime(0),
    now: () => 0,
    launch: () => ({}),
    get: () => ({ member: { state: "running" }, service: { definition: { ready() {} } } }),
    events: {
      subscribe(_: readonly string[], listener: () => void) {
        listeners.add(listener);
        return () => listeners.delete(listener);
      },
    },
  });
  probes.sendWithin = () => outcomes.shift()();
  const serving = probes.serves("n1");
  for (const elect of listeners) elect();
  return { serving, listeners, fail: first.reject };
}

it("probes again after an election, without waiting for the probe that hangs", async () => {
  const { serving, listeners } = hanging(async () => {});
  await serving;
  expect(listeners.size).toBe(0);
});

it("gives the first probe's error if the later probe fails too", async () => {
  const { serving, fail } = hanging(async () => {
    setImmediate(fail, new Error("first"));
    throw new Error("later");
  });
  await expect(serving).rejects.toThrow("first");
});
