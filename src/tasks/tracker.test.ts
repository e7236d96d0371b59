import { afterEach, beforeEach, expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { NEMESIS } from "../../core/history/op.ts";
import { asTask, RunTasks } from "../../core/runner/tasks.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { TaskTracker } from "./tracker.ts";

let tracker: TaskTracker;
let finished: unknown[];
beforeEach(() => {
  finished = [];
  tracker = new TaskTracker(
    (each) => each && finished.push([each.task.title, each.hasParts, each.hasFailed]),
  );
});
afterEach(() => tracker.close());

it("shows the innermost task, until its work has ended in any way", async () => {
  const failing = asTask("outer", async () => {
    expect(asTask("inner", () => tracker.line())).toBe("inner");
    await null;
    expect(tracker.line()).toBe("outer");
    throw new Error("failed");
  });
  await expect(failing).rejects.toThrow("failed");
  expect(tracker.line()).toBeUndefined();
  expect(finished).toEqual([
    ["inner", false, false],
    ["outer", true, true],
  ]);
});

it("hears nothing of a simulated run", () => {
  new RunTasks({ duration: 20 }, "simulated").begin("running the workload");
  expect(tracker.line()).toBeUndefined();
});

it("follows the leader, the faults and the rate of a run in real time", async () => {
  const events = [];
  let [now, leader] = [0, undefined];
  const nemesis = (type, f, value = null) => events.push({ process: NEMESIS, type, f, value, time: now });
  const lineAfter = async (seconds, type) => {
    for (let i = 0; i < 10 * seconds; i++) {
      now += SECOND / 10;
      events.push({ process: 0, type, f: "read", time: now - 1 });
    }
    tracker.line();
    await new Promise(setImmediate);
    return tracker.line();
  };
  const live = { phase: "load", since: 0, nodes: ["n1", "n2", "n3"], events };
  new RunTasks({ duration: 8 }, "docker").begin("running", {
    ...live,
    now: () => now,
    leader: async () => leader,
  });

  expect(await lineAfter(2, "ok")).toBe("load, 2 s of 8 s: no fault, 10 operations/s");
  leader = "n2";
  nemesis("invoke", "start-kill");
  expect(await lineAfter(2, "ok")).toBe("load, 4 s of 8 s: n2 leads, no fault, 10 operations/s");
  nemesis("ok", "start-kill", { nodes: ["n2"] });
  leader = undefined;
  expect(await lineAfter(3, "info")).toBe("load, 7 s of 8 s: no known leader, n2 is killed, 0 operations/s");
  nemesis("invoke", "heal-kill");
  nemesis("ok", "heal-kill");
  leader = "n1";
  expect(await lineAfter(2, "ok")).toBe("load, 9 s: n1 leads, no fault, 10 operations/s");
  nemesis("invoke", "start-partition");
  nemesis("ok", "start-partition", { cut: ["n1>n3"] });
  expect(await lineAfter(1, "ok")).toContain("partition ({n1} cannot send to {n3})");
  nemesis("invoke", "heal-core");
  expect(await lineAfter(2, "info")).toContain("n1 leads, waiting for a quorum to serve, 0 operations/s");
});

it("says how much of its budget a long search has used", () => {
  const budget = new Budget(1_000_000);
  const lines = asTask("checking", () => [1, 399_999].map((steps) => budget.spend(steps) && tracker.line()));
  expect(lines).toEqual(["checking", "checking: a search has used 40% of its 1,000,000 steps"]);
});
