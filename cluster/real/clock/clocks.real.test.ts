/** Clocks of real processes: needs Linux on x86-64 and the right to trace one's own children. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import fs, { readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { afterEach, describe, expect, it, onTestFinished } from "vitest";
import { UNMOVED } from "../../../core/cluster.ts";
import { unskewedIn } from "../../../core/runner/faults/unskewed.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { clock as fault } from "../../../nemesis/clock/skew.ts";
import { symbolsOf } from "../../elf.ts";
import { withDescendants } from "../../proc.ts";
import { RealRuntime } from "../runtime.ts";
import { ProcessClocks } from "./clocks.ts";
import { PreloadedClock, withPreload } from "./preloaded.ts";
import { tracedClocks } from "./traced.ts";
import { lacksClocks } from "./trial.ts";
import { vdsoOf, waitsByWallClock } from "./vdso.ts";

const missing = lacksClocks();
if (missing !== undefined) console.warn(`SKIPPED: clocks of processes, because ${missing}`);

/** Busy with its clocks; tells them, in milliseconds, for every line it is sent. */
const TELLER = `
setInterval(() => { for (let i = 0; i < 100; i++) Date.now(); }, 1);
process.stdin.on("data", () => console.log(JSON.stringify([Date.now(), performance.now()])));
console.log("up");`;

interface Teller {
  readonly process: ChildProcess;
  /** Its wall clock minus this process's, and its monotonic clock, in milliseconds. */
  tell(): Promise<{ readonly ahead: number; readonly monotonic: number; readonly width: number }>;
}

const tellers: Teller[] = [];
afterEach(() => {
  for (const teller of tellers.splice(0)) teller.process.kill("SIGKILL");
});

async function teller(env = {}, code = TELLER): Promise<Teller> {
  const child = spawn(process.execPath, ["-e", code], { env, stdio: ["pipe", "pipe", "inherit"] });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  await lines.next();
  const made: Teller = {
    process: child,
    async tell() {
      const before = Date.now();
      child.stdin.write("?\n");
      const { value } = await lines.next();
      const after = Date.now();
      const [wall, monotonic] = JSON.parse(value as string) as [number, number];
      // What it said is true of a moment in between.
      return { ahead: wall - before, monotonic, width: after - before };
    },
  };
  tellers.push(made);
  return made;
}

const runtime = {
  clock: { monotonic: () => Math.round(performance.now() * 1e6), wall: () => Date.now() * 1e6 },
  timer: (delay: number, body: () => void) => {
    const handle = setTimeout(body, delay / 1e6);
    return { cancel: () => clearTimeout(handle) };
  },
} as unknown as ConstructorParameters<typeof ProcessClocks>[0];

