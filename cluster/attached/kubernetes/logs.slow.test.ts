import { setTimeout as sleep } from "node:timers/promises";
import { expect, it, onTestFinished, vi } from "vitest";
import { PodLogs } from "./logs.ts";

it("the end of a run waits for the status of a pod whose log has ended", async () => {
  // Without kubectl, each log ends at once, as that of a container which has exited.
  vi.stubEnv("PATH", import.meta.dirname);
  const pod = { name: "a", running: "first" };
  const pods = { get: () => pod, subscribe() {} };
  const nothing = () => undefined;
  const logs = new PodLogs({ pods: ["a"] }, pods, nothing, nothing, nothing);
  onTestFinished(() => logs.close());
  const current = logs.untilCurrent();
  expect(await Promise.race([current, sleep(2_500, "waiting")])).toBe("waiting");
  pod.running = undefined;
  expect(await current).toEqual([]);
});
