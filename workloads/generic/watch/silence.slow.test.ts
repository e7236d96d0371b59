/** The workload on a store in memory whose watches fall silent, lag, end, or deliver only the latest value. */
import { describe, expect, it } from "vitest";
import { simulatedBackend } from "../../../cluster/simulator/backend.ts";
import { MILLISECOND, type NodeRuntime, SECOND } from "../../../core/runtime/runtime.ts";
import { wait } from "../../../core/runtime/wait.ts";
import type { ClientContext } from "../../../core/system.ts";
import { projectOf } from "../../../src/project/config.ts";
import { runInMemory } from "../../../src/run/stored-run.ts";
import type { WatchClient } from "../../clients.ts";

async function play(habit: string, settings: object = {}, confirms = true) {
  const log: { key: string; value: number; time: number }[] = [];
  const starts = new Map<string, number>();
  const client = ({ node, runtime }: ClientContext): WatchClient => {
    const now = () => runtime.clock.monotonic();
    return {
      async write(key, value) {
        if (habit.includes("late writes") && value % 10 === 0) {
          runtime.timer(900 * MILLISECOND, () => log.push({ key, value, time: now() }));
          throw new Error("connection reset");
        }
        log.push({ key, value, time: now() });
        await wait(runtime, (habit === "has slow writes" ? 700 : 1) * MILLISECOND);
      },
      async *watch(key, { confirm, signal }) {
        const [opened, life] = [now(), starts.get(node)];
        const own = () => log.filter((entry) => entry.key === key);
        if (habit === "begins after 8 s") await wait(runtime, 8 * SECOND);
        let [next, sent] = [own().length, 0];
        if (confirms) confirm();
        const isSilent = () =>
          ({
            "dies after 2 s": now() - opened > 2 * SECOND,
            "dies after 15 events": sent >= 15,
            "gets nothing if it is new": opened > 3 * SECOND,
            "gets nothing of one key": key === "k1",
            "gets nothing on one node": node === "n2",
            "dies with its node": starts.get(node) !== life,
          })[habit];
        for (; !signal.aborted; await wait(runtime, 200 * MILLISECOND)) {
          if (habit === "ends with an error" && now() - opened > 2 * SECOND) throw new Error("go away");
          const all = own().filter(({ time }) => habit !== "lags by 8 s" || now() - time > 8 * SECOND);
          if (habit.includes("holds the last write back")) all.pop();
          if (habit.includes("skips")) next = Math.max(0, all.length - 1);
          if (habit.includes("goes back") && sent % 5 === 4) next = Math.max(0, next - 3);
          for (const { value } of all.slice(next, habit.includes("skips") ? next + 1 : undefined)) {
            if (isSilent()) break;
            yield value;
            next++;
            sent++;
          }
        }
      },
    };
  };
  const system = {
    name: "watched",
    node: ({ node }: NodeRuntime) => void starts.set(node, (starts.get(node) ?? 0) + 1),
    async ready() {},
    clients: { watch: client },
  };
  const project = { ...projectOf({}, "test"), systems: [system], backends: [simulatedBackend] };
  const plan = {
    system: "watched",
    workload: "watch",
    nodes: 3,
    concurrency: 3,
    duration: 5,
    rate: 20,
    seed: 1,
  };
  const { result, history } = await runInMemory({ ...plan, faults: [], ...settings }, project);
  const names = result.verdicts.flatMap((verdict) => verdict.anomalies.map(({ name }) => name));
  return {
    ...result,
    history,
    found: result.validity === "invalid" ? [...new Set(names)].join() : result.validity,
  };
}

describe.each([true, false])("with a confirmation: %s", (confirms) => {
  it.each([
    ["dies after 2 s", "stalled watch"],
    ["dies after 15 events", "stalled watch"],
    ["gets nothing if it is new", "stalled watch"],
    ["gets nothing of one key", "stalled watch"],
    ["gets nothing on one node", "stalled watch"],
    ["holds the last write back", "stalled watch"],
    ["lags by 8 s", "valid"],
    ["begins after 8 s", "valid"],
    ["ends with an error", "valid"],
  ])("a watch that %s: %s", async (habit, found) => {
    const result = await play(habit, {}, confirms);
    expect(result.found, result.summary).toBe(found);
  });
});

it("slow writes do not make the end of a run longer than the bound of liveness", async () => {
  const { found, history } = await play("has slow writes");
  expect(found).toBe("valid");
  expect(history.end).toBeLessThan(60 * SECOND);
});

it("settleMs limits the silence", async () => {
  expect((await play("lags by 8 s", { workloadOptions: { settleMs: 2_000 } })).found).toBe("stalled watch");
});

it.each([
  ["skips values", "valid"],
  ["skips values, with late writes", "valid"],
  ["skips values, and goes back", "event out of order"],
  ["skips values, and holds the last write back", "stalled watch"],
])("with delivery=latest, a watch that %s: %s", async (habit, found) => {
  const result = await play(habit, { workloadOptions: { delivery: "latest" } }, false);
  expect(result.found, result.summary).toBe(found);
});

it("a watch that skips values loses events unless the store has declared that", async () => {
  expect((await play("skips values")).found).toContain("missed event");
});

it("a crash excuses the watches of its node, which are counted, but not those that are opened later", async () => {
  const faults = { faults: ["kill"], faultInterval: 1 };
  const { found, verdicts } = await play("dies with its node", faults);
  expect(found).toBe("valid");
  const [excused] = verdicts.find(({ checker }) => checker === "watch")?.excused ?? [];
  expect(excused?.causes["a fault may have broken their connection"]).toBeGreaterThan(0);
  expect((await play("gets nothing if it is new", faults)).found).toBe("stalled watch,no recovery");
});
