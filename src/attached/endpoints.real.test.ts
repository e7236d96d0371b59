/**
 * An endpoint that cannot be reached gets a cause and a remedy, and never convicts the system. A finding belongs to the
 * endpoints that have shown it.
 */
import fs from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import type { RunResult } from "../../core/result.ts";
import { freePort } from "../../systems/raftkv/live/testing/ports.ts";
import { background } from "../cli/testing/background-command.ts";
import { Servers } from "./testing/servers.ts";

/** The nodes share a folder. A node accepts connections and does not serve while a file says that it is stuck. */
const SERVER = `
const fs = require("node:fs");
const [name, port] = process.argv.slice(2);
require("node:http").createServer(async (request, response) => {
  const [file, body] = ["data" + request.url.replaceAll("/", "-"), (await request.toArray()).join("")];
  if (fs.existsSync("stuck-" + name)) return response.writeHead(503).end();
  if (request.method === "PUT") fs.writeFileSync(name, body), fs.renameSync(name, file);
  response.writeHead(fs.existsSync(file) ? 200 : 404).end(fs.existsSync(file) ? fs.readFileSync(file) : "");
}).listen(port, "127.0.0.1");`;

/** Like ssh -L, it goes on accepting connections when its destination is gone. */
const TUNNEL = `
const net = require("node:net");
net.createServer((near) => {
  const far = net.connect(process.argv[3], "127.0.0.1").on("error", () => near.end());
  near.on("error", () => far.destroy()).pipe(far).pipe(near);
}).listen(process.argv[2], "127.0.0.1");`;

const READY = `({ http }) => http.get("/ready", { results: { 404: null } })`;
const configWith = (ready: string): string => `
import fs from "node:fs";
import { defineConfig, defineSystem } from "faultline";
const register = ({ http }) => ({
  write: (key, value) => http.put("/" + key, value),
  read: (key) => http.get("/" + key, { results: { 404: null } }).then((text) => text === null ? null : Number(text)),
});
export default defineConfig({ systems: [defineSystem({ name: "toy", clients: { register }, ready: ${ready} })] });`;

/** Starts these nodes. The first is reached through the server `tunnel`. */
async function cluster(names: readonly string[], ready = READY) {
  const servers = new Servers();
  onTestFinished(() => servers.end());
  servers.write("toy.cjs", SERVER);
  servers.write("tunnel.cjs", TUNNEL);
  servers.write("faultline.config.mjs", configWith(ready));
  const endpoints: string[] = [];
  for (const name of names) {
    const [port, front] = [await freePort(), await freePort()];
    await servers.start(name, port, [process.execPath, "toy.cjs", name, String(port)]);
    if (name === names[0])
      await servers.start("tunnel", front, [process.execPath, "tunnel.cjs", `${front}`, `${port}`]);
    endpoints.push(`${name}=http://127.0.0.1:${name === names[0] ? front : port}`);
  }
  const cli = (line: string) => background(line.split(" "), servers.home).ended;
  /** Kills n1 at 0.5 s, and heals that at 1 s. */
  async function run(commands: Record<string, string>) {
    const writes = [0, 0.2, 1.2].flatMap((at, value) =>
      names.map((_, thread) => ({ at, thread, f: "write", key: "r0", value })),
    );
    const faults = [
      { at: 0.5, f: "start-kill", value: { target: "n1" } },
      { at: 1, f: "heal-kill" },
      { at: 1.4, f: "conclude" },
    ];
    const script = [...writes, ...faults].sort((a, b) => a.at - b.at);
    const plan = { system: "toy", workload: "register", concurrency: names.length, faults: ["kill"], script };
    servers.write("plan.json", JSON.stringify(plan));
    servers.write("attach.json", JSON.stringify({ endpoints, commands, patience: 4 }));
    const ended = await cli("run --plan plan.json --attach attach.json --seed 1 --yes --json");
    return {
      ...ended,
      output: ended.output.replace(ended.stdout, ""),
      result: JSON.parse(ended.stdout || "{}") as RunResult,
    };
  }
  return { servers, cli, run };
}

const COMMANDS = { kill: "./server kill {{ name }}", start: "./server start {{ name }}" };

it("passes a node that comes back behind its tunnel", async () => {
  const { run } = await cluster(["a", "b"]);
  const { status, output } = await run(COMMANDS);
  expect(status, output).toBe(0);
});

it("does not convict a store whose tunnel has ended, also when the stored run is checked again", async () => {
  const { run, cli } = await cluster(["a", "b"]);
  const { result, output } = await run({ ...COMMANDS, kill: `${COMMANDS.kill}; ./server kill tunnel` });
  expect(result.validity, output).toBe("unknown");
  expect(result.summary).toMatch(/n1 could not .* refuses .* n2 served.* tunnel may have ended.*statefulSet/);
  expect(await cli("check store/latest")).toMatchObject({
    status: 2,
    output: expect.stringContaining("tunnel"),
  });
});

