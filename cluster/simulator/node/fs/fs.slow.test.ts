/** What a loss of power leaves, and what is no file of the disk. The conformance programs cover the calls themselves. */
import real from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { SimulatedDisk } from "../../files/disk.ts";
import { World } from "../../world/world.ts";
import { createFs } from "./index.ts";

function machine(seed, syncsDirectories = false) {
  const world = new World(seed);
  const disk = new SimulatedDisk(world, world.lane(0, 0), world.random.fork("disk"));
  const [asserted, calls] = [[], []];
  const guest = {
    umask: 0o022,
    ahead: 0,
    local: (make) => make(guest),
    called: (name, target) => calls.push(`${name} ${target}`),
    runtime: world.tester,
    disk,
    directory: "/data",
    cwd: "/data",
    alive: true,
    syncsDirectories,
    callback: (body) => body,
    after: (delay, body) => world.tester.timer(delay, body),
    adopt: (value) => value,
    print() {},
    asserted: (lines) => asserted.push(lines),
    refuse(what) {
      throw new Error(`refused: ${what}`);
    },
  };
  const { fs, promises } = createFs(guest);
  return { world, disk, fs, promises, asserted, calls };
}

it("names an open file by its path after a rename", () => {
  const { fs, calls } = machine(1);
  const fd = fs.openSync("journal.new", "a");
  fs.renameSync("journal.new", "journal");
  fs.writeSync(fd, "x");
  fs.fsyncSync(fd);
  expect(calls.slice(-2)).toEqual(["write /data/journal", "fsync /data/journal"]);
});

/** The contents of "f" that a loss of power leaves after `work`, over some seeds. */
async function outcomes(work, syncsDirectories) {
  const seen = new Set();
  for (let seed = 0; seed < 40; seed++) {
    const own = machine(seed, syncsDirectories);
    own.fs.writeFileSync("f", "old", { flush: true });
    own.fs.fsyncSync(own.fs.openSync("."));
    let done = false;
    void Promise.resolve(work(own)).then(() => {
      done = true;
    });
    await own.world.run(() => done, 1e12);
    own.disk.powerOff();
    seen.add(own.fs.readFileSync("f", "utf8"));
  }
  return [...seen].sort();
}

describe("a loss of power", () => {
  it("may take what was not synced, and leaves what was", async () => {
    expect(await outcomes(({ fs }) => fs.writeFileSync("f", "new"))).toContain("old");
    expect(await outcomes(({ fs }) => fs.writeFileSync("f", "new", { flush: true }))).toEqual(["new"]);
    expect(await outcomes(({ fs }) => fs.writeFileSync("f", "new", { flag: "as" }))).toEqual(["oldnew"]);
    expect(await outcomes(({ promises }) => promises.writeFile("f", "new", { flush: true }))).toEqual([
      "new",
    ]);
  });

  it("may take what was written while a sync was on its way", async () => {
    const left = await outcomes(async ({ fs, promises, world }) => {
      const file = await promises.open("f", "a");
      const synced = file.sync();
      await new Promise((resolve) => world.tester.timer(81_000, resolve));
      fs.writeSync(file.fd, "!");
      await synced;
    });
    expect(left).toContain("old");
  });

  it("may undo a rename until the directory is synced, or on ext4 until the journal is committed", async () => {
    const replace =
      (synced) =>
      async ({ promises }) => {
        await promises.writeFile("t", "new", { flush: true });
        await promises.rename("t", "f");
        if (synced !== undefined) await (await promises.open(synced)).sync();
      };
    expect(await outcomes(replace())).toEqual(["new", "old"]);
    expect(await outcomes(replace("f"))).toEqual(["new"]);
    expect(await outcomes(replace("f"), true)).toEqual(["new", "old"]);
    expect(await outcomes(replace("."), true)).toEqual(["new"]);
  });

  it.each([
    ["fdatasyncSync", 0, ["new", "old"]],
    ["fdatasyncSync", 1, ["new"]],
    ["fsyncSync", 0, ["new"]],
  ])("after a rename and %s of a write at %i in another file, leaves %j", async (sync, position, left) => {
    const work = ({ fs }) => {
      for (const name of ["log", "t"]) fs.writeFileSync(name, "new", { flush: true });
      const fd = fs.openSync("log", "r+");
      fs.renameSync("t", "f");
      fs.writeSync(fd, "abc", position);
      fs[sync](fd);
    };
    expect(await outcomes(work)).toEqual(left);
  });
});

