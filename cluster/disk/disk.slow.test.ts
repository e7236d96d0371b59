/** What is true of every disk that takes faults: the simulated one, and the one that real members have. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { DiskFault } from "../../core/cluster.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { draws } from "../../core/testing/thorough.ts";
import { ServedSubject, type Subject, subjects } from "../fuse/testdata/subjects.ts";
import { PAGE } from "./contents.ts";
import { Inode } from "./inode.ts";
import { Names } from "./names.ts";

const SECTOR = 512;

/** Bytes that tell where they belong: never zero. */
function pattern(from: number, to: number, salt = 0): Uint8Array {
  return Uint8Array.from({ length: to - from }, (_, i) => (((from + i) * 31 + salt * 97) % 255) + 1);
}

const letters = (some: string) => new TextEncoder().encode(some);
const text = (bytes: Uint8Array) => Buffer.from(bytes).toString("latin1");

/** A file whose name and contents are durable. */
function create(disk: Subject, path: string, bytes: Uint8Array = new Uint8Array(0)): void {
  expect(disk.append(path, bytes)).toBe("ok");
  expect(disk.sync(path)).toBe("ok");
  expect(disk.syncDirectory("")).toBe("ok");
}

describe.each(subjects)("a %s disk", (_name, make) => {
  /** What is seen over many seeds. */
  const outcomes = (look: (disk: Subject) => string, seeds = 100): Set<string> =>
    new Set(Array.from({ length: seeds }, (_, seed) => look(make(seed))));

  describe("without power", () => {
    it("keeps what was synced, contents and name", () => {
      const seen = outcomes((disk) => {
        create(disk, "f", letters("kept"));
        expect(disk.powerOff()).toMatchObject({ lostPages: 0, tornPages: 0, lostNames: 0, files: [] });
        return text(disk.read("f"));
      }, 20);
      expect(seen).toEqual(new Set(["kept"]));
    });

    it("may lose a name that was not synced, though its contents were", () => {
      const seen = outcomes((disk) => {
        disk.append("f", letters("x"));
        disk.sync("f");
        disk.powerOff();
        return disk.list("").includes("f") ? text(disk.read("f")) : "lost";
      });
      expect(seen).toEqual(new Set(["x", "lost"]));
    });

    it("keeps or loses each unsynced change of names by itself, but never splits a renaming", () => {
      const seen = outcomes((disk) => {
        create(disk, "old");
        create(disk, "doomed");
        disk.rename("old", "new");
        disk.remove("doomed");
        const { lostNames } = disk.powerOff();
        const names = disk.list("").join(" ");
        expect(lostNames).toBe((names.includes("old") ? 1 : 0) + (names.includes("doomed") ? 1 : 0));
        return names;
      });
      expect(seen).toEqual(new Set(["new", "doomed new", "old", "doomed old"]));
    });

    it("leaves one name only to a file renamed twice", () => {
      const seen = outcomes((disk) => {
        create(disk, "a");
        disk.rename("a", "b");
        disk.rename("b", "c");
        disk.powerOff();
        return disk.list("").join(" ");
      });
      expect(seen).toEqual(new Set(["a", "b", "c"]));
    });

    it("replaces atomically: the old contents or the new, synced ones", () => {
      const seen = outcomes((disk) => {
        create(disk, "state", letters("old"));
        create(disk, "state.tmp", letters("new"));
        disk.rename("state.tmp", "state");
        disk.powerOff();
        return text(disk.read("state"));
      });
      expect(seen).toEqual(new Set(["old", "new"]));
    });

    it("syncs names of one directory, not of others", () => {
      const seen = outcomes((disk) => {
        for (const directory of ["a", "b"]) {
          disk.makeDirectory(directory);
          disk.append(`${directory}/f`, letters("x"));
        }
        disk.syncDirectory("a");
        disk.powerOff();
        return `${disk.list("a")} ${disk.list("b")}`;
      });
      expect(seen).toEqual(new Set(["f f", "f "]));
    });

    it("brings back what an unsynced truncation had cut, or not", () => {
      const seen = outcomes((disk) => {
        create(disk, "f", letters("kept|cut"));
        disk.truncate("f", 5);
        disk.powerOff();
        return text(disk.read("f"));
      });
      expect(seen).toEqual(new Set(["kept|", "kept|cut"]));
    });

    it("never gives a rewritten file its old bytes with its new size", () => {
      const seen = outcomes((disk) => {
        create(disk, "f", letters("old and long"));
        disk.truncate("f", 0);
        disk.append("f", letters("new"));
        disk.powerOff();
        return text(disk.read("f"));
      });
      expect(seen).toEqual(new Set(["old and long", "", "\0\0\0", "new"]));
    });

    it("tears unsynced data at sectors: each is old, zero or new, and page by page, not in order", () => {
      const synced = 5000;
      const size = 20 * PAGE + 100;
      const expected = pattern(0, size);
      const kinds = { lost: 0, whole: 0, torn: 0, gapBeforeData: 0 };
      for (let seed = 0; seed < 30; seed++) {
        const disk = make(seed);
        // What the file once held beyond its end must not come back.
        create(disk, "f", pattern(0, size, 1));
        disk.truncate("f", 0);
        disk.append("f", expected.slice(0, synced));
        disk.sync("f");
        disk.append("f", expected.slice(synced));
        const evidence = disk.powerOff();
        const bytes = disk.read("f");
        expect(bytes.length).toBeGreaterThanOrEqual(synced);
        expect(bytes.length).toBeLessThanOrEqual(size);
        expect(Buffer.compare(bytes.subarray(0, synced), expected.subarray(0, synced))).toBe(0);
        let missingPages = 0;
        let tornPages = 0;
        let gap = false;
        for (let page = PAGE; page < size; page += PAGE) {
          let present = 0;
          let missing = 0;
          for (let sector = page; sector < Math.min(page + PAGE, size); sector += SECTOR) {
            const start = Math.max(sector, synced);
            const end = Math.min(sector + SECTOR, size);
            if (start >= end) continue;
            const part = bytes.subarray(start, end);
            if (part.length === end - start && part.every((byte, i) => byte === expected[start + i]))
              present++;
            else {
              expect(part.every((byte) => byte === 0)).toBe(true);
              missing++;
            }
          }
          if (present > 0 && gap) kinds.gapBeforeData++;
          if (missing > 0) gap = true;
          if (present > 0 && missing > 0) tornPages++;
          else if (missing > 0) missingPages++;
          else kinds.whole++;
        }
        kinds.lost += missingPages;
        kinds.torn += tornPages;
        expect(evidence).toMatchObject({ lostPages: missingPages, tornPages });
      }
      for (const count of Object.values(kinds)) expect(count).toBeGreaterThan(50);
    });

    it("changes nothing when everything is synced, whatever was done before", async () => {
      const step = fc.oneof(
        fc.record({ append: fc.nat(3 * PAGE) }),
        fc.record({ truncate: fc.nat(3 * PAGE) }),
        fc.constantFrom("sync", "powerOff"),
      );
      await fc.assert(
        fc.property(fc.array(step, { maxLength: 20 }), fc.nat(1000), (steps, seed) => {
          const disk = make(seed);
          create(disk, "f");
          steps.forEach((step, salt) => {
            const { length } = disk.read("f");
            if (step === "sync") disk.sync("f");
            else if (typeof step === "string") disk.powerOff();
            else if ("append" in step) disk.append("f", pattern(length, length + step.append, salt));
            else disk.truncate("f", Math.min(step.truncate, length));
          });
          disk.sync("f");
          const before = disk.read("f");
          disk.powerOff();
          expect(Buffer.compare(disk.read("f"), before)).toBe(0);
        }),
        { seed: 20_240_504, numRuns: draws(100) },
      );
    });
  });

  describe("with a fault", () => {
    it("error: every kind of request fails, and has no effect", () => {
      const disk = make(1);
      create(disk, "f", letters("old"));
      disk.inject({ kind: "error", probability: 1 });
      expect(() => disk.read("f")).toThrow(expect.objectContaining({ code: "EIO" }));
      expect([
        disk.append("g", letters("new")),
        disk.append("f", letters("new")),
        disk.truncate("f", 0),
        disk.sync("f"),
        disk.syncDirectory(""),
        disk.rename("f", "g"),
        disk.remove("f"),
      ]).toEqual(Array(7).fill("EIO"));
      expect(disk.heal()).toEqual({ errors: 8 });
      expect(text(disk.read("f"))).toBe("old");
      expect(disk.list("")).toEqual(["f"]);
    });

    it("full: nothing grows, and what is there can be removed", () => {
      const disk = make(1);
      create(disk, "f", pattern(0, PAGE));
      disk.inject({ kind: "full" });
      expect(disk.append("f", letters("new"))).toBe("ENOSPC");
      expect(disk.append("g", letters("new"))).toBe("ENOSPC");
      expect(disk.sync("f")).toBe("ok");
      expect(disk.remove("f")).toBe("ok");
      expect(disk.heal()).toEqual({ full: 2 });
    });

    it("sync-error: the next sync says ok and the data is not there", () => {
      const disk = make(1);
      create(disk, "f", letters("old"));
      disk.inject({ kind: "sync-error" });
      disk.append("f", pattern(3, PAGE));
      expect(disk.sync("f")).toBe("EIO");
      expect(disk.sync("f")).toBe("ok");
      disk.append("f", letters("new"));
      expect(disk.sync("f")).toBe("ok");
      expect(disk.read("f")).toHaveLength(PAGE + 3);
      disk.powerOff();
      const left = disk.read("f");
      expect(text(left.subarray(0, 3)) + text(left.subarray(PAGE))).toBe("oldnew");
      expect(left.subarray(3, PAGE).every((byte) => byte === 0)).toBe(true);
      expect(disk.heal()).toEqual({ syncErrors: 1 });
    });

    it("sync-error: each description that was open gets the error once", () => {
      const disk = make(1);
      for (const name of ["f", "g"]) create(disk, name);
      const [first, second, other] = [disk.open("f"), disk.open("f"), disk.open("g")];
      disk.append("f", letters("lost"));
      disk.inject({ kind: "sync-error" });
      expect([first(), first(), disk.open("f")(), other()]).toEqual(["EIO", "ok", "ok", "ok"]);
      expect([second(), second()]).toEqual(["EIO", "ok"]);
    });

    it("lying-sync: says ok and keeps nothing for sure", () => {
      const seen = outcomes((disk) => {
        create(disk, "f");
        disk.inject({ kind: "lying-sync" });
        disk.append("f", letters("x"));
        expect(disk.sync("f")).toBe("ok");
        expect(disk.syncDirectory("")).toBe("ok");
        disk.powerOff();
        expect(disk.heal()).toMatchObject({ liedSyncs: 2 });
        return text(disk.read("f"));
      });
      expect(seen).toContain("");
      expect(seen).toContain("x");
    });

    it("bit-flip: changes that many bits of durable bytes of matching files", () => {
      const disk = make(1);
      const original = pattern(0, 3000);
      create(disk, "wal-1", original);
      create(disk, "snapshot", original);
      expect(disk.inject({ kind: "bit-flip", file: "wal", bits: 5 })).toBe(5);
      expect(disk.inject({ kind: "bit-flip", file: "nothing", bits: 5 })).toBe(0);
      disk.powerOff();
      let flipped = 0;
      disk.read("wal-1").forEach((byte, i) => {
        for (let difference = byte ^ (original[i] as number); difference > 0; difference >>= 1)
          flipped += difference & 1;
      });
      expect(flipped).toBe(5);
      expect(disk.read("snapshot")).toEqual(original);
      expect(disk.heal()).toEqual({ bitsFlipped: 5 });
    });

    it("truncate: cuts the ends of matching files for good", () => {
      const disk = make(1);
      create(disk, "wal-1", letters("0123456789"));
      create(disk, "wal-2", letters("01"));
      create(disk, "snapshot", letters("01"));
      expect(disk.inject({ kind: "truncate", file: "wal", bytes: 4 })).toBe(6);
      disk.powerOff();
      expect(["wal-1", "wal-2", "snapshot"].map((path) => text(disk.read(path)))).toEqual([
        "012345",
        "",
        "01",
      ]);
      expect(disk.heal()).toEqual({ bytesTruncated: 6 });
    });

    it("ends with heal", () => {
      const disk = make(1);
      create(disk, "f");
      const faults: DiskFault[] = [
        { kind: "error", probability: 1 },
        { kind: "full" },
        { kind: "sync-error" },
        { kind: "lying-sync" },
        { kind: "slow", latency: SECOND },
      ];
      for (const fault of faults) disk.inject(fault);
      disk.heal();
      disk.append("f", letters("x"));
      expect(disk.sync("f")).toBe("ok");
      disk.powerOff();
      expect(text(disk.read("f"))).toBe("x");
      expect(disk.heal()).toEqual({});
    });
  });
});

