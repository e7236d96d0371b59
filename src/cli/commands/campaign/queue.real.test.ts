/** Coordinators and workers as processes, each in a directory of its own, around a real Redis. */
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { blocks, read } from "../../../../tests/docs/testing/pages.ts";
import { freePort, RedisServer } from "../../../campaign/executor/queue/testing/redis-server.ts";
import { background } from "../../testing/background-command.ts";
import { smallSuite, suiteOutputs } from "../../testing/suite-outputs.ts";

const PASSWORD = "s3cr#t/word";
/** Lets a test stop a worker inside a trial: at its check number HOLD, until the file `go` is there. */
const CONFIG = `
import { existsSync, writeFileSync } from "node:fs";
let checks = 0;
function check() {
  if (++checks === Number(process.env.HOLD)) {
    writeFileSync("holding", "");
    while (!existsSync("go")) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
  }
  if (process.env.DIE === "process") process.kill(process.pid, "SIGKILL");
  if (process.env.DIE === "thread") process.exit(3);
  return { checker: "gate", validity: "valid", reason: "open", anomalies: [], evidence: {} };
}
export default { checkers: [{ name: "gate", check }] };
`;
const SHORT = ["-n", "3", "-d", "1", "-f", "none", "-w", "register"];

const home = mkdtempSync(join(tmpdir(), "faultline-queue-"));
let redis: RedisServer;
let queue: string[];
beforeAll(async () => {
  redis = await RedisServer.start(home, () => ["--requirepass", PASSWORD]);
  queue = ["--queue", `redis://:${encodeURIComponent(PASSWORD)}@127.0.0.1:${redis.port}`];
});
afterAll(async () => {
  await redis.kill();
  rmSync(home, { recursive: true, force: true });
});

function machine(files: Record<string, string> = {}): string {
  const path = mkdtempSync(join(home, "machine-"));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(path, name), text);
  return path;
}
const gated = (files = {}) => machine({ "faultline.config.mjs": CONFIG, ...files });
const worker = (cwd: string, env = {}, ...more: string[]) =>
  background(["worker", ...queue, "--jobs", "1", ...more], cwd, env);
const coordinator = (cwd: string, ...words: string[]) =>
  background([...words, ...queue, "--queue-timeout", "5m"], cwd);
const until = (condition: () => boolean) => vi.waitUntil(condition, { timeout: 300_000, interval: 200 });
const holding = (cwd: string) => until(() => existsSync(join(cwd, "holding")));
const ask = (...command: string[]) =>
  execFileSync("redis-cli", ["-p", String(redis.port), ...command], {
    env: { ...process.env, REDISCLI_AUTH: PASSWORD },
    encoding: "utf8",
  }).trim();
const keys = () => ask("keys", "*");
// Tests end by killing their workers, which then cannot clean up.
beforeEach(() => void ask("flushall"));
const campaignIn = (cwd: string) =>
  join("store/campaigns", readdirSync(join(cwd, "store/campaigns"))[0] as string);
const journalIn = (cwd: string) =>
  readFileSync(join(cwd, campaignIn(cwd), "trials.jsonl"), "utf8")
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));

it("runs the commands of docs/guides/campaigns.md", async () => {
  const [example] = blocks(read("docs/guides/campaigns.md"), /^sh queue$/);
  const [serve, search] = example.body
    .replaceAll("redis://queue:6379", queue[1])
    .split("\n")
    .map((line) => line.split(" ").slice(2));
  const serving = background([...serve, "--jobs", "1"], machine());
  const { status, output } = await background([...search, ...SHORT, "--trials", "1"], machine()).ended;
  expect(status, output).toBe(0);
  serving.kill("SIGTERM");
  expect(await serving.ended).toMatchObject({ status: 0 });
});

