/** Node programs in the simulator, through the built command line and from code. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it, onTestFinished } from "vitest";
import { projectOf } from "../../../src/project/config.ts";
import { runInMemory } from "../../../src/run/stored-run.ts";
import { faultline } from "../../../tests/testing/command-line.ts";
import register from "./testdata/register/system.ts";

const REGISTER = fileURLToPath(new URL("testdata/register/system.ts", import.meta.url));
const INDEX = new URL("../../../dist/src/index.js", import.meta.url).href;
const project = projectOf({ systems: [register] }, "test");
const play = async (plan) => (await runInMemory({ system: register.name, ...plan }, project)).result;

const SERVER = `let count = 0;
require("net").createServer((socket) => socket.on("error", () => {}).on("data", () => socket.write(answer()))).listen(7000);
function answer() {
  BODY
  return String(++count);
}`;
const CLIENT = `import { connect } from "node:net";
import { once } from "node:events";
import { createInterface } from "node:readline";
let socket;
for await (const line of createInterface({ input: process.stdin })) {
  const { id, method, args } = JSON.parse(line);
  try {
    if (method === "open") socket = connect(7000, args[0].address).on("error", () => {});
    else socket.write("?");
    const [data = null] = await once(socket, method === "open" ? "connect" : "data");
    console.log(JSON.stringify({ id, result: data && String(data) }));
  } catch (error) {
    console.log(JSON.stringify({ id, error: error.message }));
  }
}
socket?.destroy();`;
const YAML = `name: ids
ports: [7000]
program: { command: [node, ./server.cjs] }
logs: { fatal: PANIC }
clients: { unique-ids: [node, client.mjs] }
defaults: { nodes: 1, concurrency: 1, rate: 10, duration: 2s, faults: [] }`;

/** A YAML system that counts, with `body` in its handler. */
function counter(body, files = {}) {
  const home = mkdtempSync(join(tmpdir(), "faultline-guests-"));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const all = {
    "server.cjs": SERVER.replace("BODY", body),
    "client.mjs": CLIENT,
    "ids.yaml": YAML,
    ...files,
  };
  for (const [name, text] of Object.entries(all)) writeFileSync(join(home, name), text);
  const system = ["--system", "./ids.yaml", "--place", "simulated"];
  return { home, command: (name, ...words) => faultline([name, ...system, ...words], home) };
}

it("passes a correct program under faults of every kind, and repeats in another process", async () => {
  const faults = ["partition", "kill", "stop", "pause", "power", "clock", "loss", "reset", "disk-error"];
  const results = [];
  for (const seed of [1, 2, 3]) results.push(await play({ seed, faults, faultInterval: 0.3, duration: 6 }));
  expect(results.map(({ validity }) => validity)).toEqual(["valid", "valid", "valid"]);
  const words = ["--seed", "3", "--faults", faults.join(), "--fault-interval", "0.3s", "--duration", "6s"];
  const { stdout } = await faultline(["replay", "--system", REGISTER, ...words]);
  expect(stdout).toMatch(new RegExp(`^IDENTICAL .* trace ${results[2].traceHash}`));
});

it("finds a missing fsync by a loss of power, and not by a kill", async () => {
  const plan = { bug: "no-fsync", nodes: 1, duration: 4, faultInterval: 0.5, seed: 1 };
  expect((await play({ ...plan, faults: ["kill"] })).validity).toBe("valid");
  expect((await play({ ...plan, faults: ["power"] })).summary).toMatch(/^linearizab.* does not hold/i);
});

