/** The files of Linux programs: their calls, their faults, their project and `prepare`. */
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it, vi } from "vitest";
import type { DiskFault } from "../../../core/cluster.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { runInMemory } from "../../../src/run/stored-run.ts";
import { ProgramFields } from "../../services/launch.ts";
import type { Machines } from "../machines.ts";
import { preparedBy } from "./prepared.ts";
import { compiled, onLinux, type Setting, simulated } from "./testing/run.ts";

const folder = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "faultline-files-")));
const files = compiled("files", folder);
vi.stubEnv("XDG_CACHE_HOME", folder);
afterAll(() => fs.rmSync(folder, { recursive: true }));

function projectWith(entries: { [path: string]: string }) {
  const own = fs.mkdtempSync(join(folder, "a, b:"));
  for (const [path, text] of Object.entries(entries)) fs.writeFileSync(join(own, path), text);
  return { folder: own, hidden: ["store"] };
}

/** Cuts the power whenever the program prints "off". */
function cycled(
  command: string[],
  boots: number,
  setting: Setting = {},
  onLine?: (line: string, machines: Machines) => void,
) {
  const react = (line: string, machines: Machines) => {
    onLine?.(line, machines);
    if (line !== "off") return;
    machines.host("n1").powerOff();
    machines.disk("n1").heal();
    if (machines.host("n1").incarnations < boots) machines.runtime.timer(SECOND, () => machines.start("n1"));
  };
  return simulated(command, 1, react, setting);
}

/** What became of the attempts to store, with a fault from the line `when` on. */
function outcomes(way: string, fault?: DiskFault, when = "ready") {
  const lines = cycled([files, way], 10, { syncsDirectories: true }, (line, machines) => {
    if (fault && line === when) machines.disk("n1").inject(fault);
  });
  const all = [...lines.join(" ").matchAll(/(\w+) off (kept|lost)/g)];
  expect(all).toHaveLength(9);
  return [...new Set(all.map(([, result, fate]) => (result === "stored" ? fate : result)))];
}

it("agrees with Linux on times, errors, locks and generated calls", () => {
  for (const words of [["calls"], ...[1, 2, 3, 4, 5, 6].map((seed) => ["generated", `${seed}`])])
    expect(simulated([files, ...words])).toEqual(onLinux([files, ...words]));
});

it.each([
  ["with a journal", {}],
  ["without one", { syncsDirectories: true }],
  ["in a project", { syncsDirectories: true, launch: { project: projectWith({}) } }],
])("shows exactly what the disk holds after generated calls and power losses, %s", (_, setting) => {
  const held: string[][] = [];
  const lines = cycled([files, "generated"], 25, setting, (line, machines) => {
    if (line !== "listed") return;
    const { names } = machines.disk("n1");
    const entries = Array.from(names.entries(), ([name, inode]) => {
      const hash = inode.read(0, Infinity).reduce((sum, byte) => (31 * sum + byte) >>> 0, 0);
      return `./${names.pathOf(name)} ${inode.size} ${hash}`;
    });
    held.push(entries.sort());
  });
  const shown = lines.join("\n").split("listed").slice(0, -1);
  expect(held.flat().length).toBeGreaterThan(100);
  expect(shown.map((text) => text.match(/^\.\/.*/gm)?.sort() ?? [])).toEqual(held);
});

