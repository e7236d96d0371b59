import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  type Disk,
  type DiskError,
  type DiskFile,
  MILLISECOND,
  type NodeRuntime,
  SECOND,
} from "../../../core/runtime/runtime.ts";
import { draws } from "../../../core/testing/thorough.ts";
import { PAGE } from "../../disk/contents.ts";
import { SimulatedNetwork } from "../network/network.ts";
import { Host } from "../world/host.ts";
import { World } from "../world/world.ts";
import type { DiskOptions } from "./disk.ts";

const SEED = 20_240_504;

/** A machine and its disk, with the waiting done. */
class Machine {
  readonly world: World;
  readonly host: Host;
  disk: Disk;

  constructor(seed = 1, options?: DiskOptions) {
    this.world = new World(seed);
    this.host = new Host(this.world, new SimulatedNetwork(this.world), "n1", options);
    this.disk = this.#boot();
  }

  #boot(): Disk {
    let runtime: NodeRuntime | undefined;
    this.host.start((given) => {
      runtime = given;
    });
    return (runtime as NodeRuntime).disk;
  }

  restart(how: "kill" | "powerOff"): void {
    this.host[how]();
    this.disk = this.#boot();
  }

  /** What an operation ended with: its error's code, or "ok". */
  finish(operation: (done: (error?: DiskError) => void) => void): string {
    let outcome: string | undefined;
    operation((error) => {
      outcome = error === undefined ? "ok" : error.code;
    });
    this.world.runUntil(() => outcome !== undefined, this.world.now + 100 * SECOND);
    expect(outcome).toBeDefined();
    return outcome as string;
  }

  sync(file: DiskFile): string {
    return this.finish((done) => file.sync(done));
  }

  syncDirectory(path = ""): string {
    return this.finish((done) => this.disk.syncDirectory(path, done));
  }

  /** A file whose name and contents are durable. */
  create(path: string, bytes: Uint8Array = new Uint8Array(0)): DiskFile {
    const file = this.disk.open(path);
    file.append(bytes);
    expect(this.sync(file)).toBe("ok");
    expect(this.syncDirectory(path.includes("/") ? path.slice(0, path.lastIndexOf("/")) : "")).toBe("ok");
    return file;
  }
}

/** Bytes that tell where they belong: never zero. */
function pattern(from: number, to: number, salt = 0): Uint8Array {
  return Uint8Array.from({ length: to - from }, (_, i) => (((from + i) * 31 + salt * 97) % 255) + 1);
}

function text(bytes: Uint8Array | undefined): string {
  return bytes === undefined ? "missing" : Buffer.from(bytes).toString("latin1");
}

const letters = (some: string) => new TextEncoder().encode(some);

