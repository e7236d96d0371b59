import { describe, expect, it } from "vitest";
import type { ClusterEvent } from "../../../core/cluster.ts";
import { oneIn } from "../../../core/testing/thorough.ts";
import { event } from "../../../reports/testdata/trace.ts";
import { isFor, type LogEntry, logEntries } from "./logs.ts";
import { real } from "./testdata/stories.ts";

const EARLIER = "fsync of a truncated copy";

describe("the copies of entries 2 and 3 of term 2, and of another entry 2 of term 3", () => {
  const made = [
    [2, 2],
    [3, 2],
    [2, 3],
  ].map(([index = 0, term = 0], number) => event(1, "n1", "entry-made", { number, index, term }));
  const did = (seconds: number, what: string, entries: number[], node = "n1") =>
    event(seconds, node, `entries-${what}`, { first: 2, entries });
  const logged = (...more: ClusterEvent[]) =>
    logEntries({ trace: [...made, did(1, "appended", [0, 1]), ...more] }, 9e9);
  const steps = (...more: ClusterEvent[]) =>
    logged(...more).map(({ copies }) => (copies.get("n1") ?? []).map((step) => step.did).join(", "));

  it("are truncated from where another is appended, whatever becomes durable after that", () => {
    expect(steps(did(2, "appended", [2]), did(3, "synced", [0, 1]))).toEqual([
      `appended, truncated, ${EARLIER}`,
      `appended, truncated, ${EARLIER}`,
      "appended",
    ]);
  });

  it("are not durable by the fsync of an earlier copy", () => {
    const again = [did(2, "appended", [1]), did(3, "synced", [0, 1])];
    expect(steps(...again)[1]).toBe(`appended, truncated, appended, ${EARLIER}`);
    expect(steps(...again, did(4, "synced", [1]))[1]).toBe(
      `appended, truncated, appended, ${EARLIER}, durable`,
    );
  });

  it("are after a restart what was read from the disk", () => {
    expect(steps(did(2, "synced", [0]), did(3, "read", [0]))).toEqual([
      "appended, durable",
      "appended, gone after a restart",
      "",
    ]);
    expect(steps(did(2, "appended", [2]), did(3, "read", [0, 1])).slice(1)).toEqual([
      "appended, truncated, found after a restart",
      "appended, gone after a restart",
    ]);
  });

  it("give way to what a snapshot holds", () => {
    const elsewhere = [did(2, "appended", [2], "n2"), event(3, "n2", "entries-committed", { index: 2 })];
    expect(steps(...elsewhere, event(4, "n1", "snapshot-restored", { index: 2 }))).toEqual([
      "appended, replaced by a snapshot",
      "appended, replaced by a snapshot",
      "received in a snapshot",
    ]);
  });

  it("are committed along with a later one, once, and not after the moment that is asked for", () => {
    const commit = (seconds: number) => event(seconds, "n1", "entries-committed", { index: 3 });
    expect(logged(commit(2), commit(3)).map((entry) => entry.commit?.time)).toEqual([2e9, 2e9, undefined]);
    expect(logged(commit(10)).filter((entry) => entry.commit)).toEqual([]);
  });
});

describe("the logs of a simulated run", () => {
  const plan = { nodes: 3, duration: 30, rate: 20, faults: ["partition", "power"], faultInterval: 2 };
  const SAFE = ["durable", "found after a restart", "received in a snapshot"];
  /** Whether a majority was counted, each of which had the entry for good. */
  const isSound = ({ commit, copies }: LogEntry): boolean =>
    commit !== undefined &&
    commit.holders.length >= 2 &&
    commit.holders.every((node) =>
      copies.get(node)?.some(({ did, time }) => SAFE.includes(did) && time <= commit.time),
    );

  it.each(oneIn(3, [1, 2, 3]))(
    "have each acknowledged write once, committed on a true majority (seed %i)",
    async (seed) => {
      const run = await real({ ...plan, seed, raftkv: { snapshotEvery: 20, catchUpEntries: 2 } });
      const log = logEntries(run, Infinity);
      const writes = run.history.client.filter(({ f, type }) => f === "write" && type === "ok");
      expect(writes.length).toBeGreaterThan(20);
      for (const write of writes) {
        const own = log.filter((entry) => isFor(entry, write));
        expect(own.map(({ what }) => what)).toEqual([`put of ${write.key}, proposed by ${write.node}`]);
        expect(own.filter((entry) => !isSound(entry))).toEqual([]);
      }
    },
  );

  it("show a leader that counts nodes too early", async () => {
    const log = logEntries(await real({ ...plan, seed: 1, duration: 2, bug: "optimistic-match" }), Infinity);
    expect(log.some((entry) => entry.commit !== undefined && !isSound(entry))).toBe(true);
  });
});