describe.skipIf(missing !== undefined)("the wall clock of a process", () => {
  it("jumps forth and back, and its monotonic clock does not", async () => {
    const one = await teller();
    const clocks = new ProcessClocks(runtime, () => [one.process.pid as number]);
    for (const [by, sum] of [
      [3_600, 3_600],
      [-7_200.25, -3_600.25],
      [3_600.25, 0],
    ] as const) {
      const earlier = await one.tell();
      expect(await clocks.jump("n1", by * SECOND)).toEqual({ offset: sum * SECOND });
      const { ahead, monotonic, width } = await one.tell();
      expect(ahead).toBeGreaterThanOrEqual(sum * 1_000 - 1);
      expect(ahead).toBeLessThanOrEqual(sum * 1_000 + width + 1);
      expect(monotonic).toBeGreaterThan(earlier.monotonic);
      expect(monotonic - earlier.monotonic).toBeLessThan(3_000_000);
    }
    clocks.close();
  });

  it("jumps if its vDSO's functions have five bytes, as on Ubuntu 22.04", async () => {
    const one = await teller();
    const { start, end } = vdsoOf(one.process.pid);
    const [memory, image] = [fs.openSync(`/proc/${one.process.pid}/mem`, "r+"), Buffer.alloc(end - start)];
    fs.readSync(memory, image, 0, image.length, start);
    for (const { address, size } of symbolsOf(image, "library", /time/).values())
      image.writeUInt32LE(5, image.indexOf(Buffer.from(new Uint32Array([address, 0, size, 0]).buffer)) + 8);
    expect(symbolsOf(image, "library", /time/).get("__vdso_gettimeofday").size).toBe(5);
    fs.writeSync(memory, image, 0, image.length, start);
    fs.closeSync(memory);
    const clocks = new ProcessClocks(runtime, () => [one.process.pid]);
    await clocks.jump("n1", 600 * SECOND);
    expect((await one.tell()).ahead).toBeGreaterThanOrEqual(599_999);
    clocks.close();
  });

  it("is its own: another process goes on telling the true time", async () => {
    const [one, two] = [await teller(), await teller()];
    const clocks = new ProcessClocks(runtime, () => [one.process.pid as number]);
    await clocks.jump("n1", 86_400 * SECOND);
    const { ahead, width } = await two.tell();
    expect(ahead).toBeGreaterThanOrEqual(-1);
    expect(ahead).toBeLessThanOrEqual(width + 1);
    clocks.close();
  });

  it("drifts until it is reset", async () => {
    const one = await teller();
    const clocks = new ProcessClocks(runtime, () => [one.process.pid as number]);
    await clocks.drift("n1", 11);
    while ((await clocks.offset("n1")) < 5 * SECOND) await new Promise((resolve) => setTimeout(resolve, 20));
    expect((await one.tell()).ahead).toBeGreaterThanOrEqual(5_000);
    await clocks.reset("n1");
    const { ahead, width } = await one.tell();
    expect(ahead).toBeLessThanOrEqual(width + 1);
    clocks.close();
  });

  it("goes on as it did when the member is another process", async () => {
    let current = await teller();
    const clocks = new ProcessClocks(runtime, () => [current.process.pid as number]);
    await clocks.jump("n1", 600 * SECOND);
    current.process.kill("SIGKILL");
    await once(current.process, "close");
    current = await teller();
    await clocks.started("n1");
    expect((await current.tell()).ahead).toBeGreaterThanOrEqual(599_999);
    clocks.close();
  });

  it("is that of the children that it has and forks, until it is reset", async () => {
    const script = 'exec 3<&0; while read _ <&3; do (sleep 0.3; printf "%(%s)T\\n" -1); done & wait';
    const shell = spawn("bash", ["-c", script]);
    onTestFinished(() => void shell.stdin.end());
    const ahead = async () => {
      shell.stdin.write("\n");
      return Number(await once(shell.stdout, "data")) - Date.now() / 1_000;
    };
    expect(await ahead()).toBeLessThan(60);
    const clocks = new ProcessClocks(runtime, () => withDescendants([shell.pid as number]));
    await clocks.jump("n1", 600 * SECOND);
    expect(await ahead()).toBeGreaterThan(540);
    const asked = ahead();
    await clocks.reset("n1");
    expect(await asked).toBeLessThan(60);
    clocks.close();
  });

  it("is that of a program that it becomes", async () => {
    const loop = "setInterval(() => Date.now() > process.argv[1] && process.exit(0), 10)";
    const words = [process.execPath, "-e", loop, String(Date.now() + 3_000_000)];
    const shell = spawn("sh", ["-c", 'read _; exec "$@"', "sh", ...words]);
    onTestFinished(() => void shell.kill("SIGKILL"));
    const clocks = new ProcessClocks(runtime, () => [shell.pid as number]);
    await clocks.jump("n1", 3_600 * SECOND);
    shell.stdin.write("\n");
    expect(await once(shell, "exit")).toEqual([0, null]);
    clocks.close();
  });

  it("does not count as moved if the node runs where it cannot be seen", async () => {
    const clocks = new ProcessClocks(runtime, () => [], { isRunning: () => true });
    expect([await clocks.drift("n1", 2), await clocks.offset("n1")]).toEqual([UNMOVED, 0]);
    clocks.close();
  });

  it("says at its reset if a thread waits for a time of it", async () => {
    const code = `from ctypes import *; import time
libc, lock = CDLL(None), create_string_buffer(64)
libc.sem_init(lock, 0, 0)
while True: print(flush=True); libc.sem_timedwait(lock, (c_long * 2)(int(time.time()) + 1, 0))`;
    const [waiter, other] = [spawn("/usr/bin/python3", ["-c", code]), (await teller()).process];
    onTestFinished(() => void waiter.kill("SIGKILL"));
    await once(waiter.stdout, "data");
    const clocks = new ProcessClocks(runtime, (node) => [node === "n1" ? waiter.pid : other.pid]);
    for (const node of ["n1", "n2"]) await clocks.jump(node, 600 * SECOND);
    await expect.poll(() => waitsByWallClock(waiter.pid), { timeout: 60_000 }).toBe(true);
    expect(await clocks.reset("n1")).toHaveProperty("isMistimed");
    expect(await clocks.reset("n2")).not.toHaveProperty("isMistimed");
    clocks.close();
  });

  const [RAW, VDSO] = [
    "syscall(SYS_clock_gettime, CLOCK_REALTIME, &now)",
    "clock_gettime(CLOCK_REALTIME, &now)",
  ];
  it.each([
    ["bypasses the vDSO", { worker: RAW }, 100, 0, ["worker"]],
    ["uses the vDSO", { worker: VDSO }, 100, 1, []],
    ["is idle", { worker: VDSO }, 0, 1, []],
    ["serves without the vDSO, beside one that uses it,", { server: RAW, worker: VDSO }, 100, 0, ["server"]],
    ["serves with the vDSO, beside one that bypasses it,", { server: VDSO, worker: RAW }, 100, 1, ["worker"]],
  ])("of a program that %s gives the fault its count", async (_, calls, requests, hits, missed) => {
    const directory = fs.mkdtempSync(join(tmpdir(), "faultline-clock-"));
    const headers = ["arpa/inet", "sys/syscall", "time", "unistd"].map((name) => `#include <${name}.h>\n`);
    const listen = `struct sockaddr_in at = { AF_INET, 0, { htonl(INADDR_LOOPBACK) } };
      int s = socket(AF_INET, SOCK_STREAM, 0); bind(s, (void *) &at, sizeof at); listen(s, 1);`;
    const programs = Object.entries(calls).map(([name, call]) => {
      const input = `${headers.join("")} int main() { ${name === "server" ? listen : ""}
        struct timespec now; char c; while (read(0, &c, 1) > 0) { ${call}; usleep(100); write(1, &c, 1); } }`;
      execFileSync("cc", ["-xc", "-", "-o", join(directory, name)], { input });
      return spawn(join(directory, name));
    });
    const own = new ProcessClocks(runtime, () => programs.map(({ pid }) => pid));
    onTestFinished(() => {
      own.close();
      for (const program of programs) program.kill("SIGKILL");
      fs.rmSync(directory, { recursive: true });
    });
    const request = () =>
      Promise.all(programs.map(({ stdin, stdout }) => stdin.write("?") && once(stdout, "data")));
    await request();
    const real = new RealRuntime(1);
    const injector = fault.open({ nodes: ["n1"], can: { clocks: tracedClocks(own, real) } }, real);
    await injector.invoke("start-clock", { kind: "jump-forward", target: "all", byMs: 60_000 });
    for (let i = 0; i < requests; i++) await request();
    expect(await injector.invoke("heal-clock", null)).toHaveProperty("hits", hits);
    expect(unskewedIn(real.events).map(({ remark }) => remark)).toEqual(
      missed.map((program) => expect.stringContaining(`did not reach ${program} on n1`)),
    );
  });

  it("is given up when the process ends meanwhile", async () => {
    const one = await teller();
    const clocks = new ProcessClocks(runtime, () => [one.process.pid as number]);
    one.process.kill("SIGKILL");
    expect(await clocks.jump("n1", SECOND)).toEqual({ offset: SECOND });
    clocks.close();
  });

  it("leaves a process stopped that was stopped before", async () => {
    const one = await teller();
    one.process.kill("SIGSTOP");
    while (!/\) T /.test(readFileSync(`/proc/${one.process.pid}/stat`, "latin1")))
      await new Promise((resolve) => setTimeout(resolve, 5));
    const clocks = new ProcessClocks(runtime, () => [one.process.pid as number]);
    await clocks.jump("n1", 60 * SECOND);
    const answer = one.tell();
    const first = await Promise.race([answer, new Promise((resolve) => setTimeout(resolve, 300, "silent"))]);
    expect(first).toBe("silent");
    one.process.kill("SIGCONT");
    expect((await answer).ahead).toBeGreaterThanOrEqual(59_999);
    clocks.close();
  });
});

