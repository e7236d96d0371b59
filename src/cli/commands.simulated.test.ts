/** The built command line as a person meets it: every test has a directory of its own. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { stripVTControlCharacters } from "node:util";
import { join as shellLine, split } from "shlex";
import { afterAll, afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { parsePlan } from "../../systems/plan.ts";
import { background } from "./testing/background-command.ts";
import { inProcess } from "./testing/in-process.ts";
import { MAIN } from "./testing/main.ts";

let home: string;
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "faultline-cli-"));
});
afterEach(() => {
  rmSync(home, { recursive: true });
});

interface Ended {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

function faultline(words: readonly string[]): Ended {
  const env = { ...process.env, NO_COLOR: "1" };
  const { status, stdout, stderr } = spawnSync(process.execPath, [...MAIN, ...words], {
    cwd: home,
    env,
    encoding: "utf8",
    maxBuffer: 1 << 28,
  });
  return { code: status, out: stdout, err: stderr };
}

const path = (file: string): string => join(home, "store/latest", file);
const latest = (file: string): string => readFileSync(path(file), "utf8");

/** Starts a run that will not end by itself, and waits until its journal holds `least` bytes. */
async function running(least: number, duration = "100000s"): Promise<Running> {
  const child = spawn(process.execPath, [...MAIN, "run", "-d", duration, "-s", "2"], { cwd: home });
  let err = "";
  child.stderr.on("data", (data: Buffer) => {
    err += data.toString();
  });
  const ended = new Promise<Ended>((resolve) => {
    child.once("close", (code) => resolve({ code, out: "", err }));
  });
  while (!existsSync(path("history.jsonl")) || statSync(path("history.jsonl")).size < least) {
    if (child.exitCode !== null) throw new Error(`the run ended by itself: ${err}`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  return { ended, kill: (signal) => child.kill(signal) };
}

interface Running {
  readonly ended: Promise<Ended>;
  kill(signal: NodeJS.Signals): void;
}

const clean = ["run", "-d", "5s", "--rate", "30", "-s", "1", "-f", "none"];
const faulty = ["run", "-d", "5s", "--rate", "30", "-s", "1"];

const stores = mkdtempSync(join(tmpdir(), "faultline-cli-"));
afterAll(() => rmSync(stores, { recursive: true }));
const made = new Map<readonly string[], { readonly ended: Ended; readonly store: string }>();

/** Makes a run only once. Later tests get its output, and a copy of its store. */
function shared(words: readonly string[]): Ended {
  const copy = { recursive: true, verbatimSymlinks: true };
  const known = made.get(words);
  if (known !== undefined) {
    cpSync(known.store, join(home, "store"), copy);
    return known.ended;
  }
  const [ended, store] = [faultline(words), join(stores, String(made.size))];
  cpSync(join(home, "store"), store, copy);
  made.set(words, { ended, store });
  return ended;
}

it("says what a machine can do also to a user whom it has no name for", () => {
  const words = ["-U", "--map-user=54321", process.execPath, ...MAIN, "doctor"];
  const { status, stdout } = spawnSync("unshare", words, { encoding: "utf8" });
  expect(stdout).toMatch(/, as uid 54321$/m);
  expect(status).toBe(0);
});

describe("a run", () => {
  it("says valid or vacuous by its exit code, with the seed that repeats it", () => {
    const { code, out } = shared(clean);
    expect({ code, out }).toMatchObject({ code: 0, out: expect.stringMatching(/^VALID/) });
    expect(out).toMatch(
      /^ {2}Operations +[\d,]+, of which [\d,]+ succeeded; the longest time without a write/m,
    );
    expect(out).toMatch(/^ {2}Run +raftkv on \d simulated nodes, [\d.]+ s, seed 1$/m);
    expect(existsSync(join(home, /Report +(\S+)/.exec(out)?.[1] ?? "none"))).toBe(true);
    // Over before the first fault: it proves less than it claims.
    expect(faultline(["run", "-d", "1s", "-s", "1"])).toMatchObject({
      code: 2,
      out: expect.stringMatching(/^VALID, BUT VACUOUS[\s\S]*Repeat +npx faultline run /),
    });
  });

  it("prints each checker's verdict only with --verbose", () => {
    const verdict = /^valid +linearizable: /m;
    expect(shared(clean).out).not.toMatch(verdict);
    expect(faultline([...clean, "--verbose"]).out).toMatch(verdict);
  });

  it("draws a seed of its own, and prints it", () => {
    const [first, second] = [1, 2].map(() => faultline(["run", "-d", "1s"]).out);
    const seed = /, seed (\d+)$/m.exec(first as string)?.[1] as string;
    expect(second).not.toContain(`seed ${seed}\n`);
    faultline(["run", "-d", "1s", "-s", seed]);
    const again = latest("history.jsonl");
    const runs = readdirSync(join(home, "store/register")).filter((name) => name.includes(`-seed${seed}`));
    expect(runs).toHaveLength(2);
    for (const name of runs)
      expect(readFileSync(join(home, "store/register", name, "history.jsonl"), "utf8")).toBe(again);
  });

  it("is the same by flags and by a file, whatever the setting", () => {
    const spellings: readonly (readonly [field: string, yaml: string, flags: readonly string[]])[] = [
      ["workload", "kv", ["-w", "kv"]],
      ["workloadOptions", "{keys: 3}", ["--set", "workloadOptions.keys=3"]],
      ["faults", "[kill, pause]", ["-f", "kill,pause"]],
      ["faultInterval", "4", ["--fault-interval", "4s"]],
      ["target", "one", ["--target", "one"]],
      ["system", "raftkv", ["--system", "raftkv"]],
      ["place", "simulated", ["--place", "simulated"]],
      ["nodes", "3", ["-n", "3"]],
      ["concurrency", "6", ["--concurrency", "2n"]],
      ["rate", "10", ["--rate", "10"]],
      ["duration", "12", ["-d", "0.2m"]],
      ["timeout", "0.3", ["--timeout", "300ms"]],
      ["seed", "5", ["-s", "5"]],
      ["bug", "timeout-is-fail", ["--bug", "timeout-is-fail"]],
      ["budget", "100000", ["--budget", "100000"]],
      ["failFast", "true", ["--fail-fast"]],
      ["swarm", "true", ["--swarm"]],
      ["retry", "{after: 0.2}", ["--set", "retry.after=0.2"]],
      ["availability", "{outage: 9}", ["--set", "availability.outage=9"]],
      ["raftkv", "{preVote: false}", ["--set", "raftkv.preVote=false"]],
      ["etcd", "{heartbeatMs: 90}", ["--set", "etcd.heartbeatMs=90"]],
      ["docker", "{baseImage: mine}", ["--set", "docker.baseImage=mine"]],
      ["network", "{latencyMs: 3}", ["--set", "network.latencyMs=3"]],
      ["disk", "{syncMs: 2}", ["--set", "disk.syncMs=2"]],
      ["processor", "{requestMs: 1}", ["--set", "processor.requestMs=1"]],
    ];
    const fields = Object.keys(parsePlan({ target: "one" }));
    expect(["version", ...spellings.map(([field]) => field)].sort()).toEqual(fields.sort());
    // Shrinking would leave a smaller run behind.
    const alone = ["--shrink-budget", "0"];
    faultline(["run", ...alone, ...spellings.flatMap(([, , flags]) => flags)]);
    const byFlags = [latest("plan.json"), latest("history.jsonl")];
    writeFileSync(join(home, "plan.yaml"), spellings.map(([field, yaml]) => `${field}: ${yaml}\n`).join(""));
    faultline(["run", ...alone, "-c", "plan.yaml"]);
    expect([latest("plan.json"), latest("history.jsonl")]).toEqual(byFlags);
    expect(JSON.parse(byFlags[0] as string)).toMatchObject({
      workload: "kv",
      nodes: 3,
      concurrency: 6,
      duration: 12,
      timeout: 0.3,
      seed: 5,
    });
  });

  it("can be replayed, and a changed history is noticed", () => {
    shared(faulty);
    expect(JSON.parse(faultline(["replay", "--json"]).out)).toMatchObject({ identical: true });
    const history = latest("history.jsonl");
    const at = history.indexOf('"revision":', history.length / 2) + '"revision":'.length;
    writeFileSync(path("history.jsonl"), `${history.slice(0, at)}1${history.slice(at)}`);
    const line = history.slice(0, at).split("\n").length - 1;
    expect(faultline(["replay", "store/latest"])).toMatchObject({
      code: 1,
      out: expect.stringMatching(
        new RegExp(`^DIFFERENT {2}from event ${line} on[\\s\\S]*Two runs of this build are equal`),
      ),
    });
  });

  it("whose end is missing is replayed as far as it goes", () => {
    shared(faulty);
    writeFileSync(path("history.jsonl"), latest("history.jsonl").slice(0, -200));
    expect(faultline(["replay"])).toMatchObject({ code: 1, out: expect.stringMatching(/^DIFFERENT/) });
    rmSync(path("result.json"));
    expect(faultline(["replay"])).toMatchObject({
      code: 2,
      out: expect.stringMatching(/^IDENTICAL.* as far as the stored run went/),
    });
  });

  it("that breaks the harness is no verdict", async () => {
    const { ended } = await running(1, "20s");
    rmSync(join(home, "store"), { recursive: true });
    const { code, err } = await ended;
    expect(code).toBe(255);
    expect(err).toMatch(/internal error[\s\S]*repeat: npx faultline run .*--seed 2/);
  });
});

describe("a run that is ended early", () => {
  it.each([1, 100_000])("by SIGKILL after %i bytes can be checked and reported", async (least) => {
    const { ended, kill } = await running(least);
    kill("SIGKILL");
    await ended;
    const { code, out } = faultline(["check", "store/latest", "--verbose"]);
    // Nothing wrong was recorded, but perhaps too little to prove anything.
    expect([0, 2]).toContain(code);
    expect(out).toMatch(/ linearizable: /);
    expect(faultline(["report"])).toMatchObject({
      code: 0,
      err: expect.stringMatching(/^This is the report of the run .*\n?$/),
    });
    expect(latest("report.html")).toMatch(/^<!doctype html>/i);
    expect(faultline(["replay"]).out).toMatch(/^IDENTICAL/);
  });

  it.each([
    ["SIGINT", 130],
    ["SIGTERM", 143],
    ["SIGHUP", 129],
  ] as const)("by %s has a verdict, which is no pass", async (signal, status) => {
    const { ended, kill } = await running(20_000);
    kill(signal);
    expect((await ended).code).toBe(status);
    expect(JSON.parse(latest("result.json"))).toMatchObject({
      validity: "unknown",
      cutShort: { by: "interruption" },
    });
    expect(faultline(["check", "store/latest"]).code).toBe(2);
    expect(faultline(["replay"]).out).toMatch(/^IDENTICAL/);
  });
});

describe("a failing run keeps its report", () => {
  const words = "run --bug quorum-half -n 2 -f partition -d 10 --fault-interval 1 --rate 20 -s 1".split(" ");
  const INTERIM = "The whole report replaces this page";

  /** Sends the signal once the report that the verdict names exists, and returns that page. */
  async function endedBy(signal: NodeJS.Signals): Promise<{ status: number | null; page: string }> {
    const command = background(words, home);
    const report = (): string =>
      join(home, /^found a violation: .* (\S+)$/m.exec(command.output())?.[1] ?? "none");
    await expect.poll(() => existsSync(report()), { interval: 10, timeout: 300_000 }).toBe(true);
    command.kill(signal);
    return { status: (await command.ended).status, page: readFileSync(report(), "utf8") };
  }

  it("after Ctrl-C during shrinking", async () => {
    const { status, page } = await endedBy("SIGINT");
    expect([status, page.includes(INTERIM), page.includes("<svg")]).toEqual([130, false, true]);
  });

  it("in brief if the process is killed, until report or shrink writes the whole one", async () => {
    const { page } = await endedBy("SIGKILL");
    const [, command = ""] = /was killed, run npx faultline (report [^<]+)/.exec(page) ?? [];
    const { code, out } = faultline(command.split(" "));
    expect([code, page.includes('aria-label="invalid"')]).toEqual([0, true]);
    expect(readFileSync(resolve(home, out.trim()), "utf8")).not.toContain(INTERIM);

    // Shrinking moves store/latest, through which it has reached the run.
    const original = realpathSync(path(""));
    faultline(["shrink", "--budget", "5s"]);
    expect(realpathSync(join(home, "store", JSON.parse(latest("related.json")).original))).toBe(original);
    expect(readFileSync(join(original, "report.html"), "utf8")).toContain("Cause of the shrunk run");
  });
});

describe("a failure", () => {
  it.each([[[]], [["--guided"]]])(
    "found by a sweep %j is repeated by the line it prints, and checked the same again",
    (how) => {
      const { code, out } = faultline([
        ...["sweep", ...how, "--bug", "quorum-half", "--trials", "40", "-d", "30s", "--shrink-budget", "0"],
        ...["--rate", "20", "--jobs", "1"],
      ]);
      expect(code).toBe(1);
      expect(out).toMatch(/^INVALID/m);
      const line = /Repeat +npx faultline (run .*)/.exec(out)?.[1] as string;
      const found = [latest("history.jsonl"), latest("result.json")];
      expect(faultline([...split(line), "--shrink-budget", "0"]).code).toBe(1);
      expect([latest("history.jsonl"), latest("result.json")]).toEqual(found);
      expect(faultline(["check", "store/latest"])).toMatchObject({
        code: 1,
        out: expect.stringMatching(/^INVALID/m),
      });
      expect(faultline(["replay", ...split(line).slice(1)])).toMatchObject({
        code: 1,
        out: expect.stringMatching(/^IDENTICAL/),
      });
    },
  );

  it("is shrunk by the run that finds it, to a plan that repeats it", () => {
    const { code, out } = faultline(["run", "--bug", "quorum-half", "-s", "5", "-d", "20s"]);
    expect(code).toBe(1);
    const [, nodes, faults, operations] =
      /Shrunk +to (\d+) nodes, (\d+) faults?, (\d+) operations? in/m.exec(out) ?? [];
    expect(Number(nodes)).toBeLessThanOrEqual(3);
    expect(Number(faults) + Number(operations)).toBeLessThanOrEqual(10);
    const small = [latest("history.jsonl"), latest("result.json")];
    const line = /Shrunk[\s\S]*Repeat +npx faultline (run --plan \S+)/.exec(out)?.[1] as string;
    expect(faultline([...line.split(" "), "--shrink-budget", "0"]).code).toBe(1);
    expect([latest("history.jsonl"), latest("result.json")]).toEqual(small);
  });

  it("is what a hunt for a planted bug ends with", () => {
    const { code, out } = faultline(["hunt", "txn-sees-own-puts", "--shrink-budget", "5", "--jobs", "1"]);
    expect(code).toBe(1);
    expect(out).toMatch(/^F-\w+ {2}new in bank .*\n {4}- \{ [\s\S]*^INVALID {2}1 new finding/m);
    expect(JSON.parse(latest("result.json")).contrasts).toMatchObject({ seeds: 20, failing: 20 });
    expect(faultline(["hunt", "vote-twice", "--all"])).toMatchObject({
      code: 254,
      err: expect.stringMatching(/name one planted bug/),
    });
    expect(faultline(["hunt", "--bug", "txn-sees-own-put"])).toMatchObject({
      code: 254,
      err: expect.stringMatching(/did you mean txn-sees-own-puts\?/),
    });
  });

  it("of every planted bug is counted in the zoo", () => {
    const file = join(home, "zoo.json");
    const page = join(home, "zoo.html");
    const few = ["--trials", "2", "--shrink-budget", "0", "--control", "1", "--json", file, "--page", page];
    expect(
      faultline(["zoo", "txn-sees-own-puts", "lock-skips-queue", ...few, "--jobs", "1", "--require", "100"]),
    ).toMatchObject({
      code: 0,
      out: expect.stringMatching(
        /^2 of 2 bugs found\n {2}Note +2 found by most starts \(2 by all\), 2 of them by what clients saw/m,
      ),
    });
    const { rows, controls } = JSON.parse(readFileSync(file, "utf8"));
    expect(controls.map((control: { name: string; workload: string }) => control.workload)).toEqual([
      "bank",
      "lock",
    ]);
    expect(readFileSync(page, "utf8")).toMatch(/2 plans without a bug.*no false alarm/);
    expect(rows).toMatchObject([
      { bug: "txn-sees-own-puts", starts: 2, found: 2, seen: 2, checkers: expect.arrayContaining(["bank"]) },
      { bug: "lock-skips-queue", starts: 2, found: 2, seen: 2 },
    ]);
    const broken = (...flags: string[]) => faultline(["zoo", "txn-sees-own-puts", ...flags]);
    expect(broken("--json", join(home, "no", "such"))).toMatchObject({
      code: 254,
      err: expect.stringMatching(/--json: .* cannot be written \(ENOENT\)/),
      out: "",
    });
    expect(broken("--require", "101")).toMatchObject({
      code: 254,
      err: expect.stringMatching(/--require: 101 is more than 100 %/),
      out: "",
    });
    // Only an invariant sees it, so no start can see it with its eyes closed.
    expect(
      faultline([
        "zoo",
        "ack-before-fsync",
        "--trials",
        "1",
        "--budget",
        "1",
        "--shrink-budget",
        "0",
        "--control",
        "0",
        "--jobs",
        "1",
      ]).out,
    ).toMatch(/, 0 of them by what clients saw/);
  });

  it("is no longer hunted by anybody once the zoo was killed", async () => {
    const zoo = spawn(process.execPath, [...MAIN, "zoo", "ack-before-fsync", "--budget", "600"], {
      cwd: home,
    });
    const children = (): string[] =>
      readFileSync(`/proc/${zoo.pid}/task/${zoo.pid}/children`, "utf8").split(" ").filter(Boolean);
    while (children().length === 0) await delay(20);
    const hunters = children();
    const ended = new Promise((resolve) => zoo.once("close", resolve));
    zoo.kill("SIGKILL");
    await ended;
    // One that ended and was not waited for yet has no command line any more.
    const alive = (pid: string): boolean =>
      existsSync(`/proc/${pid}`) && readFileSync(`/proc/${pid}/cmdline`, "utf8") !== "";
    while (hunters.some(alive)) await delay(20);
    expect(hunters).not.toEqual([]);
  });

  it("is the only thing that can be shrunk", () => {
    shared(clean);
    expect(faultline(["shrink"])).toMatchObject({
      code: 254,
      err: expect.stringMatching(/has no violation: there is nothing to shrink/),
    });
  });
});

it("sweeps clean seeds and says how many there were", () => {
  expect(
    faultline(["sweep", "--trials", "6", "-d", "8s", "--rate", "20", "-f", "kill", "--fault-interval", "1s"]),
  ).toMatchObject({
    code: 0,
    out: expect.stringMatching(/^VALID {2}No violation in 6 runs\n/),
  });
  expect(existsSync(join(home, "store"))).toBe(false);
});

describe("a check", () => {
  it("takes a run, and a journal alone if told what was promised", () => {
    shared(clean);
    writeFileSync(join(home, "copy.jsonl"), latest("history.jsonl"));
    expect(faultline(["check", "store/latest"]).code).toBe(0);
    expect(faultline(["check", "copy.jsonl", "-w", "register"]).code).toBe(0);
  });

  it("sees that a read was made up", () => {
    const op = (index: number, type: string, f: string, value: unknown): string =>
      `${JSON.stringify({ index, time: index, process: 0, type, f, value, key: "x" })}\n`;
    const events = [
      op(0, "invoke", "write", 1),
      op(1, "ok", "write", { revision: 2 }),
      op(2, "invoke", "read", null),
      op(3, "ok", "read", { value: 7, revision: 2, modRevision: 2 }),
    ];
    writeFileSync(join(home, "made-up.jsonl"), events.join(""));
    expect(faultline(["check", "made-up.jsonl", "-w", "register"]).code).toBe(1);
  });

  it("takes what Jepsen recorded, guesses the model and says so", () => {
    const op = (type: string, f: string, value: string) =>
      `{:process 0, :type :${type}, :f :${f}, :value ${value}}`;
    const stale = [
      op("invoke", "write", "1"),
      op("ok", "write", "1"),
      op("invoke", "read", "nil"),
      op("ok", "read", "2"),
    ];
    mkdirSync(join(home, "test"));
    writeFileSync(join(home, "test/history.edn"), `[${stale.join("\n")}]`);
    const { code, out } = faultline(["check", "test"]);
    expect(code).toBe(1);
    expect(out).toMatch(
      /^test\/history\.edn: EDN operations, 2 operations; model register, as its functions are write, read\n/,
    );
    expect(out).toMatch(/^INVALID +linearizable: [\s\S]* {2}value never written: /m);
    const json = faultline(["check", "test", "--model", "cas-register", "--json"]);
    expect(json.code).toBe(1);
    expect(JSON.parse(json.out)).toMatchObject({
      validity: "invalid",
      verdicts: [{ checker: "linearizable" }],
    });
    // With what is read there from the beginning, nothing but the write is wrong with it.
    writeFileSync(join(home, "test/history.edn"), stale.slice(2).join("\n"));
    expect(faultline(["check", "test", "-m", "register"]).code).toBe(2);
    expect(faultline(["check", "test", "-m", "register", "--init", "2"]).code).toBe(0);
  });

  it("reads a journal with a torn end, and says so", () => {
    shared(clean);
    writeFileSync(join(home, "torn.jsonl"), latest("history.jsonl").slice(0, -5));
    const { code, out } = faultline(["check", "torn.jsonl", "-w", "register"]);
    expect(out).toMatch(/ends in the middle of a line/);
    expect([0, 2]).toContain(code);
  });
});

it("exports what reads back the same, by us and as Jepsen has it", () => {
  faultline(["run", "-w", "set", "-f", "none", "-d", "5s", "-s", "1"]);
  expect(faultline(["export", "--format", "jsonl"]).out).toBe(latest("history.jsonl"));
  expect(faultline(["export", "-o", "history.edn"])).toEqual({ code: 0, out: "", err: "" });
  expect(readFileSync(join(home, "history.edn"), "utf8")).toMatch(
    /^\{:index 0, :time \d+, :type :invoke, :process \d/,
  );
  expect(faultline(["check", "history.edn", "--model", "set"]).code).toBe(0);
});

it.each(["workloads", "faults", "checkers", "models", "systems", "backends", "bugs"])(
  "lists %s, one a line, name first",
  async (kind) => {
    const { code, out } = await inProcess(["list", kind], home);
    expect(code).toBe(0);
    for (const line of out.trim().split("\n")) expect(line).toMatch(/^[a-z][a-z0-9-]* {2,}\S/);
    const names = out.match(/^\S+/gm) ?? [];
    expect(new Set(names).size).toBe(names.length);
  },
);

it("a terminal says what a command does while its main thread is blocked, and keeps none of that", async () => {
  const config = `import { existsSync } from "node:fs";
    while (!existsSync("seen")) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
    export default {};`;
  writeFileSync(join(home, "faultline.config.mjs"), config);
  const env = { ...process.env, CI: "", TERM: "xterm", NO_COLOR: "1" };
  const line = `exec ${shellLine([process.execPath, ...MAIN, "list", "backends"])}`;
  const terminal = spawn("script", ["--quiet", "--return", "--command", line, "/dev/null"], {
    cwd: home,
    env,
  });
  onTestFinished(() => void terminal.kill());
  let shown = "";
  terminal.stdout.setEncoding("utf8").on("data", (text) => {
    shown += text;
    if (/loading the project \(\d+ s\)/.test(shown)) writeFileSync(join(home, "seen"), "");
  });
  expect(await once(terminal, "close")).toEqual([0, null]);
  // What follows the last carriage return of a line is what stays on the screen.
  const kept = stripVTControlCharacters(shown)
    .split("\r\n")
    .map((row) => row.split("\r").at(-1));
  expect(kept.join("\n")).toBe(faultline(["list", "backends"]).out);
});

describe("--json", () => {
  const json = (line: string) => JSON.parse(faultline([...line.split(" "), "--json"]).out);

  it("leaves nothing else on stdout, whatever the project's code prints", () => {
    writeFileSync(join(home, "faultline.config.mjs"), 'console.log("noise"); export default {};');
    const { out, err } = faultline([...clean, "--json"]);
    expect(JSON.parse(out)).toMatchObject({ validity: "valid", vacuous: false, plan: { seed: 1 } });
    expect(err).toMatch(/^noise\n[\s\S]*VALID/);
  });

  it("gives a failure with its headline, report and shrunk run", () => {
    const { seeds, run, shrunk } = json("hunt txn-sees-own-puts --shrink-budget 1 --jobs 1");
    expect(seeds.invalid).toBe(1);
    for (const each of [run, shrunk]) {
      expect(each).toMatchObject({ validity: "invalid", headline: expect.any(String) });
      expect(existsSync(join(home, each.report))).toBe(true);
    }
  });

  it("is there for sweep, list, repro and doctor", () => {
    expect(json("sweep --trials 2 -d 2s -f none --jobs 1")).toMatchObject({
      validity: "valid",
      seeds: { valid: 2, invalid: 0, unknown: 0 },
    });
    expect(json("list backends")[0]).toEqual({ name: "simulated", summary: expect.any(String) });
    expect(json("repro deposed-leader --only broken").forms).toMatchObject([
      { form: "broken", expected: true },
    ]);
    expect(json("doctor").systems[0]).toMatchObject({ backend: "simulated", system: "raftkv" });
  });
});

describe("a mistake", () => {
  it.each([
    [["rnu"], /unknown command 'rnu'; did you mean run\?/],
    [["run", "--bogus"], /unknown option '--bogus'/],
    [["run", "--nodse", "3"], /did you mean --nodes\?/],
    [["run", "-n"], /'-n, --nodes <count>' argument missing/],
    [["run", "extra"], /too many arguments/],
    [["check"], /missing required argument 'file'/],
    [["list", "nonsense"], /Allowed choices are workloads/],
    [["run", "-w", "regster"], /workload regster is unknown; did you mean register\?/],
    [["run", "-f", "kil"], /fault kil is unknown; did you mean kill\?/],
    [["run", "-f", "kill,"], /--faults: kill, lacks a name/],
    [["run", "-f", "kill,kill"], /fault kill is named twice/],
    [["run", "-f", "partition", "-n", "1"], /needs at least 2 nodes, the plan has 1/],
    [["run", "-f", "reorder"], /fault reorder cannot take effect.*raftkv\.peerTransport=datagram/],
    [["run", "-f", "duplicate"], /fault duplicate cannot take effect.*raftkv\.peerTransport=datagram/],
    [["run", "--target", "n9"], /target n9 is unknown; there are one, /],
    [["run", "--bug", "quorm-half"], /did you mean quorum-half\?/],
    [["run", "--system", "mysql"], /system mysql is unknown/],
    [["run", "--place", "moon"], /backend moon is unknown/],
    [["run", "-n", "0"], /nodes: 0 is too small; it must be at least 1/],
    [["run", "-d", "soon"], /--duration: soon is not a time; write 250ms, 60s, 5m or 1h/],
    [["run", "--shrink-budget", "soon"], /--shrink-budget: soon is not a time/],
    [["run", "-s", "x"], /--seed: x is not a number/],
    [["run", "-s", "-1"], /seed: -1 is too small/],
    [["run", "--set", "nonsense"], /--set: nonsense has no value; write path=value/],
    [["run", "--set", "raftkv.tickMs=[1"], /--set raftkv\.tickMs: \[1 is not a value/],
    [["run", "--set", "raftkv.prevote=false"], /there is no "prevote"; did you mean preVote\?/],
    [["run", "--set", "raftkv.heartbeatTicks=10"], /must be less than raftkv\.electionTicks/],
    [["run", "--set", "workloadOptions.kesy=1"], /workload register: .*"kesy"; did you mean keys\?/],
    [["run", "-c", "torn.yaml"], /torn\.yaml: neither YAML nor JSON: .*line 1/],
    [["run", "-c", "torn.json"], /torn\.json: neither YAML nor JSON/],
    [["run", "-c", "binary"], /binary: is not UTF-8/],
    [["run", "-c", "windows"], /windows: is not UTF-8; save it as that/],
    [["run", "-c", "empty"], /empty: a plan is a map of settings/],
    [["run", "-c", "missing"], /missing: cannot be read: ENOENT/],
    [["run", "-c", "wrong.yaml"], /nodes: "many" is not a number; .*"falts"; did you mean faults\?/],
    [["run", "--store", "diary"], /diary: cannot be written .*--store/],
    [["run", "--store", "/proc/faultline"], /\/proc\/faultline: cannot be written/],
    [["sweep", "--store", "diary"], /diary: cannot be written/],
    [["run", "--trials", "3"], /--trials: this command makes one run; use faultline sweep/],
    [["sweep", "--trials", "0"], /--trials: 0 is not a whole number of at least 1/],
    [["sweep", "-n", "1", "-f", "kill,partition"], /fault partition needs at least 2 nodes/],
    [["check", "diary"], /diary: not a history: expected operations/],
    [
      ["check", "log.jsonl", "-w", "register"],
      /log\.jsonl:1: an operation has a type \(invoke, ok, fail or info\), or a start and an end/,
    ],
    [["check", "empty"], /empty: holds no operations/],
    [["check", "binary"], /binary: not a history/],
    [["check", "windows"], /windows(:\d+)?: /],
    [["check", "."], /\.: not a run directory: it has no history\.jsonl, history\.edn/],
    [["check", "nothing"], /nothing: no such file/],
    [["check", "torn.edn"], /torn\.edn:2: \{ is never closed/],
    [
      ["check", "early.edn"],
      /early\.edn:2: event 1 \(process 0, ok write\): completes event 0, which invoked read/,
    ],
    [["check", "early.edn", "-m", "regster"], /model regster is unknown; did you mean register\?/],
    [["check", "early.edn", "-m", "mutex", "--init", "{"], /--init: \{ is not JSON/],
    [["check", "early.edn", "--consistency", "serialisable"], /did you mean serializable\?/],
    [["check", "early.edn", "--nil", "0"], /Allowed choices are empty, unknown/],
    [["check", "early.edn", "-m", "mutex", "-w", "set"], /--model: the workload has its own checkers/],
    [
      ["check", "strange.edn"],
      /strange\.edn: no model has the functions dance; say what to check it against/,
    ],
    [
      ["check", "strange.edn", "-m", "mutex"],
      /strange\.edn: model mutex has no function dance; it has acquire, release/,
    ],
    [["export", "diary"], /diary: not a history/],
    [["export"], /store\/latest: no such file/],
    [["export", "early.edn", "--format", "xml"], /Allowed choices are edn, jsonl/],
    [["report", "diary"], /diary: not a history/],
    [["report"], /store\/latest: no such file/],
    [["replay", "nothing"], /nothing: no such run/],
    [["replay", "nothing", "-s", "3"], /leave the other flags out/],
    [["sweep", "--guided", "--no-swarm"], /leave --no-swarm out/],
    [["tune", "watches", "--confirm", "processes"], /watches has no goal/],
  ])("%j is one clear line, and nothing is written", async (words, message) => {
    const files = {
      binary: Buffer.from([0, 159, 146, 150, 255, 10, 125, 0, 1]),
      diary: "dear diary\n",
      "early.edn": "{:process 0, :type :invoke, :f :read}\n{:process 0, :type :ok, :f :write}\n",
      empty: "",
      "log.jsonl": '{"ts":1,"level":"info"}\n',
      "strange.edn": "{:process 0, :type :invoke, :f :dance}\n",
      "torn.edn": "{:process 0, :type :invoke, :f :read}\n{:process 0, :type",
      "torn.json": '{"workload": "register",',
      "torn.yaml": "workload: [register",
      windows: Buffer.from("workload: café\r\n", "latin1"),
      "wrong.yaml": "nodes: many\nfalts: [kill]\n",
    };
    for (const [name, content] of Object.entries(files)) writeFileSync(join(home, name), content);
    const { code, out, err } = await inProcess(words, home);
    expect(err).toMatch(message);
    expect(err).toMatch(/^faultline: [^\n]+\n$/);
    expect({ code, out }).toEqual({ code: 254, out: "" });
    expect(readdirSync(home).sort()).toEqual(Object.keys(files));
    for (const [name, content] of Object.entries(files))
      expect(readFileSync(join(home, name)).equals(Buffer.from(content))).toBe(true);
  });
});

it("outlives a reader that has seen enough", () => {
  const words = [process.execPath, ...MAIN, ...clean].map((word) => `'${word}'`).join(" ");
  const { stdout, stderr } = spawnSync("bash", ["-c", `${words} | true; echo \${PIPESTATUS[0]}`], {
    cwd: home,
    encoding: "utf8",
  });
  expect(stdout).toBe("0\n");
  // A slow machine also prints lines of progress there.
  expect(stderr).not.toMatch(/EPIPE|faultline:/);
  expect(existsSync(path("report.html"))).toBe(true);
});
