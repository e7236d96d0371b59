/** A command that exits with 0 counts as a fault only if something shows its effect. */
import fs from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { healOf } from "../../cluster/attached/commands.ts";
import { faultSpans } from "../../core/history/fault-spans.ts";
import { NEMESIS } from "../../core/history/op.ts";
import type { RunResult } from "../../core/result.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { freePort } from "../../systems/raftkv/live/testing/ports.ts";
import { until } from "../../systems/raftkv/server/testing/processes.ts";
import { background } from "../cli/testing/background-command.ts";
import { Servers } from "./testing/servers.ts";

/** The nodes share a folder. A node does not serve while a file says that it is cut off, and takes no write while it is full. */
const SERVER = `
const fs = require("node:fs");
const [name, port] = process.argv.slice(2);
require("node:http").createServer(async (request, response) => {
  const [file, body] = ["data" + request.url.replaceAll("/", "-"), (await request.toArray()).join("")];
  fs.appendFileSync("requests", Date.now() + "\\n");
  if (fs.existsSync("cut-" + name)) return response.writeHead(503).end();
  if (fs.existsSync("full-" + name) && request.method === "PUT") return response.writeHead(507).end();
  if (request.method === "PUT") fs.writeFileSync(name, body), fs.renameSync(name, file);
  response.writeHead(fs.existsSync(file) ? 200 : 404).end(fs.existsSync(file) ? fs.readFileSync(file) : "");
}).listen(port, "127.0.0.1");`;

const CONFIG = `
import { defineConfig, defineSystem, spanFault } from "faultline";
const register = ({ http }) => ({
  write: (key, value) => http.put("/" + key, value),
  read: (key) => http.get("/" + key, { results: { 404: null } }).then((text) => text === null ? null : Number(text)),
});
const freeze = spanFault({
  name: "freeze", summary: "", needs: [], effect: "paused", colour: "red", draw: () => ({}),
  begin: async () => ({ evidence: { nodes: ["n1"] }, heal: async () => ({ evidence: {}, hits: 1 }) }),
});
export default defineConfig({ systems: [defineSystem({ name: "toy", clients: { register } })], faults: [freeze] });`;

const servers = new Servers();
const endpoints: string[] = [];
beforeAll(async () => {
  servers.write("toy.cjs", SERVER);
  servers.write("faultline.config.mjs", CONFIG);
  for (const name of ["a", "b"]) {
    const port = await freePort();
    await servers.start(name, port, [process.execPath, "toy.cjs", name, String(port)]);
    endpoints.push(`${name}=http://127.0.0.1:${port}`);
  }
});
afterAll(() => servers.end());

/** Injects each fault into `target` at 1 s, and leaves the heals to Faultline. In an `idle` run, no request overlaps the faults. */
async function run(
  faults: readonly string[],
  commands: Record<string, string>,
  isIdle = false,
  last = 2.2,
  target = "n1",
) {
  const times = isIdle ? [0, 0.2] : [0, 0.2, 0.4, 1.2, 1.4, 1.6, 1.8, 2, last];
  const writes = times.flatMap((at, value) =>
    [0, 1].map((thread) => ({ at, thread, f: "write", key: "r0", value })),
  );
  const starts = faults.map((fault) => ({
    at: 1,
    f: `start-${fault}`,
    value:
      fault === "pause" && faults.length > 1
        ? { target: "n2" }
        : { target, ...(fault === "partition" && { shape: target }) },
  }));
  const script = [...writes, ...starts].sort((a, b) => a.at - b.at);
  const plan = { system: "toy", workload: "register", concurrency: 2, timeout: 2, faults, script };
  servers.write("plan.json", JSON.stringify(plan));
  servers.write("attach.json", JSON.stringify({ endpoints, commands }));
  const { status, stdout, output } = await background(
    "run --plan plan.json --attach attach.json --seed 1 --yes --json".split(" "),
    servers.home,
  ).ended;
  expect(status, output).not.toBe(254);
  const result = JSON.parse(stdout) as RunResult;
  const counted = result.scope.checked.flatMap(({ kind, what }) => (kind === "fault" ? what : []));
  expect(result.faults.flatMap(({ fault, effective }) => (effective ? fault : []))).toEqual(counted);
  return {
    status,
    counted,
    result,
    page: fs.readFileSync(join(servers.home, "store/latest/report.html"), "utf8"),
  };
}