describe("a power loss", () => {
  it.each([
    "fsync",
    "syncfs",
    "O_SYNC",
    "rename",
    "O_TMPFILE",
    "map, msync",
    "map, fsync",
    "AIO, fsync",
    "AIO, O_SYNC",
    "AIO, RWF_DSYNC",
  ])("keeps what %s stores", (way) => expect(outcomes(way)).toEqual(["kept"]));

  it("keeps a directory and a link whose sync is in flight", () => {
    const script = "[ -L link ] && exec ls link/; mkdir folder; >folder/file; ln -s folder link; sync";
    const lines = simulated(
      ["sh", "-c", `${script}; echo synced; while sync; do :; done`],
      1,
      (line, machines) => {
        if (line !== "synced") return;
        machines.runtime.timer(SECOND / 50, () => machines.host("n1").powerOff());
        machines.runtime.timer(SECOND, () => machines.start("n1"));
      },
    );
    expect(lines).toEqual(["synced", "file"]);
  });

  it.each(["write", "sync_file_range", "early rename", "unsynced rename", "map", "map, half msync", "AIO"])(
    "loses what %s stores",
    (way) => expect(outcomes(way)).toContain("lost"),
  );

  it("keeps the size that fallocate has set, after a commit of the journal", () => {
    const allocate = 'syscall(285, fileno(F), 0, 0, 9000) if open(F, ">a")';
    const script = `stat -c %s a 2>/dev/null; rm -f a; perl -e '${allocate}'; sync .; echo off`;
    expect(cycled(["sh", "-c", script], 6).filter((line) => line === "9000")).toHaveLength(5);
  });

  it("is an error where writes could not be followed", () => {
    expect(() => outcomes("map, mprotect")).toThrow(/uses mprotect/);
  });

  it("keeps what init wrote, empties /dev/shm, reaches /tmp, and repeats with its file times", () => {
    const script = `cat first; ls /dev/shm; echo >/dev/shm/left; cat ${folder}/t || echo; echo a >${folder}/t; stat -c %y ${folder}/t; echo off`;
    const play = () =>
      cycled(["sh", "-c", script], 5, { launch: { init: [["sh", "-c", "echo made >first"]] } });
    const lines = play();
    expect(lines.filter((line) => /made|left/.test(line))).toEqual(Array(5).fill("made"));
    expect(lines.filter((line) => line === "a").length).toBeLessThan(4);
    expect(new Set(lines.filter((line) => line.endsWith("+0000"))).size).toBe(5);
    expect(play()).toEqual(lines);
  });
});

it("a power loss may undo a change of a mode or a time, unless that was synced", () => {
  const left = (sync: string) => {
    const script = `test -e f && stat -c "left %a %Y" f; touch -d @1 f; chmod 600 f; sync; chmod 640 f; touch -d @2 f; ${sync}; echo off; sleep 9`;
    const lines = cycled(["sh", "-c", script], 12, { syncsDirectories: true });
    return [...new Set(lines.filter((line) => line.startsWith("left")))].sort();
  };
  expect(left("true")).toEqual(["left 600 1", "left 640 1", "left 640 2"]);
  expect(left("sync f")).toEqual(["left 640 2"]);
});

describe("a disk fault", () => {
  it.each<[DiskFault, string, string, string?]>([
    [{ kind: "full" }, "fsync", "ENOSPC"],
    [{ kind: "full" }, "fallocate", "kept"],
    [{ kind: "full" }, "unchecked write", "lost"],
    [{ kind: "full" }, "unchecked count", "lost"],
    [{ kind: "error", probability: 1 }, "fsync", "EIO"],
    [{ kind: "sync-error" }, "fsync", "EIO"],
    [{ kind: "full" }, "AIO", "ENOSPC"],
    [{ kind: "sync-error" }, "AIO, RWF_DSYNC", "EIO"],
    [{ kind: "sync-error" }, "retried fsync", "lost"],
    [{ kind: "bit-flip", file: "data", bits: 1 }, "rename", "lost", "stored"],
    [{ kind: "truncate", file: "data", bytes: 1 }, "fsync", "lost", "stored"],
  ])("%j with %s gives %s", (fault, way, outcome, when) =>
    expect(outcomes(way, fault, when)).toEqual([outcome]),
  );

  it("is returned once through each description that was open, and by syncfs", () => {
    const lines = simulated([files, "errors"], 1, (line, machines) => {
      if (line === "ready") machines.disk("n1").inject({ kind: "sync-error" });
    });
    expect(lines.filter((line) => line.includes("sync"))).toEqual([
      ...["fsync(writer): EIO", "fsync(dup(writer)): 0", 'fsync(open("a", O_RDONLY)): 0'],
      ...["fdatasync(other): EIO", "fsync(other): 0", "fsync(reader): EIO", "fsync(reader): 0"],
      ...["syncfs(reader): EIO", "syncfs(reader): 0"],
    ]);
  });

  it("lets a sync lie", () => expect(outcomes("fsync", { kind: "lying-sync" })).toContain("lost"));

  it("slows a sync, and not the write before it", () => {
    let seconds = 0;
    cycled([files, "fsync"], 1, {}, (line, machines) => {
      if (line === "ready") machines.disk("n1").inject({ kind: "slow", latency: SECOND });
      seconds = Math.floor(machines.world.now / SECOND);
    });
    expect(seconds).toBe(1);
  });
});