it.each([READY, "undefined"])("does not convict a store whose tunnel leads nowhere: %s", async (ready) => {
  const { run } = await cluster(["a", "b"], ready);
  const { result, output } = await run({ ...COMMANDS, start: "true {{ name }}" });
  expect(result.validity, output).toBe("unknown");
  expect(result.summary).toContain("closes each connection at once");
});

it("names the back-off of a supervisor", async () => {
  const { run } = await cluster(["a", "b"]);
  const { result, output } = await run({ kill: COMMANDS.kill });
  expect(result.validity, output).toBe("unknown");
  expect(result.summary).toMatch(/supervisor, which may back off.*raise patience/);
});

it("convicts a node that comes back and does not serve", async () => {
  const { run } = await cluster(["a", "b"]);
  const { result, output } = await run({ ...COMMANDS, start: `touch stuck-a; ${COMMANDS.start}` });
  expect([result.validity, result.summary], output).toEqual([
    "invalid",
    expect.stringContaining("n1 did not"),
  ]);
});

it.each([
  ["invalid", ["a", "b", "c"]],
  ["unknown", ["a", "b"]],
])("is %s if n1 is lost and n2 does not serve, among %j", async (validity, names) => {
  const { run } = await cluster(names);
  const { result, output } = await run({ kill: `${COMMANDS.kill}; touch stuck-b` });
  expect(result.validity, output).toBe(validity);
});

it.each([
  ["tunnel", /cannot be reached: .*ECONNREFUSED.* Start the server, or the tunnel/],
  ["a", /cannot be reached: .* closes each connection at once/],
])("does not start if %s is down", async (name, message) => {
  const { run, servers } = await cluster(["a"]);
  servers.kill(name);
  expect(await run(COMMANDS)).toMatchObject({ status: 254, output: expect.stringMatching(message) });
});

it("does not retry a mistake of the definition", async () => {
  const ready = `({ http }) => { fs.appendFileSync("tries", "x"); return http.fetchIt("/"); }`;
  const { run, servers } = await cluster(["a"], ready);
  const { status, output } = await run(COMMANDS);
  expect([status, fs.readFileSync(join(servers.home, "tries"), "utf8")]).toEqual([254, "x"]);
  expect(output).toMatch(/TypeError: .*fetchIt is not a function \(faultline\.config\.mjs:\d+\)/);
});

/** It forgets every write while a file says so. */
const LOSSY_SERVER = `
const [name, port] = process.argv.slice(2);
const data = new Map();
require("node:http").createServer(async (request, response) => {
  const body = (await request.toArray()).join("");
  if (request.method === "PUT" && !require("node:fs").existsSync("lossy-" + name)) data.set(request.url, body);
  response.end(data.get(request.url) ?? "");
}).listen(port, "127.0.0.1");`;

const LOSSY_CONFIG = `
import { defineConfig, defineSystem } from "faultline";
const register = ({ http, endpoint }) => ({
  write: (key, value) => http.put("/" + endpoint.namespace + key, value),
  read: (key) => http.get("/" + endpoint.namespace + key).then((text) => (text ? Number(text) : null)),
});
export default defineConfig({ systems: [defineSystem({ name: "toy", clients: { register } })] });`;

it("refuses another cluster in the folder that has a finding", async () => {
  const servers = new Servers();
  onTestFinished(() => servers.end());
  servers.write("toy.cjs", LOSSY_SERVER);
  servers.write("faultline.config.mjs", LOSSY_CONFIG);
  const base = { system: "toy", workload: "register", faults: [], duration: 1, rate: 50 };
  servers.write("night.json", JSON.stringify({ name: "night", base, matrices: [{ name: "a", seeds: 1 }] }));
  const [own, other] = [await freePort(), await freePort()];
  for (const [name, port] of Object.entries({ own, other }))
    await servers.start(name, port, [process.execPath, "toy.cjs", name, String(port)]);
  async function on(port: number, line: string): Promise<[number | null, string]> {
    const words = [...line.split(" "), "--endpoints", `http://127.0.0.1:${port}`];
    const { status, output } = await background(words, servers.home).ended;
    return [status, output.replace(/\s+/g, " ")];
  }
  servers.write("lossy-own", "");
  const [status, output] = await on(own, "suite night.json");
  expect(status, output).toBe(1);
  const [id] = /F-[\da-f]+/.exec(output) as RegExpExecArray;

  const refused = [254, expect.stringContaining(`${id} of another cluster (127.0.0.1:${own})`)];
  for (const line of [
    `repro ${id}`,
    "suite night.json",
    "hunt --system toy -w register -f none -d 1 --trials 1",
  ])
    expect(await on(other, line)).toEqual(refused);
  expect((await on(other, "suite night.json --store other"))[0]).toBe(0);

  fs.rmSync(join(servers.home, "lossy-own"));
  expect(await on(own, "suite night.json --trials 10")).toEqual([0, expect.stringContaining(id)]);
});