describe("the disk of a real node", () => {
  it.each([
    [3, 6, 3],
    [PAGE - 2, 10, 2],
    [0, 3 * PAGE, PAGE],
    [0, 10, 0],
    [SECTOR, SECTOR, 0],
  ])("takes of one append at %i with %i bytes only %i when it is full", (size, length, taken) => {
    const disk = new ServedSubject(1);
    create(disk, "f", pattern(0, size));
    disk.inject({ kind: "full" });
    expect(disk.append("f", pattern(0, length))).toBe(taken > 0 ? "ok" : "ENOSPC");
    expect(disk.append("f", pattern(0, length))).toBe("ENOSPC");
    expect(disk.read("f")).toHaveLength(size + taken);
  });

  it.each([false, true])("may lose a change of a mode unless that was synced: %s", (isSynced) => {
    const modes = Array.from({ length: 10 }, (_, seed) => {
      const disk = new ServedSubject(seed, true);
      create(disk, "f");
      disk.change("f", { mode: 0o600 });
      if (isSynced) disk.sync("f");
      disk.powerOff();
      return disk.files.attributesOf(disk.files.names.get("f") as Inode).mode & 0o777;
    });
    expect(new Set(modes)).toEqual(new Set(isSynced ? [0o600] : [0o600, 0o644]));
  });
});

