import { describe, expect, it } from "vitest";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
import { oneIn } from "../../../core/testing/thorough.ts";
import type { Connected } from "./client.ts";
import type { NodeObserver } from "./observer.ts";
import type { NodeOptions } from "./options.ts";
import { SNAPSHOT_DIRECTORY } from "./snapshot-file.ts";
import { Testbed } from "./testing/testbed.ts";

const NAMES = ["n1", "n2", "n3"] as const;

/** Puts numbered keys through one member until stopped; remembers what was acknowledged. */
class Writer {
  readonly acknowledged: string[] = [];
  #next = 0;
  #running = true;
  readonly #bed: Testbed;
  readonly #api: Connected;
  readonly #prefix: string;

  constructor(bed: Testbed, name: string) {
    this.#bed = bed;
    this.#api = bed.api(name, SECOND);
    this.#prefix = `${name}-`;
    this.#write();
  }

  stop(): void {
    this.#running = false;
  }

  #write(): void {
    if (!this.#running) return;
    const key = `${this.#prefix}${this.#next++}`;
    const request = this.#api.request({ kind: "put", key, value: key });
    const again = () => {
      this.#bed.world.tester.timer(10 * MILLISECOND, () => this.#write());
    };
    request.then(() => {
      this.acknowledged.push(key);
      again();
    }, again);
  }
}

function writers(bed: Testbed): Writer[] {
  return NAMES.map((name) => new Writer(bed, name));
}

/** Waits until the members agree, then checks that nothing acknowledged is missing anywhere. */
async function expectAllPresent(bed: Testbed, all: readonly Writer[]): Promise<void> {
  for (const writer of all) writer.stop();
  await bed.sleep(2 * SECOND);
  await bed.elect();
  await bed.done(bed.api(bed.leader()).request({ kind: "put", key: "end", value: "" }));
  const applied = () => NAMES.map((name) => bed.node(name).applied);
  await bed.until(() => Math.min(...applied()) === Math.max(...applied()));
  const hashes = new Set(NAMES.map((name) => bed.node(name).store.hash()));
  expect(hashes.size).toBe(1);
  const found = bed.node("n1").store.range({ kind: "range", key: "n", rangeEnd: "o" });
  const keys = new Set(found.kind === "range" ? found.kvs.map((kv) => kv.key) : []);
  for (const writer of all) {
    expect(writer.acknowledged.length).toBeGreaterThan(0);
    expect(writer.acknowledged.filter((key) => !keys.has(key))).toEqual([]);
  }
}

/** Small enough that every path is taken: segments, snapshots, catching up by snapshot. */
const SMALL: Partial<NodeOptions> = {
  segmentBytes: 4096,
  snapshotEvery: 40,
  snapshotChunkBytes: 256,
  catchUpEntries: 10,
};

describe("crashes", () => {
  it.each([1, 2])(
    "lose nothing that was acknowledged when each member is killed in turn (seed %i)",
    async (seed) => {
      const bed = new Testbed(3, seed, SMALL);
      await bed.elect();
      const all = writers(bed);
      for (const name of NAMES) {
        await bed.sleep(500 * MILLISECOND);
        bed.host(name).kill();
        await bed.sleep(seed * 700 * MILLISECOND);
        bed.start(name);
      }
      await bed.sleep(2 * SECOND);
      await expectAllPresent(bed, all);
      for (const kind of ["segment-cut", "snapshot-saved", "compacted"]) expect(bed.traced(kind)).toBe(true);
    },
  );

  it.each(oneIn(3, [11, 12, 13]))(
    "lose nothing that was acknowledged when the power goes everywhere (seed %i)",
    async (seed) => {
      const bed = new Testbed(3, seed, SMALL);
      await bed.elect();
      const all = writers(bed);
      for (let round = 0; round < 4; round++) {
        await bed.sleep(300 * MILLISECOND + round * 17 * MILLISECOND);
        for (const name of NAMES) bed.host(name).powerOff();
        for (const name of NAMES) bed.start(name);
        await bed.sleep(3 * SECOND);
      }
      await expectAllPresent(bed, all);
    },
  );
});

it("a node that is killed during every snapshot does not pile up their files", async () => {
  const bed = new Testbed(1, 1);
  const files = () => bed.host("n1").disk.list(SNAPSHOT_DIRECTORY);
  for (let round = 0; round < 5; round++) {
    await bed.elect();
    const before = files();
    expect(before).toHaveLength(1);
    bed.node("n1").snapshotNow();
    // In turn while it is written aside, and once it has its name but the log does not know it yet.
    const ending = round % 2 === 0 ? ".tmp" : ".snap";
    await bed.until(() => files().some((name) => name.endsWith(ending) && !before.includes(name)));
    bed.host("n1").kill();
    bed.start("n1");
  }
});

it("a node reports each commit while it is made, not only with its next batch", async () => {
  const calls: string[] = [];
  const observer = new Proxy({} as NodeObserver, { get: (_, name: string) => () => calls.push(name) });
  const bed = new Testbed(1, 1, { observer });
  await bed.elect();
  const order = calls.filter((name) => name === "commitAdvanced" || name === "ready" || name === "applied");
  expect(order.slice(-3)).toEqual(["commitAdvanced", "ready", "applied"]);
});