describe("disk", () => {
  it("shows what was written at once, and keeps it when the process is killed", () => {
    const machine = new Machine();
    machine.disk.makeDirectory("a/b");
    const file = machine.disk.open("a/b/f");
    file.append(letters("hello "));
    file.append(letters("world"));
    expect(file.size).toBe(11);
    expect(text(machine.disk.read("a/b/f"))).toBe("hello world");
    file.truncate(5);
    expect(text(machine.disk.read("a/b/f"))).toBe("hello");
    machine.restart("kill");
    expect(text(machine.disk.read("a/b/f"))).toBe("hello");
    expect(machine.disk.open("a/b/f").size).toBe(5);
  });

  it("lists names of files and directories, sorted, one level deep", () => {
    const { disk } = new Machine();
    disk.makeDirectory("wal/old");
    for (const path of ["wal/2", "wal/10", "wal/old/1", "top"]) disk.open(path);
    expect(disk.list("")).toEqual(["top", "wal"]);
    expect(disk.list("wal")).toEqual(["10", "2", "old"]);
    expect(disk.list("wal/old")).toEqual(["1"]);
    expect(disk.list("nowhere")).toEqual([]);
    expect([disk.exists("wal"), disk.exists("wal/2"), disk.exists("wal/3")]).toEqual([true, true, false]);
  });

  it("gives what `read` returned to the reader for good", () => {
    const { disk } = new Machine();
    const file = disk.open("f");
    file.append(letters("abc"));
    const before = disk.read("f");
    file.truncate(0);
    file.append(letters("xyz"));
    expect(text(before)).toBe("abc");
  });

  it("reports files and directories that do not exist", () => {
    const machine = new Machine();
    const { disk } = machine;
    expect(() => disk.read("f")).toThrow(expect.objectContaining({ code: "ENOENT" }));
    expect(() => disk.open("no/such/directory")).toThrow(expect.objectContaining({ code: "ENOENT" }));
    expect(machine.finish((done) => disk.rename("f", "g", done))).toBe("ENOENT");
    expect(machine.finish((done) => disk.remove("f", done))).toBe("ENOENT");
  });

  it("completes the requests of one file in their order", () => {
    const { world, disk } = new Machine();
    const file = disk.open("f");
    const order: number[] = [];
    for (let i = 0; i < 40; i += 2) {
      file.sync(() => order.push(i));
      file.append(letters("x"), () => order.push(i + 1));
    }
    world.runFor(SECOND);
    expect(order).toEqual(Array.from({ length: 40 }, (_, i) => i));
  });

  it("takes time for a sync, now and then a lot", () => {
    const machine = new Machine(1, { syncLatency: MILLISECOND, stallProbability: 0.05, stall: SECOND });
    const file = machine.disk.open("f");
    const times: number[] = [];
    for (let i = 0; i < 500; i++) {
      const start = machine.world.now;
      machine.sync(file);
      times.push((machine.world.now - start) / MILLISECOND);
    }
    times.sort((a, b) => a - b);
    expect(times[0]).toBeGreaterThanOrEqual(0.5);
    expect(times[250]).toBeLessThan(2);
    expect(times[499]).toBeGreaterThan(500);
  });

  describe("without power", () => {
    it("does not keep what came after the sync was asked for", () => {
      const seen = new Set<number>();
      for (let seed = 0; seed < 60; seed++) {
        const machine = new Machine(seed);
        const file = machine.create("f");
        file.append(letters("before"));
        let synced = false;
        file.sync(() => {
          synced = true;
        });
        file.append(pattern(0, 100));
        machine.world.runUntil(() => synced, SECOND);
        machine.restart("powerOff");
        const bytes = machine.disk.read("f");
        expect(text(bytes.subarray(0, 6))).toBe("before");
        seen.add(bytes.length);
      }
      expect(seen).toEqual(new Set([6, 106]));
    });

    it("says which files are gone with their names", () => {
      const counts = new Set<number>();
      for (let seed = 0; seed < 20; seed++) {
        const { host, disk } = new Machine(seed);
        for (const path of ["f", "g"]) disk.open(path);
        const { gone } = host.disk.powerOff();
        expect(gone).toEqual(["f", "g"].filter((path) => !host.disk.exists(path)));
        counts.add(gone.length);
      }
      expect(counts).toEqual(new Set([0, 1, 2]));
    });

    it("counts a sync whose process died before it was done as not done", () => {
      for (const end of ["kill", "powerOff"] as const) {
        let lost = 0;
        for (let seed = 0; seed < 40; seed++) {
          const machine = new Machine(seed);
          const file = machine.create("f");
          const told: string[] = [];
          machine.host.disk.onDurable((path) => told.push(path));
          file.append(letters("x"));
          file.sync(() => {});
          machine.restart(end);
          machine.world.runFor(SECOND);
          expect(told).toEqual([]);
          machine.restart("powerOff");
          if (machine.disk.read("f").length === 0) lost++;
        }
        expect(lost).toBeGreaterThan(5);
      }
    });

    it("keeps the contents a sync was asked for, even if they are cut while it runs", () => {
      const outcomes = new Set<string>();
      for (let seed = 0; seed < 100; seed++) {
        const machine = new Machine(seed);
        const file = machine.create("f", letters("a"));
        file.append(letters("bcd"));
        let synced = false;
        file.sync(() => {
          synced = true;
        });
        file.truncate(2);
        file.append(letters("XY"));
        machine.world.runUntil(() => synced, SECOND);
        expect(text(machine.host.disk.durable("f"))).toBe("ab");
        machine.restart("powerOff");
        outcomes.add(text(machine.disk.read("f")));
      }
      expect(outcomes).toEqual(new Set(["abcd", "ab", "ab\0\0", "abXY"]));
    });

    it("changes nothing when everything is synced, whatever was done before", async () => {
      const step = fc.oneof(
        fc.record({ append: fc.integer({ min: 0, max: 3 * PAGE }) }),
        fc.record({ truncate: fc.nat(3 * PAGE) }),
        fc.constant("sync" as const),
        fc.constant("sync without waiting" as const),
        fc.constant("kill" as const),
        fc.constant("powerOff" as const),
      );
      await fc.assert(
        fc.property(fc.array(step, { maxLength: 25 }), fc.nat(1000), (steps, seed) => {
          const machine = new Machine(seed);
          let file = machine.create("f");
          let salt = 0;
          for (const step of steps) {
            if (step === "sync") machine.sync(file);
            else if (step === "sync without waiting") file.sync(() => {});
            else if (typeof step === "string") {
              machine.restart(step);
              file = machine.disk.open("f");
            } else if ("append" in step) file.append(pattern(file.size, file.size + step.append, salt++));
            else file.truncate(Math.min(step.truncate, file.size));
            // What is guaranteed is a beginning of what is there, at any time.
            const promised = machine.host.disk.durable("f");
            expect(
              Buffer.compare(promised ?? pattern(0, 1), machine.disk.read("f").subarray(0, promised?.length)),
            ).toBe(0);
          }
          machine.sync(file);
          const before = machine.disk.read("f");
          expect(Buffer.compare(machine.host.disk.durable("f") ?? pattern(0, 1), before)).toBe(0);
          machine.restart("powerOff");
          expect(Buffer.compare(machine.disk.read("f"), before)).toBe(0);
        }),
        { seed: SEED, numRuns: draws(200) },
      );
    });

    it("never touches what is promised durable, however much is unsynced", async () => {
      await fc.assert(
        fc.property(
          fc.array(fc.record({ cut: fc.nat(2 * PAGE), append: fc.nat(2 * PAGE), sync: fc.boolean() }), {
            maxLength: 8,
          }),
          fc.nat(1000),
          (steps, seed) => {
            const machine = new Machine(seed);
            const file = machine.create("f", pattern(0, PAGE));
            for (const { cut, append, sync } of steps) {
              file.truncate(Math.max(0, file.size - cut));
              file.append(pattern(file.size, file.size + append, cut));
              if (sync) machine.sync(file);
            }
            const promised = machine.host.disk.durable("f")?.slice() as Uint8Array;
            machine.restart("powerOff");
            const left = machine.disk.read("f");
            expect(Buffer.compare(left.subarray(0, promised.length), promised)).toBe(0);
          },
        ),
        { seed: SEED, numRuns: draws(200) },
      );
    });
  });

  describe("durable", () => {
    it("grows with syncs, byte ranges are told, and needs the name to be durable", () => {
      const machine = new Machine();
      const told: [string, number, number][] = [];
      const end = machine.host.disk.onDurable((...range) => told.push(range));
      const file = machine.disk.open("f");
      file.append(letters("abc"));
      machine.sync(file);
      expect(machine.host.disk.durable("f")).toBeUndefined();
      machine.syncDirectory();
      expect(text(machine.host.disk.durable("f"))).toBe("abc");
      file.append(letters("de"));
      expect(text(machine.host.disk.durable("f"))).toBe("abc");
      machine.sync(file);
      expect(text(machine.host.disk.durable("f"))).toBe("abcde");
      file.truncate(1);
      expect(text(machine.host.disk.durable("f"))).toBe("a");
      end();
      machine.sync(file);
      expect(told).toEqual([
        ["f", 0, 3],
        ["f", 3, 5],
      ]);
    });

    it("is in doubt while a removal or renaming is", () => {
      const machine = new Machine();
      machine.create("f", letters("x"));
      machine.disk.rename("f", "g", () => {});
      expect([machine.host.disk.durable("f"), machine.host.disk.durable("g")]).toEqual([
        undefined,
        undefined,
      ]);
      machine.syncDirectory();
      expect([machine.host.disk.durable("f"), text(machine.host.disk.durable("g"))]).toEqual([
        undefined,
        "x",
      ]);
      machine.disk.remove("g", () => {});
      expect(machine.host.disk.durable("g")).toBeUndefined();
    });
  });

  describe("faults", () => {
    it("slow: every sync takes longer, and a write to the page cache does not", () => {
      const machine = new Machine();
      const file = machine.create("f");
      machine.host.disk.inject({ kind: "slow", latency: SECOND });
      const start = machine.world.now;
      machine.sync(file);
      machine.finish((done) => file.append(letters("x"), done));
      machine.syncDirectory();
      expect(machine.world.now - start).toBeGreaterThanOrEqual(2 * SECOND);
      expect(machine.host.disk.heal()).toEqual({ slowed: 2 });
      const healed = machine.world.now;
      machine.sync(file);
      expect(machine.world.now - healed).toBeLessThan(SECOND);
    });

    it.each([
      [0, 0, 0],
      [0.05, 30, 70],
    ])(
      "slow: with the probability %d, delays and counts %d to %d of 1,000 syncs",
      (probability, least, most) => {
        const machine = new Machine();
        const file = machine.create("f");
        machine.host.disk.inject({ kind: "slow", latency: 5 * SECOND, probability });
        let delayed = 0;
        for (let i = 0; i < 1_000; i++) {
          const start = machine.world.now;
          machine.sync(file);
          if (machine.world.now - start >= 5 * SECOND) delayed++;
        }
        expect(delayed).toBeGreaterThanOrEqual(least);
        expect(delayed).toBeLessThanOrEqual(most);
        expect(machine.host.disk.heal()).toEqual(
          probability > 0 ? { slowed: delayed, spared: 1_000 - delayed } : {},
        );
      },
    );

    it("error: occurs with its probability", () => {
      const machine = new Machine();
      const file = machine.create("f");
      machine.host.disk.inject({ kind: "error", probability: 0.3 });
      const outcomes = Array.from({ length: 200 }, () => machine.sync(file));
      const failed = outcomes.filter((outcome) => outcome === "EIO").length;
      expect(failed).toBeGreaterThan(30);
      expect(failed).toBeLessThan(90);
      expect(machine.host.disk.heal()).toEqual({ errors: failed });
    });

    it("full: nothing grows, and a write nobody waited for is reported by the next sync", () => {
      const machine = new Machine();
      const file = machine.create("f", letters("old"));
      machine.host.disk.inject({ kind: "full" });
      expect(machine.finish((done) => file.append(letters("new"), done))).toBe("ENOSPC");
      expect(() => machine.disk.open("g")).toThrow(expect.objectContaining({ code: "ENOSPC" }));
      file.append(letters("new"));
      expect(machine.sync(file)).toBe("ENOSPC");
      expect(machine.sync(file)).toBe("ok");
      expect(file.size).toBe(3);
      file.truncate(1);
      expect(machine.finish((done) => machine.disk.remove("f", done))).toBe("ok");
      expect(machine.host.disk.heal()).toEqual({ full: 3 });
    });

    it("sync-error: the next sync says ok and the data is not there", () => {
      const machine = new Machine();
      const file = machine.create("f", letters("old and much longer"));
      file.truncate(3);
      expect(machine.sync(file)).toBe("ok");
      machine.host.disk.inject({ kind: "sync-error" });
      file.append(letters("gone"));
      expect(machine.sync(file)).toBe("EIO");
      expect(machine.sync(file)).toBe("ok");
      file.append(letters("new"));
      expect(machine.sync(file)).toBe("ok");
      expect(text(machine.disk.read("f"))).toBe("oldgonenew");
      machine.restart("kill");
      expect(text(machine.disk.read("f"))).toBe("oldgonenew");
      machine.restart("powerOff");
      expect(text(machine.disk.read("f"))).toBe("old\0\0\0\0new");
      expect(machine.host.disk.heal()).toEqual({ syncErrors: 1 });
    });

    it("bit-flip: does not touch what is only in the page cache", () => {
      const machine = new Machine();
      const file = machine.create("f", pattern(0, 1000));
      file.truncate(0);
      file.append(pattern(0, 1000, 1));
      machine.host.disk.inject({ kind: "bit-flip", file: "f", bits: 100 });
      expect(machine.disk.read("f")).toEqual(pattern(0, 1000, 1));
    });
  });

  it("forgets everything when it is wiped", () => {
    const machine = new Machine();
    machine.create("f", letters("x"));
    machine.host.kill();
    machine.host.disk.wipe();
    machine.restart("powerOff");
    expect(machine.disk.list("")).toEqual([]);
  });

  it("does not let a process use a file it has closed", () => {
    const { disk } = new Machine();
    const file = disk.open("f");
    file.close();
    expect(() => file.append(letters("x"))).toThrow("closed");
  });
});