describe("a loss of power in a tree", () => {
  /** All paths that are left, over some seeds. */
  function trees(work) {
    const seen = new Set();
    for (let seed = 0; seed < 40; seed++) {
      const { fs, disk } = machine(seed);
      fs.writeFileSync("f", "kept", { flush: true });
      work(fs);
      disk.powerOff();
      const paths = fs.readdirSync(".", { recursive: true });
      seen.add(paths.map((path) => `${path}:${fs.statSync(path).nlink}`).join(" "));
    }
    return [...seen].sort();
  }

  it("may undo a new directory, but never loses a synced file with it", () => {
    const left = trees((fs) => {
      fs.mkdirSync("d/e", { recursive: true });
      fs.renameSync("f", "d/e/f");
    });
    expect(left).toEqual(["d:2 f:1", "d:3 d/e:2 d/e/f:1", "d:3 f:1 d/e:2", "f:1"]);
  });

  it("may undo a link, but not without the unlink that followed", () => {
    const left = trees((fs) => {
      fs.linkSync("f", "g");
      fs.unlinkSync("f");
    });
    expect(left).toEqual(["f:1", "f:2 g:2", "g:1"]);
  });
});

it("lets time pass between the truncation and the write of writeFile", () => {
  const { fs, world } = machine(1);
  fs.writeFileSync("f", "old");
  fs.writeFile("f", "new", () => {});
  const seen = new Set();
  world.runUntil(() => !seen.add(fs.readFileSync("f", "utf8")), 1e9);
  expect([...seen]).toEqual(["old", "", "new"]);
});

it("fails calls while the disk is faulty", () => {
  const { fs, disk } = machine(1);
  const fd = fs.openSync("f", "w");
  disk.inject({ kind: "full" });
  expect(() => fs.writeSync(fd, "x")).toThrow("ENOSPC: no space left on device, write");
  disk.inject({ kind: "sync-error" });
  expect(() => fs.fsyncSync(fd)).toThrow("EIO: i/o error, fsync");
});

it("cuts one write short on a full disk, which writeFile reports", () => {
  const { fs, disk } = machine(1);
  const fd = fs.openSync("f", "a");
  fs.writeSync(fd, "old");
  disk.inject({ kind: "full" });
  expect(fs.writeSync(fd, "record")).toBe(3);
  expect(() => fs.writeSync(fd, "ord")).toThrow("ENOSPC");
  disk.heal();
  disk.inject({ kind: "full" });
  expect(() => fs.writeFileSync(fd, "second one")).toThrow("ENOSPC");
  expect(fs.readFileSync("f", "utf8")).toBe("oldrecsecon");
});

it.each([false, true])(
  "a loss of power may undo unsynced modes and times (syncsDirectories: %s)",
  (posix) => {
    const left = (then) => {
      const seen = Array.from({ length: 20 }, (_, seed) => {
        const { fs, disk } = machine(seed, posix);
        const fd = fs.openSync("f", "w", 0o600);
        fs.futimesSync(fd, 1, 1);
        for (const each of [fd, fs.openSync(".")]) fs.fsyncSync(each);
        fs.fchmodSync(fd, 0o640);
        fs.futimesSync(fd, 2, 2);
        then(fs, fd);
        disk.powerOff();
        const [name] = fs.readdirSync(".");
        const { mode, mtimeMs } = fs.statSync(name);
        return `${name} ${(mode & 0o777).toString(8)} ${mtimeMs}`;
      });
      return [...new Set(seen)].sort();
    };
    expect(left((fs, fd) => fs.fdatasyncSync(fd))).toEqual(["f 600 1000", "f 640 1000", "f 640 2000"]);
    expect(left((fs, fd) => fs.fsyncSync(fd))).toEqual(["f 640 2000"]);
    // Only a journal keeps them in order with a later rename.
    expect(left((fs) => fs.renameSync("f", "g")).some((each) => /^g .* 1000/.test(each))).toBe(posix);
  },
);

it("returns a write error once through each descriptor that was open", () => {
  const { fs, disk } = machine(1);
  const [writer, reader] = [fs.openSync("f", "w"), fs.openSync("f", "r")];
  fs.writeSync(writer, "x");
  disk.inject({ kind: "sync-error" });
  for (const fd of [writer, reader]) expect(() => fs.fsyncSync(fd)).toThrow("EIO");
  for (const fd of [writer, reader, fs.openSync("f", "r")]) fs.fsyncSync(fd);
});

it("changes no file of this machine", () => {
  const home = real.mkdtempSync(join(tmpdir(), "faultline-fs-"));
  onTestFinished(() => real.rmSync(home, { recursive: true }));
  const [old, fresh] = [join(home, "old"), join(home, "fresh")];
  real.writeFileSync(old, "real");
  const { fs } = machine(1);
  fs.appendFileSync(old, " and simulated");
  fs.writeFileSync(fresh, "");
  expect([fs.readFileSync(old, "utf8"), fs.readdirSync(home), fs.readdirSync(".")]).toEqual([
    "real and simulated",
    ["fresh", "old"],
    [],
  ]);
  fs.renameSync(old, "moved");
  expect([fs.readdirSync(home), fs.statSync("moved").size]).toEqual([["fresh"], 18]);
  expect([real.readFileSync(old, "utf8"), real.readdirSync(home)]).toEqual(["real", ["old"]]);
});

it("passes whole lines of assertions on", () => {
  const { fs, asserted } = machine(1);
  for (const part of ["{", "}\n{"]) fs.appendFileSync("/dev/assertions/sdk.jsonl", part);
  expect(asserted.join("")).toBe("{}\n");
});
