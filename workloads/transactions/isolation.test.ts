/** The isolation workload, on databases in memory whose anomalies are known. */
import { describe, expect, it } from "vitest";
import { talliesIn } from "../../checkers/isolation/checker.ts";
import { PHENOMENA } from "../../checkers/isolation/phenomena.ts";
import { DefiniteError } from "../../core/client.ts";
import type { PlanInput } from "../../core/plan.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import type { ClientContext } from "../../core/system.ts";
import { faultline, fileWith, jsonLines } from "../../src/cli/testing/history-commands.ts";
import { projectOf } from "../../src/project/config.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import type { TransactionClient } from "../clients.ts";

type Database = (context: ClientContext) => TransactionClient;

const between = (rows: Map<number, number>, from: number, to: number) =>
  [...rows].filter(([key]) => from <= key && key < to);

/** Writes take effect at once. With `exclusive`, one transaction runs at a time. */
function inPlace(exclusive: boolean): Database {
  const rows = new Map<number, number>();
  let owner: unknown;
  return ({ runtime }) => {
    let before = new Map<number, number>();
    const own = {};
    const lock = async () => {
      while (exclusive && owner !== undefined && owner !== own) await wait(runtime, 10 * MILLISECOND);
      owner = own;
    };
    const unlock = () => {
      if (owner === own) owner = undefined;
      before = new Map();
    };
    return {
      begin() {},
      read: (key) => lock().then(() => rows.get(key) ?? null),
      scan: (from, to) => lock().then(() => between(rows, from, to)),
      async write(key, value) {
        await lock();
        before.set(key, rows.get(key) ?? 0);
        rows.set(key, value);
      },
      commit: unlock,
      rollback() {
        for (const [key, value] of before) rows.set(key, value);
        unlock();
      },
    };
  };
}

/** Snapshot isolation: the first committer wins. */
function snapshots(): Database {
  let rows = new Map<number, number>();
  return () => {
    let [snapshot, writes] = [rows, new Map<number, number>()];
    return {
      begin() {
        [snapshot, writes] = [rows, new Map()];
      },
      read: (key) => writes.get(key) ?? snapshot.get(key) ?? null,
      scan: (from, to) => between(new Map([...snapshot, ...writes]), from, to),
      write: (key, value) => writes.set(key, value),
      commit() {
        if ([...writes.keys()].some((key) => rows.get(key) !== snapshot.get(key)))
          throw new DefiniteError("conflict");
        rows = new Map([...rows, ...writes]);
      },
      rollback() {},
    };
  };
}

async function play(transaction: Database, plan: PlanInput = {}) {
  const system = {
    name: "memory",
    node() {},
    workloadDefaults: () => ({ rounds: 2 }),
    clients: { transaction },
  };
  const run = await runInMemory(
    { nodes: 1, faults: [], seed: 1, ...plan },
    projectOf({ systems: [system] }, "test"),
  );
  const tallies = Object.entries(talliesIn(run.result.verdicts) ?? {});
  const having = (outcome: "occurred" | "aborted" | "blocked" | "isolated") =>
    tallies.filter(([, tally]) => tally[outcome] === 2).map(([name]) => name);
  return { ...run, validity: run.result.validity, having };
}

describe("the isolation workload", () => {
  it("shows every phenomenon without isolation", async () => {
    const { validity, having } = await play(inPlace(false));
    expect([validity, having("occurred")]).toEqual(["invalid", PHENOMENA]);
  });

  it("goes on with one transaction while the other is blocked", async () => {
    const { validity, having } = await play(inPlace(true));
    expect([validity, having("blocked")]).toEqual(["valid", PHENOMENA]);
  });

  it("shows write skew, and nothing else, under snapshot isolation", async () => {
    const allow = ["write skew", "predicate write skew"];
    const { validity, having } = await play(snapshots(), { workloadOptions: { allow } });
    expect([validity, having("occurred")]).toEqual(["valid", allow]);
    expect(having("aborted")).toEqual(["dirty write", "lost update"]);
    expect(having("isolated")).toEqual(["dirty read", "non-repeatable read", "phantom", "read skew"]);
  });

  it.each<[string, TransactionClient["scan"], string?]>([
    ["never responds", () => new Promise<never>(() => {})],
    ["loses its connection", () => Promise.reject(new Error("reset"))],
    // The final scan then lacks what was committed.
    ["returns no rows", () => [], "invalid"],
    ["returns something else", () => [{ k: 1 }] as never],
  ])("proves nothing of phantoms with a scan that %s", async (_, scan, verdict = "unknown") => {
    const database = snapshots();
    const workloadOptions = { phenomena: ["phantom", "read skew"] };
    const { validity, result } = await play((context) => ({ ...database(context), scan }), {
      workloadOptions,
    });
    expect([validity, result.verdicts[0]?.reason]).toEqual([verdict, "not exercised: phantom"]);
  });

  it.each(["dirty read", "non-repeatable read"])("shows a %s that only scans have", async (phenomenon) => {
    const [database, latest] = [snapshots(), inPlace(false)];
    const { having } = await play(
      (context) => {
        const [own, shared] = [database(context), latest(context)];
        return {
          ...own,
          write: (key, value) => Promise.all([own.write(key, value), shared.write(key, value)]),
          scan: shared.scan,
        };
      },
      { workloadOptions: { phenomena: [phenomenon], rounds: 2 } },
    );
    expect(having("occurred")).toContain(phenomenon);
  });

  it("leaves no transaction open that the readiness probe would wait for", async () => {
    for (const duration of [2.9, 3, 3.1]) {
      const { result } = await play(inPlace(true), { duration, rate: 50, workloadOptions: { rounds: 0 } });
      expect(result.verdicts.find(({ checker }) => checker === "liveness")?.validity).toBe("valid");
    }
  });

  it("needs two clients", async () => {
    await expect(play(snapshots(), { concurrency: 1 })).rejects.toThrow(/use --concurrency 2/);
  });

  it("has journals that check --workload reads, and refuses others", async () => {
    const check = async (events: Parameters<typeof jsonLines>[0]) =>
      faultline("check", fileWith(jsonLines(events)), "--workload", "isolation");
    expect(await check((await play(inPlace(true))).history.events)).toMatchObject({ code: 0 });
    expect(await check((await play(snapshots())).history.events)).toMatchObject({ code: 1 });
    const scan = { process: 0, f: "scan", value: [0, 9] };
    const odd = [
      { ...scan, type: "invoke" },
      { ...scan, type: "ok", value: null },
    ];
    expect(await check(odd)).toMatchObject({ code: 254 });
  });
});