const NOTHING = "true {{ name }}";
const PAUSE = { pause: "./server pause {{ name }}", resume: "./server resume {{ name }}" };
const IDLE_PARTITION = { partition: NOTHING, heal: NOTHING };
const IDLE_COMMAND = { "fill-disk": NOTHING, "heal-fill-disk": NOTHING };
const PARTITION = { partition: "touch cut-{{ name }}", heal: "rm cut-{{ name }}" };

it.each([
  ["kill", { kill: NOTHING }],
  ["pause", { pause: NOTHING, resume: NOTHING }],
  ["freeze", {}],
])("does not count a %s through which the node goes on answering", async (fault, commands) => {
  const { status, counted, result } = await run([fault], commands);
  expect([status, counted]).toEqual([2, []]);
  expect(result.summary).toMatch(/n1 went on answering.*confirm-NAME/);
});

it.each([
  ["kill", { kill: "./server kill {{ name }}; ./server start {{ name }}; sleep 2" }],
  ["pause", PAUSE],
  ["partition", PARTITION],
  ["partition", { ...IDLE_PARTITION, "confirm-partition": NOTHING }],
  ["fill-disk", { "fill-disk": PARTITION.partition, "heal-fill-disk": PARTITION.heal }],
  ["fill-disk", { ...IDLE_COMMAND, "confirm-fill-disk": NOTHING }],
])("counts a %s by %j, although no request overlaps it", async (fault, commands) => {
  expect(await run([fault], commands, true)).toMatchObject({ status: 0, counted: [fault] });
});

it.each(["kill", "stop", "pause", "fill-disk"])(
  "runs the command %s for all victims at once",
  async (fault) => {
    const untilBoth = `until [ -e ${fault}-a ] && [ -e ${fault}-b ]; do sleep 0.05; done`;
    const commands = {
      [fault]: `touch ${fault}-{{ name }}; timeout 20 sh -c '${untilBoth}' && touch ${fault}-met-{{ name }}`,
      [healOf(fault)]: NOTHING,
    };
    await run([fault], commands, true, undefined, "all");
    expect(servers.sh(`echo ${fault}-met-*`)).toBe(`${fault}-met-a ${fault}-met-b`);
  },
);

it("cuts and heals the links of a partition side by side, and records it until the last heal has ended", async () => {
  const meeting = (step: string) =>
    `touch ${step}-{{ name }}-{{ peer.name }}; timeout 20 sh -c 'until [ -e ${step}-a-b ] && [ -e ${step}-b-a ]; do sleep 0.05; done'`;
  const commands = {
    partition: meeting("link"),
    heal: `${meeting("unlink")} && sleep 1`,
    "confirm-partition": NOTHING,
  };
  const { counted, result } = await run(["partition"], commands);
  expect([counted, result.remarks.filter((text) => text.startsWith("Warning"))]).toEqual([["partition"], []]);
  const lines = fs.readFileSync(join(servers.home, "store/latest/history.jsonl"), "utf8").trim().split("\n");
  const nemesis = lines.map((line) => JSON.parse(line)).filter(({ process }) => process === NEMESIS);
  const [span] = faultSpans({ nemesis, end: Infinity });
  expect(span.until - nemesis.find(({ f }) => f.startsWith("heal-")).time).toBeGreaterThan(SECOND);
});