it.each([
  ["open", "new 0"],
  ["partial write", "new 4096"],
  ["fsync", "new 8192"],
  ["rename", "data 8192"],
])("can be killed right after %s", (call, left) => {
  const called = (name: string, target: string, machines: Machines) => {
    if (name !== call || target === "/") return;
    machines.kill("n1");
    machines.runtime.timer(0, () => machines.start("n1"));
  };
  const script = `stat -c "%n %s" * 2>/dev/null || ${files} rename`;
  expect(simulated(["sh", "-c", script], 1, undefined, { called })).toEqual(["lost", left]);
});

it("works in its project, and never changes it", () => {
  const project = projectWith({ a: "old\n", b: "b\n", store: "" });
  fs.symlinkSync(join(project.folder, "a"), join(project.folder, "link"));
  const script = "echo * $(cat /faultline/n1/a); echo new >link; rm -f b; sync; echo off";
  expect(cycled(["sh", "-c", script], 2, { launch: { project, files: { own: "" } } }).slice(0, 3)).toEqual([
    "a b link own old",
    "off",
    "a link own new",
  ]);
  expect(fs.readdirSync(project.folder).sort()).toEqual(["a", "b", "link", "store"]);
  expect(fs.readFileSync(join(project.folder, "a"), "utf8")).toBe("old\n");
});

it("sees the application's part of a folder that also holds runs", () => {
  const { folder } = projectWith({});
  for (const name of ["own", "runs"]) fs.mkdirSync(join(folder, "store", name), { recursive: true });
  const project = { folder, hidden: ["store/runs"] };
  expect(simulated(["ls", "store"], 1, undefined, { launch: { project } })).toEqual(["own"]);
});

it("corrupts data, but not the project's code", () => {
  const project = projectWith({ "wallet.py": "code\n" });
  const script = "echo data >wal; sync; echo stored; cat wallet.py wal; echo";
  const lines = cycled(["sh", "-c", script], 1, { launch: { project } }, (line, machines) => {
    if (line === "stored") machines.disk("n1").inject({ kind: "truncate", file: "wal", bytes: 3 });
  });
  expect(lines).toEqual(["stored", "code", "da"]);
});

it.each([
  ["aof-everysec", "invalid"],
  ["aof-always", "valid"],
])("finds Redis with %s %s under power loss", async (persistence, validity) => {
  const plan = { system: "redis", place: "simulated", nodes: 1, redis: { persistence }, seed: 1 };
  const { result } = await runInMemory({
    ...plan,
    faults: ["power"],
    duration: 12,
    rate: 20,
    faultInterval: 1.5,
  });
  expect(result.validity).toBe(validity);
});

it.each(["ln -s b a", "mv l a", "ln -P l a"])("follows a link that takes a file's place by %s", (how) => {
  const first = `ln -s b l; >b; >a; >a; rm a; ${how}; echo new >a; sync b; echo x >>b; echo off; sleep 9`;
  expect(cycled(["sh", "-c", `if [ -e b ]; then head -n1 b; else ${first}; fi`], 2)).toEqual(["off", "new"]);
});

