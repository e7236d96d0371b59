/** Signals, threads, a queue and a full disk as they really are. tests/laws draws the moments of a cut. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { beforeEach, expect, it, onTestFinished } from "vitest";
import { RedisServer } from "../campaign/executor/queue/testing/redis-server.ts";
import { MAIN } from "./testing/main.ts";

const REAL = "--place processes --duration 1h --seed 1";
const PATIENT = { timeout: 120_000 };
let home = "";

beforeEach(() => {
  home = fs.mkdtempSync(join(tmpdir(), "faultline-cut-"));
  fs.cpSync(fileURLToPath(new URL("testdata/cut-short", import.meta.url)), home, { recursive: true });
  fs.mkdirSync(at("node_modules"));
  fs.symlinkSync(fileURLToPath(new URL("../..", import.meta.url)), at("node_modules/faultline"));
  onTestFinished(() => fs.rmSync(home, { recursive: true, force: true }));
});

const at = (name: string): string => join(home, name);
const until = (name: string) => expect.poll(() => fs.existsSync(at(name)), PATIENT).toBe(true);
const server = (): number => Number(fs.readFileSync(at("serving"), "utf8"));
const latest = () => JSON.parse(fs.readFileSync(at("store/latest/result.json"), "utf8"));

/** Starts the command in a process group of its own. */
function start(line: string, wrapper: readonly string[] = []) {
  const [file = "", ...words] = [...wrapper, process.execPath, ...MAIN, ...line.split(" ")];
  const env = { ...process.env, NO_COLOR: "1", GITHUB_STEP_SUMMARY: undefined };
  const child = spawn(file, words, { cwd: home, env, detached: true });
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (text) => {
      output += text;
    });
  onTestFinished(() => void child.kill("SIGKILL"));
  const ended = once(child, "close").then(([status, signal]) => ({ status: status ?? signal, output }));
  return { child, ended, signalGroup: (signal: string) => process.kill(-Number(child.pid), signal) };
}

async function expectViolation({ ended }: ReturnType<typeof start>, status: number): Promise<string> {
  const { output, ...end } = await ended;
  expect([end.status, /^INVALID/m.test(output)], output).toEqual([status, true]);
  return output;
}

it.each([
  [`run ${REAL}`, "SIGINT", 130],
  ["suite", "SIGHUP", 129],
  [`hunt ${REAL} --jobs 1`, "SIGTERM", 143],
  [`sweep ${REAL} --jobs 1`, "SIGINT", 130],
])("%s reports its violation after %s", async (line, signal, status) => {
  const command = start(line);
  await until("serving");
  command.signalGroup(signal);
  await expectViolation(command, status);
  expect(latest()).toMatchObject({ validity: "invalid", cutShort: { by: "interruption" } });
  expect(fs.existsSync(at("store/latest/report.html"))).toBe(true);
  expect(fs.existsSync(at("store/findings"))).toBe(true);
});

it("a node that the same signal has ended is no crash", async () => {
  fs.writeFileSync(at("fixed"), "");
  const command = start(`run ${REAL}`);
  await until("serving");
  process.kill(server(), "SIGTERM");
  await expect.poll(() => fs.existsSync(`/proc/${server()}`), PATIENT).toBe(false);
  command.signalGroup("SIGTERM");
  expect([(await command.ended).status, latest().validity]).toEqual([143, "unknown"]);
});

it("a budget leaves a real trial its final reads", async () => {
  await expectViolation(start("suite --budget 8s --set workloadOptions.reads=0"), 1);
  expect(latest().cutShort.by).toBe("budget");
});

it("a worker of a queue sends the violation of the trial that is cut short", async () => {
  const redis = await RedisServer.start(home);
  onTestFinished(() => redis.kill());
  const queue = `--queue redis://127.0.0.1:${redis.port}`;
  start(`worker ${queue} --jobs 1 --store outgoing`);
  const command = start(`suite ${queue}`);
  await until("serving");
  command.signalGroup("SIGTERM");
  await expectViolation(command, 143);
  expect(latest().validity).toBe("invalid");
});

it("a suite that is resumed checks the history that its killed process has left", async () => {
  const command = start("suite");
  await until("serving");
  command.signalGroup("SIGKILL");
  await command.ended;
  fs.writeFileSync(at("fixed"), "");
  const [night] = fs.readdirSync(at("store/suites/cut"));
  await expectViolation(start(`suite --resume store/suites/cut/${night} --budget 30s`), 1);
});

it("one Ctrl-C lets a check finish", async () => {
  fs.writeFileSync(at("hold"), "");
  const command = start("run --place processes --duration 2");
  await until("checking");
  command.child.kill("SIGINT");
  fs.rmSync(at("hold"));
  await expectViolation(command, 130);
});

it("a second Ctrl-C ends a check that blocks the main thread, and leaves no node", async () => {
  fs.writeFileSync(at("hold"), "");
  const command = start(`run ${REAL}`);
  await until("serving");
  const pressing = setInterval(() => command.child.kill("SIGINT"), 1_000);
  expect((await command.ended.finally(() => clearInterval(pressing))).status).toBe("SIGINT");
  await expect.poll(() => fs.existsSync(`/proc/${server()}`), PATIENT).toBe(false);
});

function withSmallStore(options: string): string[] {
  const script = `mkdir store && mount -t tmpfs -o ${options} tmpfs store && exec "$@"`;
  return ["unshare", "--mount", "sh", "-c", script, "sh"];
}

it.each([
  ["run --place simulated --duration 2 --shrink-budget 1", "size=20k"],
  ["run --place processes --duration 3 --rate 200", "size=56k"],
  ["suite --set duration=2", "size=4k"],
  ["suite --set duration=2 --set place=simulated --shrink-budget 0 --jobs 1", "nr_inodes=2"],
])("%s fails with its verdict on a disk of %s", async (line, options) => {
  expect(await expectViolation(start(line, withSmallStore(options)), 1)).toContain("the disk is full");
});

it("a suite that could not be stored gives its verdict, but does not pass", async () => {
  fs.writeFileSync(at("fixed"), "");
  const { status, output } = await start("suite --set duration=2", withSmallStore("size=16k")).ended;
  expect([status, /^VALID/m.test(output)], output).toEqual([254, true]);
});