it("calls a partition unconfirmed if nothing shows it", async () => {
  const { status, counted, result, page } = await run(["partition"], {
    ...IDLE_PARTITION,
    "confirm-partition": "false",
  });
  expect([status, counted, result.faults[0].unconfirmed]).toEqual([2, [], 1]);
  expect(result.scope.notTried).toContainEqual(
    expect.objectContaining({ what: "partition", why: "unconfirmed" }),
  );
  expect(result.summary).toContain("add a command confirm-NAME");
  expect(page).toContain("unconfirmed: its command succeeded");
});

it.each([
  ["does nothing", IDLE_COMMAND],
  [
    "fails its confirmation",
    { "fill-disk": PAUSE.pause, "heal-fill-disk": PAUSE.resume, "confirm-fill-disk": "false" },
  ],
])("calls a command of any name unconfirmed if it %s", async (_, commands) => {
  const { status, counted, result } = await run(["fill-disk"], commands, true);
  expect([status, counted, result.faults[0].unconfirmed]).toEqual([2, [], 1]);
});

it.each(["kill", "pause", "partition"])(
  "does not take a stall that ends by itself for a %s",
  async (fault) => {
    const stall = `${PAUSE.pause}; (sleep 1.8; ${PAUSE.resume}) >/dev/null 2>&1 &`;
    const commands = { [fault]: stall, [healOf(fault)]: NOTHING };
    expect(await run([fault], commands, false, 4.5)).toMatchObject({ status: 2, counted: [] });
  },
);

it.each([
  ["pause", "a"],
  ["pause", "b"],
  ["partition", "b"],
  ["fill-disk", "b"],
])("does not take for a %s of the node a that the node %s crashes for a while", async (fault, name) => {
  const commands = {
    [fault]: `${NOTHING}; ./server kill ${name}`,
    [healOf(fault)]: `(sleep 2.5; ./server start ${name}) >/dev/null 2>&1 &`,
  };
  const { counted } = await run([fault], commands);
  await until("the node is back", async () => servers.isUp(name));
  expect(counted).toEqual([]);
});

const FULL = { "fill-disk": "touch full-{{ name }}", "heal-fill-disk": "rm full-{{ name }}" };

it("counts a fault that only the probes show, since its victim stays ready", async () => {
  const { counted, page } = await run(["fill-disk"], FULL, false, 4.5);
  expect([counted, page]).toEqual([["fill-disk"], expect.stringContaining("n1 stopped serving probes")]);
});

it("keeps the load and the probes together within the rate", async () => {
  servers.write("attach.json", JSON.stringify({ endpoints, commands: FULL }));
  servers.write("requests", "");
  const line = "run --system toy --attach attach.json --rate 16 -d 10 --fault-interval 3 --seed 1 --yes";
  const { output } = await background(line.split(" "), servers.home).ended;
  const times = servers.sh("cat requests").split("\n").map(Number);
  const rate = times.filter((time) => time >= times[0] + 1_000 && time < times[0] + 10_000).length / 9;
  expect(servers.sh("cat store/latest/probes.jsonl"), output).toContain('"write"');
  // The load is random. On top of its rate, the probes would make 24 requests per second.
  expect(rate).toBeLessThan(20);
});

it("does not take a crash for a kill that has ended long before", async () => {
  const kill = `${NOTHING}; (sleep 2; ./server kill a; ./server start a) >/dev/null 2>&1 &`;
  expect((await run(["kill"], { kill }, false, 4.5)).counted).toEqual([]);
});

it("counts a partition that closes its node until the heal", async () => {
  const commands = { partition: "./server kill {{ name }}", heal: "./server start {{ name }}" };
  expect(await run(["partition"], commands, true)).toMatchObject({ status: 0, counted: ["partition"] });
});

it("does not take the effect of one fault for that of another", async () => {
  const { status, counted } = await run(["kill", "partition", "pause"], {
    kill: NOTHING,
    ...IDLE_PARTITION,
    ...PAUSE,
  });
  expect([status, counted]).toEqual([2, ["pause"]]);
});