it.each([true, false])("keeps what precedes the load only with durableBoot: %s", (durableBoot) => {
  const script = "seq 9999 | cmp -s - a && echo kept; seq 9999 >a; echo up; echo off; sleep 9";
  const lines = cycled(["sh", "-c", script], 2, { durableBoot }, (line, machines) => {
    if (line === "up") machines.runtime.trace("phase-load");
  });
  expect(lines.includes("kept")).toBe(durableBoot);
});

describe("prepare", () => {
  const play = (script: string, then: string, project = projectWith({ a: "" })) =>
    simulated(["sh", "-c", then], 1, undefined, {
      launch: { init: [["sh", "-c", script]], prepared: 1, project },
    });

  it("runs once, and gives the same run either way", () => {
    const made = () =>
      preparedBy([{ command: ["mkdir", "d"], env: {}, cwd: "/faultline/n1" }], "n1", ProgramFields.parse({}))
        .images;
    expect([...made().keys()]).toEqual(["/faultline/n1/d"]);
    expect(made()).toBe(made());
    const project = projectWith({ a: "" });
    const again = () =>
      play("od -N8 /dev/urandom >r; chmod 751 a", "stat -c %a a; cat r; echo $$; date +%N", project);
    expect(again()).toEqual(["751", ...again().slice(1)]);
  });

  it("runs again for other variables, files, or another program", () => {
    const program = join(folder, "tool");
    const made = (env: { A?: string }, text: string) =>
      simulated(["cat", "out"], 1, undefined, {
        launch: { init: [[program]], prepared: 1, env, files: { text } },
      });
    fs.writeFileSync(program, "#!/bin/sh\necho old $A $(cat text) >out", { mode: 0o755 });
    expect([made({}, "a"), made({}, "b"), made({ A: "1" }, "b")].flat()).toEqual([
      "old a",
      "old b",
      "old 1 b",
    ]);
    fs.writeFileSync(program, "#!/bin/sh\necho new $A $(cat text) >out");
    expect(made({}, "a")).toEqual(["new a"]);
  });

  it("keeps the commands before one that has to run on the node", () => {
    const init = ["echo first | tee a", "echo second; mkfifo b"].map((script) => ["sh", "-c", script]);
    expect(simulated(["ls"], 1, undefined, { launch: { init, prepared: 2 } })).toEqual(["second", "a", "b"]);
  });

  it.each([
    ["reads", "cat a", "a"],
    ["misses", "test -r b && echo new", "b"],
    ["lists", "ls | grep new", "new"],
  ])("runs again after a change of what it %s", (_, script, file) => {
    const project = projectWith({ a: "" });
    const again = () => play(`{ ${script}; } >out; true`, "cat out", project);
    expect(again()).toEqual([]);
    fs.writeFileSync(join(project.folder, file), "new\n");
    expect(again()).toEqual(["new"]);
  });

  it.each(["203.0.113.1", "::ffff:203.0.113.1"])("runs on the node if it connects to %s", (address) => {
    expect(play(`bash -c ': >/dev/tcp/${address}/1' 2>/dev/null; echo here`, "true")).toEqual(["here"]);
  });

  it("runs on the node if it looks up another node, but not an outside host", () => {
    expect(play("getent hosts db; echo here", "true")).toEqual(["here"]);
    expect(play("getent hosts updates.example; echo here", "true")).toEqual([]);
  });

  it("runs on the node if it fails, or does more than make files", () => {
    expect(play("echo why; exit 3", "true")).toEqual(["why", "ended with 3"]);
    expect(play("mv a b", "ls")).toEqual(["b"]);
    expect(play("mkfifo p", "ls")).toEqual(["a", "p"]);
  });
});
