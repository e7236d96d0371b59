/** Servers in lock-step under the built command line. Those of each kind have tests in systems/. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { afterAll, expect, it, onTestFinished, vi } from "vitest";
import { readProc, statusOf, withDescendants } from "../../proc.ts";
import { archiveOf } from "./template.ts";

const main = fileURLToPath(new URL("../../../dist/src/cli/main.js", import.meta.url));
const starter = fileURLToPath(new URL("../../../examples/starter-service", import.meta.url));
const home = mkdtempSync(join(tmpdir(), "faultline-lockstep-"));
afterAll(() => rmSync(home, { recursive: true }));

interface Started {
  readonly child: ChildProcess;
  readonly ended: Promise<{
    readonly status: number | null;
    readonly stdout: string;
    readonly stderr: string;
  }>;
}

function start(line: string, variables: NodeJS.ProcessEnv = {}): Started {
  const env = { ...process.env, NO_COLOR: "1", XDG_CACHE_HOME: join(home, "cache"), ...variables };
  const store = mkdtempSync(join(home, "store-"));
  const child = spawn(process.execPath, [main, ...line.split(" "), "--store", store], { cwd: starter, env });
  const ended = Promise.all([once(child, "close"), text(child.stdout), text(child.stderr)]);
  return { child, ended: ended.then(([[status], stdout, stderr]) => ({ status, stdout, stderr })) };
}

it("repeats the starter's seeds in processes that run side by side, with one template or two", async () => {
  // With slow readings, virtual time would move if Faultline watched the server by the node's clock.
  const faults =
    "--faults kill,stop,pause,partition,clock --fault-interval 0.5 --set simulatedClock.readMs=0.1";
  const hashOf = async (seed: number, cache: string): Promise<string> => {
    const line = `run --system ./system.ts --seed ${seed} --duration 4 --rate 20 ${faults} --json`;
    const { status, stdout, stderr } = await start(line, { XDG_CACHE_HOME: join(home, cache) }).ended;
    // 2: a fault never took effect.
    expect([0, 2], stderr).toContain(status);
    const { traceHash } = JSON.parse(stdout);
    expect(traceHash).toMatch(/^[\da-f]+$/);
    return traceHash;
  };
  const [first, second, other] = await Promise.all([
    hashOf(1, "cache"),
    hashOf(1, "second"),
    hashOf(2, "cache"),
  ]);
  expect(second).toBe(first);
  expect(other).not.toBe(first);
  // The empty cluster, and the one with the schema.
  expect(readdirSync(join(home, "cache/faultline/prepared"))).toHaveLength(2);
});

it("builds a template again for another server, even one of the same size and time", async () => {
  vi.stubEnv("XDG_CACHE_HOME", join(home, "servers"));
  onTestFinished(() => void vi.unstubAllEnvs());
  const program = join(home, "server");
  const template = { key: () => [], build: vi.fn(async () => {}) };
  for (const version of ["15.1", "15.1", "15.2"]) {
    writeFileSync(program, version);
    utimesSync(program, 0, 0);
    await archiveOf({ program, args: () => [], socket: "" }, template, program);
  }
  expect(template.build).toHaveBeenCalledTimes(2);
});

it("leaves no process and no file when it is killed", async () => {
  const temporary = join(home, "temporary");
  mkdirSync(temporary);
  const run = start("run --system postgres --place simulated --faults none --duration 3600", {
    TMPDIR: temporary,
  });
  const below = (): number[] => withDescendants([run.child.pid as number]).slice(1);
  const hasBackend = (): boolean =>
    below().some((pid) => readProc(pid, "cmdline").includes("postgres: faultline"));
  await expect.poll(hasBackend, { timeout: 1_500_000, interval: 200 }).toBe(true);
  const all = below();
  run.child.kill("SIGKILL");
  const living = (): number[] => all.filter((pid) => (statusOf(pid)?.state ?? "Z") !== "Z");
  await expect.poll(living, { timeout: 60_000 }).toEqual([]);
  expect(readdirSync(temporary)).toEqual([]);
});

it.each([
  ["--system postgres --faults power --set linuxPrograms=[]", /no simulated disk/],
  ["--system redis --set redis.binary=no-such-server", /no-such-server is missing; run apt-get install/],
])("refuses %s before the run", async (flags, message) => {
  const { status, stderr } = await start(`run --place simulated ${flags}`).ended;
  expect([status, stderr.trim().split("\n")]).toEqual([254, [expect.stringMatching(message)]]);
});

it("names a stop that has ended in SIGKILL", async () => {
  const file = join(home, "deaf.mjs");
  const source = new URL("../../../dist/systems/redis/system.js", import.meta.url);
  writeFileSync(
    file,
    `import { redis } from "${source}";
    export default { ...redis, name: "deaf", lockstep: (...given) => ({ ...redis.lockstep(...given), stopSignal: "SIGHUP" }) };`,
  );
  const line = `run --system ${file} --place simulated --seed 1 --duration 3 --rate 5 --faults stop --fault-interval 1`;
  const { stdout, stderr } = await start(line).ended;
  expect(stdout + stderr).toContain("n1 did not shut down when it was stopped, and was ended by SIGKILL");
});