describe("a journal", () => {
  const lie = (disk: ServedSubject) => disk.inject({ kind: "lying-sync" });
  const wait = (ms: number) => (disk: ServedSubject) => (disk.now += ms);
  const overwrite = (disk: ServedSubject) => disk.overwrite("log", letters("y"));
  const fsync = (path: string) => (disk: ServedSubject) => disk.sync(path);
  const fdatasync = (path: string) => (disk: ServedSubject) => disk.sync(path, "layout");

  it.each<[string, "keeps" | "may lose", ...((disk: ServedSubject) => unknown)[]]>([
    ["fsync of a clean file", "may lose", fsync("log")],
    ["fdatasync of an overwrite", "may lose", overwrite, fdatasync("log")],
    ["fdatasync of the renamed file", "may lose", fdatasync("new")],
    ["4.9 s", "may lose", wait(4_900)],
    ["5 s on a lying disk", "may lose", lie, wait(5_000)],
    ["5 s", "keeps", wait(5_000)],
    ["fsync of the renamed file", "keeps", fsync("new")],
    ["fsync of an overwrite", "keeps", overwrite, fdatasync("log"), fsync("log")],
    ["fsync after chmod", "keeps", (disk) => disk.change("log", { mode: 0o600 }), fsync("log")],
    ["fdatasync of an append", "keeps", (disk) => disk.append("log", letters("y")), fdatasync("log")],
    ["fdatasync of a truncation", "keeps", (disk) => disk.truncate("log", 0), fdatasync("log")],
    [
      "fdatasync of a write into a hole",
      "keeps",
      (disk) => disk.overwrite("hollow", letters("y")),
      fdatasync("hollow"),
    ],
    ["fdatasync of any directory", "keeps", fdatasync("d")],
  ])("after %s, %s a rename", (_, outcome, ...steps) => {
    const seen = new Set<boolean>();
    for (let seed = 0; seed < 12; seed++) {
      const disk = new ServedSubject(seed, true);
      disk.makeDirectory("d");
      for (const name of ["old", "log"]) create(disk, name, letters("x"));
      create(disk, "hollow");
      disk.truncate("hollow", PAGE);
      disk.sync("hollow");
      disk.rename("old", "new");
      for (const step of steps) step(disk);
      disk.powerOff();
      seen.add(disk.list("").includes("new"));
    }
    expect(seen).toEqual(new Set(outcome === "keeps" ? [true] : [true, false]));
  });

  it("makes all names durable with the sync of a new file", () => {
    for (let seed = 0; seed < 20; seed++) {
      const disk = new ServedSubject(seed, true);
      for (const name of ["a", "b"]) disk.append(name, letters(name));
      disk.sync("b");
      disk.powerOff();
      expect(disk.list("")).toEqual(["a", "b"]);
    }
  });

  it("makes no name durable that came after the sync had begun", () => {
    const names = new Names();
    names.changeInOrder(undefined, "before", new Inode(""));
    const covered = names.pending(undefined);
    names.changeInOrder(undefined, "after", new Inode(""));
    names.commit(covered);
    expect([...names.survivors().values()]).toEqual(["before"]);
  });

  it("loses the last changes of names only", () => {
    const seen = new Set<string>();
    for (let seed = 0; seed < 100; seed++) {
      const disk = new ServedSubject(seed, true);
      for (const name of ["a", "b", "c"]) disk.append(name, letters(name));
      disk.powerOff();
      seen.add(disk.list("").join(""));
    }
    expect(seen).toEqual(new Set(["", "a", "ab", "abc"]));
  });
});

