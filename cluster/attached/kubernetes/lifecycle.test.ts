import { expect, it, vi } from "vitest";
import { NotInjectedError } from "../../../core/fault.ts";
import { faultSpans } from "../../../core/history/fault-spans.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
import { PodLifecycle } from "./lifecycle.ts";

vi.mock("./kubectl.ts");

it("ends a stop without the agent when the replacement serves, and not at the heal", async () => {
  const [old, next] = ["1", "2"].map((uid) => ({ name: "a", uid, running: uid }));
  const traced: string[] = [];
  const lifecycle = new PodLifecycle({
    pods: { get: () => old, until: async () => next },
    runtime: { traceAt: (_: string, kind: string) => traced.push(kind) },
    nameOf: () => "a",
    ready: async () => {},
    obstacle: () => undefined,
    beforeDeletion: async () => {},
    admit: (_: unknown, release: () => Promise<void>) => release(),
  } as never);
  const now = vi.spyOn(performance, "now").mockReturnValue(3_000);
  await lifecycle.stop("n1");
  await expect.poll(() => traced).toEqual(["stop", "start"]);
  await new Promise(setImmediate);
  now.mockReturnValue(12_000);
  const back = { n1: await lifecycle.start("n1") };
  now.mockRestore();
  await new Promise(setImmediate);
  expect([traced, [...lifecycle.starting]]).toEqual([["stop", "start"], []]);

  const nemesis = [
    { type: "invoke", f: "start-stop", time: 0, value: null },
    { type: "ok", f: "start-stop", time: SECOND, value: { nodes: ["n1"] } },
    { type: "invoke", f: "heal-stop", time: 12 * SECOND, value: null },
    { type: "ok", f: "heal-stop", time: 12 * SECOND, value: { back } },
  ];
  expect(faultSpans({ nemesis, end: 20 * SECOND } as never)[0].until).toBe(3_000 * MILLISECOND);
});

it("counts a replacement as running before it serves, but not the pod that it replaces", async () => {
  const [old, next] = ["1", "2"].map((uid) => ({ name: "a", uid, running: uid }));
  let pod = old;
  const lifecycle = new PodLifecycle({
    pods: { get: () => pod, until: async () => next },
    runtime: { traceAt: () => {} },
    nameOf: () => "a",
    ready: () => new Promise(() => {}),
    obstacle: () => undefined,
    beforeDeletion: async () => {},
    admit: (_: unknown, release: () => Promise<void>) => release(),
  } as never);
  await lifecycle.stop("n1");
  await lifecycle.start("n1");
  expect(lifecycle.state("n1")).toBe("dead");
  pod = next;
  expect([lifecycle.state("n1"), [...lifecycle.starting]]).toEqual(["running", ["n1"]]);
});

it("does not count a stop after which the pod is not being deleted", async () => {
  const pod = { name: "a", uid: "1", running: "1", isBusy: true, isDeleted: false };
  const traceAt = vi.fn();
  const lifecycle = new PodLifecycle({
    pods: { get: () => pod, until: async (_, test) => (test(pod) ? pod : undefined) },
    runtime: { traceAt },
    nameOf: () => "a",
    obstacle: () => undefined,
    beforeDeletion: async () => {},
  } as never);
  await expect(lifecycle.stop("n1")).rejects.toThrow(NotInjectedError);
  expect([lifecycle.state("n1"), traceAt.mock.calls]).toEqual(["running", []]);
  pod.isDeleted = true;
  expect(await lifecycle.stop("n1")).toMatchObject({ pod: "a", isStillRunning: true });
});