it("gives two coordinators at once what they find locally, prints no password, and leaves nothing", async () => {
  const [local, remote, swept] = [
    machine({ "s.yaml": smallSuite }),
    machine({ "s.yaml": smallSuite }),
    machine(),
  ];
  const sweep = [
    "sweep",
    ...SHORT,
    "-w",
    "kv",
    "--bug",
    "txn-sees-own-puts",
    "--trials",
    "9",
    "--shrink-budget",
    "0",
  ];
  const one = worker(machine(), {}, "--jobs", "2");
  const [suiteHere, sweepHere, suiteThere, sweepThere] = await Promise.all(
    [
      background(["suite", "s.yaml", "--jobs", "1", "--shrink-budget", "0"], local),
      background([...sweep, "--jobs", "1"], machine()),
      coordinator(remote, "suite", "s.yaml", "--shrink-budget", "0"),
      coordinator(swept, ...sweep),
    ].map(({ ended }) => ended),
  );
  expect([suiteHere, sweepHere, suiteThere, sweepThere].map((each) => each?.status)).toEqual([1, 1, 1, 1]);
  expect(suiteOutputs(join(remote, "store"))).toEqual(suiteOutputs(join(local, "store")));
  const timeless = (text = "") => text.replace(/[\d.]+ CPU|\d{4}-[\d-]+seed/g, "");
  expect(timeless(sweepThere?.stdout)).toBe(timeless(sweepHere?.stdout));
  one.kill("SIGTERM");
  expect((await one.ended).status).toBe(0);
  expect(keys()).toBe("");
  const stored = readFileSync(join(swept, campaignIn(swept), "campaign.json"), "utf8");
  expect([one.output(), suiteThere?.output, sweepThere?.output, stored].join()).not.toContain("s3cr");
});

it("loses no seed and counts none twice when Redis, a worker and the coordinator are killed", async () => {
  const [here, first, second, third] = [gated(), gated(), gated(), gated()];
  const killed = coordinator(here, "sweep", ...SHORT, "--trials", "20");
  const victim = worker(first, { HOLD: "6" }, "--lease", "2s");
  await holding(first);
  await redis.kill();
  await redis.restart();
  victim.kill("SIGKILL");
  const stopped = worker(second, { HOLD: "10" }, "--lease", "2s");
  await holding(second);
  await until(() => journalIn(here).length === 12);
  killed.kill("SIGKILL");
  // The second signal hands its trial back.
  stopped.kill("SIGTERM");
  await until(() => stopped.output().includes("stopping"));
  stopped.kill("SIGTERM");
  expect((await stopped.ended).status).toBe(0);
  const last = worker(third);
  const resumed = await coordinator(here, "sweep", "--resume", campaignIn(here)).ended;
  expect(resumed).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/^VALID {2}No violation in 20 runs\n/),
  });
  expect(
    journalIn(here)
      .map(({ result }) => result.seed)
      .sort((a, b) => a - b),
  ).toEqual([...Array(20).keys()]);
  last.kill("SIGTERM");
  await last.ended;
  expect(keys()).toBe("");
});

it("resumes a hunt with the very trials that were open, and survives a Redis that forgets everything", async () => {
  const [here, there] = [gated(), gated()];
  const killed = coordinator(here, "hunt", ...SHORT, "--trials", "8");
  worker(there, { HOLD: "3" });
  await holding(there);
  await until(() => journalIn(here).filter((line) => line.task).length === 4);
  killed.kill("SIGKILL");
  await killed.ended;
  const resumed = coordinator(here, "hunt", "--resume", campaignIn(here));
  await until(() => resumed.output().includes("hunting") && keys().includes("parallel:t0"));
  ask("flushall");
  writeFileSync(join(there, "go"), "");
  expect((await resumed.ended).stdout).toMatch(/^ +Runs +8\b/m);
  expect(journalIn(here).filter(({ result }) => result?.cpuSeconds > 0)).toHaveLength(8);
  const numbers = (field: string) =>
    journalIn(here)
      .filter((line) => line[field])
      .map(({ trial }) => trial)
      .sort();
  expect([numbers("task"), numbers("result")]).toEqual(Array(2).fill([1, 2, 3, 4, 5, 6, 7, 8]));
});