it("a sync keeps a file as it was at the request, whatever is written to the pages that they share", async () => {
  const step = fc.tuple(
    fc.constantFrom("write", "append", "truncate", "begin", "end"),
    fc.nat(2 * PAGE),
    fc.nat(PAGE),
  );
  const law = fc.property(fc.array(step, { minLength: 10, maxLength: 25 }), (steps) => {
    const file = new Inode("f");
    const flying = [];
    let [cache, platter] = ["", ""];
    for (const [salt, [kind, offset, length]] of steps.entries()) {
      if (kind === "begin") flying.push([file.beginSync(), cache]);
      else if (kind === "truncate") {
        file.truncate(offset);
        cache = cache.padEnd(offset, "\0").slice(0, offset);
      } else if (kind !== "end") {
        const [at, bytes] = [
          kind === "append" ? cache.length : offset,
          new Uint8Array(length).fill(salt + 1),
        ];
        file.write(at, bytes);
        cache = cache.padEnd(at, "\0").slice(0, at) + text(bytes) + cache.slice(at + length);
      } else if (flying.length > 0) {
        file.endSync(flying[0][0]);
        platter = flying.shift()[1];
      }
    }
    expect(text(file.read(0, file.size))).toBe(cache);
    file.restart();
    file.truncate(file.size + PAGE);
    expect(text(file.read(0, file.size))).toBe(platter + "\0".repeat(PAGE));
  });
  await fc.assert(law, { seed: 1, numRuns: draws(300) });
});