describe("a kill between two synchronous calls", () => {
  const STORE = `const fs = require("fs");
    let count = fs.existsSync("count") ? JSON.parse(fs.readFileSync("count", "utf8")) : 0;
    const inPlace = () => fs.writeFileSync("count", String(count));
    const atomically = () => { fs.writeFileSync("new", String(count), { flush: true }); fs.renameSync("new", "count"); fs.fsyncSync(fs.openSync(".")); };
    require("net").createServer((socket) => socket.on("error", () => {}).on("data", () => { count++; HANDLER })).listen(7000);`;
  const run = (handler, startup, ...words) => {
    const { command, home } = counter("", { "server.cjs": STORE.replace("HANDLER", handler) + startup });
    const flags = "--fault-interval 0.2s --timeout 0.05s --rate 50 --duration 5s --seed 1".split(" ");
    return command("run", ...flags, ...words).then((outcome) => ({ ...outcome, home }));
  };
  const CORRECT = "atomically(); socket.write(String(count));";

  it.each([
    [
      "a file that is rewritten in place",
      "inPlace(); socket.write(String(count));",
      "",
      /Crash: n1 ended with "SyntaxError/,
    ],
    ["the same at startup", CORRECT, "inPlace();", /Crash: n1 ended with "SyntaxError/],
    [
      "a reply before the write",
      "socket.write(String(count)); atomically();",
      "",
      /^INVALID .*(unique|duplicate)/i,
    ],
  ])("finds %s", async (_, handler, startup, finding) => {
    const { status, stdout } = await run(handler, startup, "--faults", "kill", "--shrink-budget", "0");
    expect([status, stdout]).toEqual([1, expect.stringMatching(finding)]);
  });

  it("passes the correct form, also under losses of power", async () => {
    const { status, home } = await run(CORRECT, "atomically();", "--faults", "kill,power");
    expect(status).toBe(0);
    expect(readFileSync(join(home, "store/latest/history.jsonl"), "utf8")).toMatch(/"afterSystemCall"/);
  });
});

it("runs a YAML system with its client, and shows the stack and the log of a crash", async () => {
  const { home, command } = counter('console.log("at", count); if (count === 5) null.x;');
  const { status, stdout } = await command("run", "--seed", "1", "--shrink-budget", "0");
  expect(status).toBe(1);
  expect(stdout).toMatch(
    / +at answer \(server\.cjs:4:\d+\)\n(.*\n)+INVALID {2}Crash: n1 ended with "TypeError: Cannot read /,
  );
  expect(stdout).toMatch(/Repeat +npx faultline run .*--system /);
  expect(readFileSync(join(home, "store/latest/members/n1.log"), "utf8")).toMatch(
    /^2023-11-14T22:13:\S+Z at 5$/m,
  );
  expect(readFileSync(join(home, "store/latest/report.html"), "utf8")).toContain("at answer (server.cjs:4:");
});

it("runs the workers of a cluster under faults, and finds that each counts by itself", async () => {
  const clustered = (body) => ({
    "worker.cjs": SERVER.replace("BODY", body),
    "server.cjs": `const cluster = require("cluster");
      cluster.setupPrimary({ exec: __dirname + "/worker.cjs" });
      for (const _ of [1, 2]) cluster.fork();`,
  });
  const words = ["--seed", "1", "--concurrency", "2", "--shrink-budget", "0"];
  expect((await counter("", clustered("")).command("run", ...words)).status).toBe(1);
  const { command } = counter("", clustered("return crypto.randomUUID();"));
  const faults = ["--faults", "kill,stop,pause,power", "--fault-interval", "0.5s", "--duration", "8s"];
  const { status, stdout } = await command("run", ...words, ...faults);
  expect([status, stdout]).toEqual([0, expect.not.stringContaining("nondeterminism")]);
});

it("stops a node's children with it, and waits for them", async () => {
  const { home, command } = counter("", {
    "server.cjs": `${SERVER.replace("BODY", "return crypto.randomUUID();")}
      for (const detached of [false, true])
        require("child_process").fork(__dirname + "/child.cjs", [String(detached)], { detached });`,
    "child.cjs": `setInterval(() => {}, 1000);
      process.on("SIGTERM", () => setTimeout(() => (console.log("drained", process.argv[2]), process.exit()), 50));`,
  });
  await command("run", "--seed", "1", "--faults", "stop", "--fault-interval", "0.5s");
  const log = readFileSync(join(home, "store/latest/members/n1.log"), "utf8");
  expect(log).toMatch(/drained false\n.*drained true\n/);
});

it.each([
  ["process.exit(1)", 0, true],
  ["process.exit(255)", 0, true],
  ["{}", 0, true],
  ['process.exit((console.error("assertion failed"), 1))', 1, false],
  ['{ throw new Error("closed twice"); }', 1, false],
])("checks how a node ends that responds to a stop with %s", async (handler, expected, isNamed) => {
  const { command } = counter("", {
    "server.cjs": `${SERVER.replace("BODY", "return crypto.randomUUID();")}
      process.on("SIGTERM", () => ${handler});`,
    "stop.yaml": "{ duration: 1, faultSchedule: [{ at: 0.2, fault: stop, target: n1, duration: 0.1 }] }",
  });
  const { status, stdout } = await command(
    "run",
    "--seed",
    "1",
    "--plan",
    "stop.yaml",
    "--shrink-budget",
    "0",
  );
  expect([status, stdout.includes("a clean shutdown of n1")], stdout).toEqual([expected, isNamed]);
});

it.each([
  ["fatal: PANIC", "exited with code 0, although no fault had stopped it", ["unknown"]],
  ["expectedExit: bye", "ended by itself (exit code 0)", []],
])("names an exit with 0 unless it is expected, and quotes no error: %s", async (logs, reason, expected) => {
  const { home, command } = counter('if (count === 5) process.exit(console.error("ERROR x\\nbye"));', {
    "ids.yaml": YAML.replace("fatal: PANIC", logs),
  });
  await command("run", "--seed", "1", "--shrink-budget", "0");
  const { nodeEnds, verdicts } = JSON.parse(readFileSync(join(home, "store/latest/result.json"), "utf8"));
  expect(nodeEnds[0]).toMatchObject({ node: "n1", kind: "exit", reason });
  expect(verdicts.flatMap(({ checker, validity }) => (checker === "exits" ? validity : []))).toEqual(
    expected,
  );
});

it("starts a node again in the recovery after an exit that is expected, as real backends do", async () => {
  const leave =
    'if (count === 15 && !fs.existsSync("left")) fs.writeFileSync("left", ""), process.exit(console.error("bye"));';
  const { home, command } = counter(`const fs = require("fs"); ${leave}`, {
    "ids.yaml": YAML.replace("fatal: PANIC", "expectedExit: bye"),
  });
  await command("run", "--seed", "1", "--shrink-budget", "0");
  const { nodeEnds, verdicts } = JSON.parse(readFileSync(join(home, "store/latest/result.json"), "utf8"));
  expect(nodeEnds).toMatchObject([{ node: "n1", kind: "exit" }]);
  expect(verdicts.find(({ checker }) => checker === "liveness")).toMatchObject({ validity: "valid" });
});

it("loads a replacement of a module, and checks the log", async () => {
  const { command } = counter('if (count > 5) require("child_process").execSync("ls");', {
    "quiet.cjs": 'exports.execSync = () => console.error("PANIC in the stub");',
  });
  const refused = await command("run");
  expect(refused.status).toBe(254);
  expect(refused.stderr).toMatch(
    /^faultline: the program of n1, at answer \(server\.cjs:4:\d+\), uses child_process\.execSync.*\n$/,
  );
  const replaced = await command(
    "sweep",
    "--trials",
    "1",
    "--jobs",
    "1",
    "--shrink-budget",
    "0",
    "--no-swarm",
    "--verbose",
    "--set",
    "modules.child_process=./quiet.cjs",
  );
  expect(replaced.stdout).toContain("n1 logged: PANIC in the stub");
});

it("names the first difference of a program that reads something real", async () => {
  const { command } = counter('console.log(new (require("async_hooks").AsyncResource)("Leak").asyncId());');
  const { stdout } = await command("run");
  expect(stdout).toMatch(
    /nondeterminism: this seed does not repeat: node n1 differed first: event \d+ is trace log \{"line":"\d+"\} on n1/,
  );
});

it("ends an endless loop as a finding that says where", async () => {
  const { command } = counter(
    "new (require('async_hooks').AsyncResource)('Scope').runInAsyncScope(function spin() { while (count === 5); });",
  );
  const { status, stdout } = await command("run");
  expect(status).toBe(1);
  expect(stdout).toMatch(
    /Crash: n1 ended with "Endless loop: .*\n?.* last seen at spin \(server\.cjs:4:\d+\)/,
  );
});

it("runs from code with init and setup, in UTC on any machine, and leaves Node's own timers working", () => {
  const { home } = counter("", {
    "code.mjs": `import { runPlan } from "${INDEX}";
      const say = 'console.log(fs.readFileSync("made", "utf8"), String(new Date(2020, 0, 1)), Date.parse("1970-01-01T00:00"), (1.5).toLocaleString())';
      const system = {
        name: "inline",
        ports: [80],
        program: ({ address }) => ({
          files: { given: "given" },
          init: [["node", "-e", 'require("fs").copyFileSync("given", "made")']],
          setup: [["node", "-e", 'fetch("http://' + address + '/setup")']],
          command: ["node", "-e", 'const fs = require("fs");' + say + '; require("http").createServer((q, r) => { if (q.url !== "/") console.log(q.url); r.end(crypto.randomUUID()); }).listen(80)'],
        }),
        clients: { "unique-ids": ({ address }) => ({ generate: async () => (await fetch("http://" + address)).text() }) },
      };
      const { result } = await runPlan({ system, place: "simulated", nodes: 1, duration: 1, faults: [] });
      setTimeout(() => console.log(result.validity, result.notes, new Date().getFullYear() > 2023), 1);`,
  });
  const env = { ...process.env, TZ: "Asia/Tokyo", LC_ALL: "de_DE.UTF-8", NO_COLOR: "1" };
  expect(execFileSync(process.execPath, ["code.mjs"], { cwd: home, env, encoding: "utf8" })).toBe(
    "valid [] true\n",
  );
  const log = readFileSync(join(home, "store/latest/members/n1.log"), "utf8");
  expect(log).toContain("given Wed Jan 01 2020 00:00:00 GMT+0000 (Coordinated Universal Time) 0 1.5\n");
  expect(log).toContain(" /setup\n");
});