describe("the wall clock of a Node program", () => {
  const DAY = 86_400;
  async function preloaded(whyUnpatched: string | undefined, code = TELLER) {
    const clock = new PreloadedClock(fs.mkdtempSync(join(tmpdir(), "faultline clock-")));
    const env = { NODE_OPTIONS: withPreload(clock.directory, undefined, []) };
    const one = await teller(env, code);
    await expect.poll(() => clock.isLoaded, { timeout: 60_000 }).toBe(true);
    const clocks = new ProcessClocks(runtime, () => [one.process.pid], {
      preloaded: new Map([["n1", clock]]),
      whyUnpatched,
    });
    onTestFinished(() => {
      clocks.close();
      one.process.kill("SIGKILL");
      fs.rmSync(clock.directory, { recursive: true });
    });
    return { one, clocks, env };
  }

  it.each([
    ["without a patch", "no rights"],
    ["by no more with one", undefined],
  ])("jumps, drifts and is reset, %s", async (_, why) => {
    const { one, clocks } = await preloaded(why);
    await clocks.jump("n1", -DAY * SECOND);
    const { ahead, width } = await one.tell();
    expect(Math.abs(ahead + DAY * 1_000)).toBeLessThanOrEqual(width + 2);
    expect((await clocks.offset("n1")) / SECOND).toBeCloseTo(-DAY, 2);
    await clocks.drift("n1", DAY);
    await expect.poll(async () => (await one.tell()).ahead, { timeout: 60_000 }).toBeGreaterThan(60_000);
    await clocks.reset("n1");
    const after = await one.tell();
    expect(Math.abs(after.ahead)).toBeLessThanOrEqual(after.width + 1);
  });

  it("is wrong from its first line, however it is read", async () => {
    const { clocks, env } = await preloaded("no rights");
    await clocks.jump("n1", 100 * DAY * SECOND);
    const code = `class Own extends Date {}
      assert(new Own() instanceof Own && new Date().constructor === Date && +new Date(5) === 5);
      const times = [Date.now(), new Date(), Date(), new Own(), performance.timeOrigin];
      times.push(new Intl.DateTimeFormat("en", { dateStyle: "short", timeStyle: "short", hourCycle: "h23" }).format());
      const server = http.createServer((_, response) => response.end()).listen(0, "127.0.0.1", async () => {
        times.push((await fetch("http://127.0.0.1:" + server.address().port)).headers.get("date"));
        const { Worker } = await import("node:worker_threads");
        for (const options of [{}, { env: { OWN: "1" } }, { execArgv: [] }]) {
          const worker = new Worker("require('worker_threads').parentPort.postMessage(Date.now())", { eval: true, ...options });
          times.push(...(await events.once(worker, "message")));
        }
        process.stdout.write(JSON.stringify(times.map((time) => +new Date(time))), () => process.exit());
      });`;
    const times = JSON.parse(execFileSync(process.execPath, ["-e", code], { env, encoding: "utf8" }));
    expect(times.map((time) => Math.round((time - Date.now()) / 1_000 / DAY))).toEqual(Array(10).fill(100));
  });

  it("lets it start sandboxed children", async () => {
    const { env } = await preloaded("no rights");
    const code = `const flag = ["--permission", "--experimental-permission"].find((each) => process.allowedNodeEnvironmentFlags.has(each));
      for (const how of ["execFileSync", "spawn"]) child_process[how](process.execPath, [flag, "--no-warnings", "-p", "1 + 1"], { stdio: "inherit" });`;
    expect(execFileSync(process.execPath, ["-e", code], { env, encoding: "utf8" })).toBe("2\n2\n");
  });

  it("has the program's own reading as evidence", async () => {
    const { clocks } = await preloaded(
      "no rights",
      `const { now } = Date; Date.now = () => now() + 7000; ${TELLER}`,
    );
    await clocks.jump("n1", 60 * SECOND);
    expect((await clocks.offset("n1")) / SECOND).toBeCloseTo(67, 2);
  });

  it("does not count as moved if the program only launches another", async () => {
    const { one, clocks } = await preloaded(
      "no rights",
      `process.stdin.on("data", () => child_process.spawn("cat")); ${TELLER}`,
    );
    await one.tell();
    expect([await clocks.jump("n1", 60 * SECOND), await clocks.offset("n1")]).toEqual([UNMOVED, 0]);
    expect(clocks.remarks()).toEqual([expect.stringMatching(/n1 was not moved.*no rights/)]);
  });
});