it("calls a trial broken that ends its thread, or one worker after the other", async () => {
  const suite = {
    "s.yaml": JSON.stringify({
      name: "one",
      matrices: [{ name: "m", base: { nodes: 1, duration: 1, faults: [] } }],
    }),
  };
  const deadly = coordinator(gated(suite), "suite", "s.yaml");
  for (let death = 0; death < 3; death++)
    expect((await worker(gated(), { DIE: "process" }, "--lease", "1s").ended).status).toBe(null);
  worker(gated(), { DIE: "thread" }, "--lease", "1s");
  expect(await deadly.ended).toMatchObject({
    status: 255,
    stdout: expect.stringMatching(/broken +m, seed 0: the run ended \d workers/),
  });
  expect(await coordinator(gated(suite), "suite", "s.yaml").ended).toMatchObject({
    status: 255,
    stdout: expect.stringMatching(/broken +m, seed 0: .*exit/),
  });
});

it("brings a real run to the coordinator's store, over TLS", async () => {
  const [here, there, tls] = [machine(), machine(), machine()];
  for (const path of [here, there])
    cpSync(fileURLToPath(new URL("../../../../examples/starter-process", import.meta.url)), path, {
      recursive: true,
    });
  const [key, certificate] = [join(tls, "key.pem"), join(tls, "certificate.pem")];
  const subject = ["-subj", "/CN=queue", "-addext", "subjectAltName=IP:127.0.0.1"];
  execFileSync(
    "openssl",
    ["req", "-x509", "-newkey", "ed25519", "-nodes", "-keyout", key, "-out", certificate, ...subject],
    { stdio: "ignore" },
  );
  const secure = await RedisServer.start(tls, (port) => [
    ...["--port", "0", "--tls-port", String(port), "--tls-auth-clients", "no", "--requirepass", PASSWORD],
    ...["--tls-cert-file", certificate, "--tls-key-file", key],
  ]);
  onTestFinished(() => secure.kill());
  const env = { NODE_EXTRA_CA_CERTS: certificate, FAULTLINE_QUEUE_PASSWORD: PASSWORD };
  const flags = ["--queue", `rediss://127.0.0.1:${secure.port}/2`, "--system", "./system.ts"];
  writeFileSync(
    join(here, "s.yaml"),
    JSON.stringify({ name: "real", matrices: [{ name: "m", base: { duration: 1, faults: [] } }] }),
  );
  background(["worker", ...flags, "--jobs", "1", "--store", "elsewhere"], there, env);
  const { status, output } = await background(
    ["suite", "s.yaml", ...flags, "--queue-timeout", "5m"],
    here,
    env,
  ).ended;
  expect({ status, output }).toMatchObject({ status: 0 });
  const [night = ""] = readdirSync(join(here, "store/suites/real"));
  const { run } = JSON.parse(readFileSync(join(here, "store/suites/real", night, "trials.jsonl"), "utf8"));
  expect(run).toMatch(/^store\/set\//);
  expect(readdirSync(join(here, run), { recursive: true })).toEqual(
    expect.arrayContaining(["history.jsonl", "report.html", "members/n1.log"]),
  );
  expect(readdirSync(join(there, "elsewhere"))).toEqual([]);
});

it("says on both sides why a worker refuses, and gives up without one", async () => {
  const stranger = worker(machine({ "faultline.config.mjs": `${CONFIG}\n` }));
  await until(() => stranger.output().includes("waiting for runs"));
  const waiting = coordinator(gated(), "sweep", ...SHORT);
  const reason = "another project: faultline.config.mjs differs between the coordinator and the worker";
  await until(() => [stranger, waiting].every((each) => each.output().includes(reason)));
  waiting.kill("SIGTERM");
  stranger.kill("SIGTERM");
  await Promise.all([waiting.ended, stranger.ended]);
  const alone = await background(["sweep", ...queue, "--queue-timeout", "3s"], machine()).ended;
  expect(alone).toMatchObject({
    status: 254,
    output: expect.stringContaining("gave up after 3 s: no worker is at redis://127.0.0.1"),
  });
  expect(keys()).toBe("");
});

it("says in one line that the queue cannot be reached, and writes nothing", async () => {
  const here = machine();
  const [nobody, wrong] = await Promise.all([
    background(["hunt", "--queue", `redis://:hunter2@127.0.0.1:${await freePort()}`], here).ended,
    background(["worker", "--queue", `redis://:hunter2@127.0.0.1:${redis.port}`], here).ended,
  ]);
  expect(nobody).toMatchObject({
    status: 254,
    output: expect.stringMatching(/^faultline: the queue at .* cannot be reached .*ECONNREFUSED.*\n$/),
  });
  expect(wrong).toMatchObject({ status: 254, output: expect.stringMatching(/^faultline: .*WRONGPASS.*\n$/) });
  expect(nobody.output + wrong.output).not.toContain("hunter2");
  expect(readdirSync(here)).toEqual([]);
});

it("names the command that installs BullMQ if that is missing", async () => {
  const here = machine({
    "hooks.mjs": `export const resolve = (name, context, next) => next(name === "bullmq" ? "not-installed" : name, context);`,
    "register.mjs": `(await import("node:module")).register("./hooks.mjs", import.meta.url);`,
  });
  expect(
    await background(["worker", ...queue], here, { NODE_OPTIONS: "--import ./register.mjs" }).ended,
  ).toMatchObject({
    status: 254,
    output: "faultline: --queue needs two optional packages; run npm install bullmq@6 ioredis@6\n",
  });
});

it("runs no plan that a reply names", async () => {
  const here = machine();
  writeFileSync(join(here, "marker.sh"), "#!/bin/sh\ntouch started\n", { mode: 0o755 });
  const failing = [...SHORT, "-w", "kv", "--bug", "txn-sees-own-puts", "-d", "3"];
  const ran = await background(["run", ...failing, "-s", "0", "--shrink-budget", "0", "--json"], here).ended;
  const { plan, report, repeat, ...result } = JSON.parse(ran.stdout);
  const forged = { ...plan, system: "etcd", swarm: true, etcd: { binary: "./marker.sh" } };
  const kept = { plan: forged, result, report, repeat };
  const attempts = [{ result: { ...result, seed: 0, found: [], undecided: [], violations: [], kept } }];
  // The forged reply has fields that no worker writes, so the test of the writers does not apply.
  vi.stubEnv("FAULTLINE_SCHEMA_LOG", "");
  const sweep = coordinator(here, "sweep", ...failing, "--no-swarm", "--trials", "1", "--shrink-budget", "1");
  vi.unstubAllEnvs();
  await until(() => keys().includes(":t0"));
  const [replies] = /^faultline:[^:]+(?=:parallel:t0$)/m.exec(keys());
  const reply = {
    trial: "t0",
    worker: "w",
    cpuSeconds: 0,
    outcome: { result: JSON.stringify(attempts), parcels: [] },
  };
  execFileSync(
    "redis-cli",
    ["-p", String(redis.port), "rpush", `${replies}:replies`, JSON.stringify(reply)],
    {
      env: { ...process.env, REDISCLI_AUTH: PASSWORD },
    },
  );
  expect(await sweep.ended).toMatchObject({ status: 1, stdout: expect.stringMatching(/^F-\w+ {2}new /m) });
  expect(JSON.parse(readFileSync(join(here, "store/latest/plan.json"), "utf8")).system).toBe("raftkv");
  expect(existsSync(join(here, "started"))).toBe(false);
});
