/** The workload on a store in memory, whose three nodes each deliver its log with a lag. */
import { describe, expect, it } from "vitest";
import { simulatedBackend } from "../../../cluster/simulator/backend.ts";
import { DefiniteError } from "../../../core/client.ts";
import type { Run } from "../../../core/runner/run.ts";
import { MILLISECOND, type NodeRuntime } from "../../../core/runtime/runtime.ts";
import { wait } from "../../../core/runtime/wait.ts";
import type { ClientContext } from "../../../core/system.ts";
import { projectOf } from "../../../src/project/config.ts";
import { runInMemory } from "../../../src/run/stored-run.ts";
import type { WatchClient } from "../../clients.ts";

interface Store {
  readonly mistake?: string;
  readonly resumes?: boolean;
  readonly confirms?: boolean;
  readonly hasRevisions?: boolean;
  /** Only n2 serves. */
  readonly hasLeader?: boolean;
  readonly change?: Partial<WatchClient>;
}

function play(
  { mistake, resumes, confirms, hasRevisions = false, hasLeader, change }: Store,
  seed = 1,
): Promise<Run> {
  const log: { key: string; value: number }[] = [];
  const starts = new Map<string, number>();
  let chances = 0;
  const makes = (name: string): boolean => mistake === name && ++chances % 7 === 0;
  const client = ({ node, runtime }: ClientContext): WatchClient => {
    const lag = () => wait(runtime, (1 + (++delays % 5)) * MILLISECOND);
    const requireLeader = (): void => {
      if (hasLeader && node !== "n2") throw new DefiniteError("not the leader");
    };
    return {
      hasRevisions,
      async write(key, value) {
        requireLeader();
        await lag();
        if (makes("applies a refused write")) {
          log.push({ key, value });
          throw new DefiniteError("refused");
        }
        // Its outcome is unknown, and it takes effect after later writes.
        if (value % 17 === 0 && value < 100) {
          runtime.timer(300 * MILLISECOND, () => log.push({ key, value }));
          throw new Error("connection reset");
        }
        const revision = log.push({ key, value });
        await lag();
        return revision;
      },
      async *watch(key, { after, confirm, signal }) {
        requireLeader();
        if (after !== undefined && mistake === "refuses to resume") throw new DefiniteError("compacted");
        const life = starts.get(node);
        const isBroken = mistake === "fails" || (mistake === "fails on followers" && node !== "n1");
        if (Number(life) > 1 && isBroken) throw new Error("GET /k: 500");
        if (Number(life) > 1 && mistake === "ends") return;
        if (Number(life) > 1 && mistake === "hangs") await new Promise(() => {});
        await lag();
        // A node that lags begins with older events.
        let next = after === undefined ? Math.max(0, log.length - (node === "n3" ? 3 : 0)) : Number(after);
        if (after !== undefined && mistake === "resumes now") next = log.length;
        if (after !== undefined && mistake === "resumes early") next--;
        if (confirms) confirm();
        if (after === undefined && mistake === "registers late") {
          await wait(runtime, 200 * MILLISECOND);
          next = log.length;
        }
        while (!signal.aborted && !(mistake === "falls silent" && node === "n3" && next > 20)) {
          if (starts.get(node) !== life) throw new Error("connection reset");
          const batch = log.map((entry, i) => ({ ...entry, cursor: i + 1 })).slice(next);
          next += batch.length;
          const own = batch.filter((entry) => entry.key === key || makes("mixes keys"));
          if (mistake === "reorders") own.reverse();
          for (const { value, cursor } of own) {
            const event = resumes ? { value, cursor } : value;
            if (!makes("loses")) yield event;
            if (makes("repeats")) yield event;
          }
          await wait(runtime, 40 * MILLISECOND);
        }
        await new Promise(() => {});
      },
      ...change,
    };
  };
  let delays = 0;
  const system = {
    name: "watched",
    node: ({ node }: NodeRuntime) => void starts.set(node, (starts.get(node) ?? 0) + 1),
    async ready() {},
    clients: { watch: client },
  };
  const project = { ...projectOf({}, "test"), systems: [system], backends: [simulatedBackend] };
  const plan = { system: "watched", nodes: 3, concurrency: 3, duration: 4, rate: 40, seed };
  return runInMemory({ ...plan, workload: "watch", faults: ["kill"], faultInterval: 1 }, project);
}

const anomalies = ({ result }: Run) =>
  result.verdicts.flatMap((verdict) => verdict.anomalies.map(({ name }) => name));
const omitted = ({ result }: Run) => result.scope?.notCompared.map(({ what }) => what);

describe.each<Store>([
  {},
  { confirms: true, hasLeader: true },
  { resumes: true, confirms: true },
  { resumes: true, confirms: true, hasRevisions: true },
])("a store with %o", (store) => {
  it("passes with restarts, nodes that lag and writes of unknown outcome", async () => {
    for (const seed of [1, 2]) {
      const run = await play(store, seed);
      expect(run.result.validity, run.result.summary).toBe("valid");
      expect(omitted(run)?.includes("events between two watches")).toBe(!store.resumes);
      expect(omitted(run)?.includes("events before the first of a watch")).toBe(!store.confirms);
    }
  });

  it.each([
    ["loses", "missed event"],
    ["repeats", "duplicate event"],
    ["reorders", "event out of order"],
  ])("that %s events has a %s", async (mistake, anomaly) => {
    expect(anomalies(await play({ ...store, mistake }))).toContain(anomaly);
  });
});

it.each<[string, Store, string]>([
  ["resumes now", { resumes: true }, "missed event"],
  ["resumes early", { resumes: true }, "event before the start"],
  ["registers late", { confirms: true }, "missed event"],
])("a watch that %s is wrong only with %o", async (mistake, store, anomaly) => {
  expect(anomalies(await play({ ...store, mistake }))).toContain(anomaly);
  expect((await play({ mistake })).result.validity).toBe("valid");
});

it.each(["applies a refused write", "mixes keys"])("a store that %s has a phantom event", async (mistake) => {
  expect(anomalies(await play({ mistake }))).toContain("phantom event");
});

it("a watch that falls silent on one node has stalled, although that node was also killed", async () => {
  const run = await play({ mistake: "falls silent" });
  expect(run.result.summary).toMatch(/on n3/);
  expect(anomalies(run)).toContain("stalled watch");
});

it.each(["fails", "fails on followers", "ends", "hangs"])(
  "a store whose every watch %s after a restart has not recovered",
  async (mistake) => {
    expect(anomalies(await play({ mistake }))).toContain("no recovery");
  },
);

it.each<[string, unknown]>([
  ["an async iterable", () => [1]],
  [
    "events that are an integer",
    async function* () {
      yield "1";
    },
  ],
])("a client whose watch does not return %s never passes", async (expected, watch) => {
  const { result, history } = await play({ change: { watch } as WatchClient });
  expect(result.validity).toBe("unknown");
  expect(history.client.map(({ error }) => error)).toContainEqual(expect.stringContaining(expected));
});

it("has not checked the events between two watches if the store refuses every cursor", async () => {
  const run = await play({ resumes: true, confirms: true, mistake: "refuses to resume" });
  expect(run.result.validity).toBe("valid");
  expect(omitted(run)).toContain("events between two watches");
});
