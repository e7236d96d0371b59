/** The command line, attached to servers that the test has started by hand. */
import { once } from "node:events";
import fs from "node:fs";
import https from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { parse } from "yaml";
import { claims } from "../../cluster/attached/claims.ts";
import type { RunResult } from "../../core/result.ts";
import { freePort } from "../../systems/raftkv/live/testing/ports.ts";
import { until } from "../../systems/raftkv/server/testing/processes.ts";
import { connect } from "../../systems/zookeeper/client/session.ts";
import { blocks, commandLines, read } from "../../tests/docs/testing/pages.ts";
import { type Background, background } from "../cli/testing/background-command.ts";
import { PASSWORD, Servers } from "./testing/servers.ts";

const TOKEN = "token-0f-the-operator";
const LOAD = "--duration 4 --rate 20 --concurrency 6 --seed 1";
const servers = new Servers();
afterAll(() => servers.end());

const start = (line: string, more: readonly string[] = [], env = {}): Background =>
  background([...line.split(" "), ...more], servers.home, { FAULTLINE_PASSWORD: PASSWORD, ...env });

async function run(line: string, more: readonly string[] = [], env = {}) {
  const { status, stdout, output } = await start(`${line} --json`, more, env).ended;
  expect(output).not.toMatch(/correct.{1,3}horse|token-0f/);
  expect(servers.sh("grep -rlE 'correct.{1,3}horse|token-0f|PRIVATE KEY' store || true")).toBe("");
  return { status, output, result: JSON.parse(stdout || "{}") as RunResult & { readonly repeat: string } };
}

const commandsFor = (name: string): string[] =>
  ["kill", "start"].flatMap((verb) => ["--command", `${verb}=API_TOKEN=${TOKEN} ./server ${verb} ${name}`]);

/** A fault that stays until the run ends, and the moment when it is in force and data is written. */
async function amidKill(line: string, more: readonly string[], victim: string): Promise<Background> {
  const script = [
    { at: 0, thread: 0, f: "add", value: 1 },
    { at: 1, f: "start-kill", value: { target: "n1" } },
    { at: 600, f: "heal-kill" },
  ];
  servers.write("long.json", JSON.stringify({ workload: "set", faults: ["kill"], duration: 600, script }));
  const running = start(`${line} --plan long.json --seed 1 --yes`, more);
  await until("the node is dead", async () => !servers.isUp(victim));
  return running;
}

it("checks watches with the built-in client of a YAML system, while others write and compact", async () => {
  // The built-in store lacks the known bugs of etcd's watches.
  const [url, peer] = [await freePort(), await freePort()].map((port) => `http://127.0.0.1:${port}`);
  const store = start(
    `kv start --name one --data-dir one --listen-client-urls ${url} --listen-peer-urls ${peer} --initial-cluster one=${peer}`,
  );
  onTestFinished(() => void store.kill("SIGKILL"));
  onTestFinished(() => fs.rmSync(join(servers.home, "store"), { recursive: true, force: true }));
  const etcdctl = (words: string): string => servers.sh(`etcdctl --endpoints ${url} ${words}`);
  await until("it serves", async () => etcdctl("put watch/000 theirs || true") === "OK");
  servers.write("own.yaml", "name: own\nclients: etcd");
  let hasEnded = false;
  const running = run(`run --system own.yaml --endpoints ${url} ${LOAD} -f none -w watch`).finally(
    () => (hasEnded = true),
  );
  await until("the run has ended", async () => {
    etcdctl(`compact ${JSON.parse(etcdctl("put watch/000 theirs -w json")).header.revision}`);
    return hasEnded;
  });
  const { status, output } = await running;
  expect([status, etcdctl("get '' --prefix")], output).toEqual([0, "watch/000\ntheirs"]);
});

it.each(["watch-loss", "watch-skips-compacted"])(
  "refuses the scenario %s, and names those that can run",
  async (name) => {
    const { status, output } = await start(`repro ${name} --endpoints 127.0.0.1:${await freePort()}`).ended;
    const [why, others] = output.replace(/\s+/g, " ").split("These scenarios can run on it:");
    expect([status, why]).toEqual([254, expect.stringContaining(`scenario ${name} cannot run`)]);
    expect(why).not.toMatch(/choose among|leave|as they run/);
    expect(others).toContain("watch-drops-unfitting");
    expect(others).not.toMatch(/watch-loss|watch-skips-compacted|split-brain/);
  },
);

describe("etcd, with TLS and a user who may use one prefix", () => {
  const GUIDE = "docs/guides/attached.md";
  const ETCD = commandLines(GUIDE, /^sh attached$/)[0].replace("run ", "");
  const others = (): string => servers.sh("sh etcdctl get '' --prefix -w json | sed 's/.*\"kvs\"//'");
  let before: string;
  beforeAll(async () => {
    const endpoints = (await servers.etcd()).map((url, i) => `e${i + 1}=${url}`);
    const [example] = blocks(read(GUIDE), /^yaml attachment$/);
    servers.write("etcd.yaml", JSON.stringify({ ...parse(example.body), endpoints }));
    for (const key of ["r0", "/app/r0"]) servers.sh(`sh etcdctl put ${key} theirs`);
    before = others();
  });
  afterAll(() => servers.kill("e1", "e2", "e3"));

  it("shows the faults, and injects none without --yes", async () => {
    const { status, output } = await run(`run ${ETCD} --seed 1`);
    expect([status, fs.existsSync(join(servers.home, "store"))]).toEqual([254, false]);
    expect(output).toMatch(/\.\/server kill e2.*--yes/s);
  });

  it.each([
    ["http", "", "does not speak gRPC in plain text"],
    ["https", " --cacert ca.crt", "refuses clients without a certificate"],
    ["https", " --cacert client.crt --cert client.crt --key client.key", "not signed by the authority"],
  ])("names the mistake in %s%s", async (scheme, flags, cause) => {
    const [endpoint] = parse(fs.readFileSync(join(servers.home, "etcd.yaml"), "utf8")).endpoints;
    const url = endpoint.replace("https", scheme);
    const { status, output } = await start(`run --system etcd --endpoints ${url} -f none${flags}`).ended;
    expect([status, output.replace(/\s+/g, " ")]).toEqual([254, expect.stringContaining(cause)]);
  });

  it("is valid under commands and link faults, and leaves other keys alone", async () => {
    const { status, result } = await run(
      `run ${ETCD} ${LOAD} -d 8 -f kill,slowdown --target one --fault-interval 3 -y`,
    );
    expect([status, result.vacuous, others()]).toEqual([0, false, before]);
    // A probe outside the prefix would be refused.
    expect(servers.sh(`grep '"ok":true' store/latest/probes.jsonl | grep -c refused || true`)).toBe("0");
    expect(servers.sh(`grep '"ok":true' store/latest/probes.jsonl`)).toMatch(/"write".*"read"/s);
  });

  it("does not take the writes of others for gaps among its revisions", async () => {
    let hasEnded = false;
    const running = run(`run ${ETCD} ${LOAD} -d 3 -f none -w register`).finally(() => (hasEnded = true));
    await until("the run has ended", async () => servers.sh("sh etcdctl put busy theirs") && hasEnded);
    servers.sh("sh etcdctl del busy");
    const { status, result } = await running;
    expect(status).toBe(0);
    expect(result.scope.notCompared).toMatchObject([{ what: "gaps among revisions" }]);
  });

  it("finds a stale read with serializable reads", async () => {
    // A paused member misses writes. When it resumes, its readers race with its catching up, and nearly always win.
    const reads = (at: number) => [0, 3, 6].map((thread) => ({ at, thread, f: "read", key: "r0" }));
    const script = [
      ...reads(0),
      { at: 2, f: "start-pause", value: { target: "n1" } },
      ...[1, 2].map((thread) => ({ at: 1 + 2 * thread, thread, f: "write", key: "r0", value: thread })),
      ...reads(6),
      { at: 7, f: "heal-pause" },
    ];
    const workloadOptions = { consistency: "serializable" };
    servers.write("stale.json", JSON.stringify({ faults: ["pause"], timeout: 20, workloadOptions, script }));
    let ended = await run(`run ${ETCD} --plan stale.json -s 0 -y`);
    for (let attempt = 1; attempt < 10 && ended.status !== 1; attempt++)
      ended = await run(`run ${ETCD} --plan stale.json -s ${attempt} -y`);
    expect([ended.status, ended.result.summary, others()]).toEqual([
      1,
      expect.stringContaining("stale read"),
      before,
    ]);
  });

  it.each(["SIGINT", "SIGKILL"] as const)("heals and removes its keys after %s", async (signal) => {
    const running = await amidKill(`run ${ETCD}`, [], "e1");
    running.kill(signal);
    await running.ended;
    expect([servers.isUp("e1"), others()]).toEqual([true, before]);
  });

  it("hunts, with one confirmation", async () => {
    const { status, output } = await run(`hunt ${ETCD} --trials 2 -w set -d 3 -f reset -s 1 -y`);
    expect([status, output.match(/will inject/g)?.length, others()]).toEqual([0, 1, before]);
  });
});

describe("PostgreSQL, with TLS and a password in the URL", () => {
  const tables = (): string =>
    servers.sh(
      `sh psql "select tablename, (select sum(v) from lists) from pg_tables where schemaname = 'public'"`,
    );
  let postgres: string;
  beforeAll(async () => {
    const url = (await servers.postgres()).replace("@", `:${encodeURIComponent(PASSWORD)}@`);
    postgres = `--system postgres --endpoints ${url} --cacert ca.crt`;
    servers.sh("sh psql 'create table lists (v int); insert into lists values (7)'");
  });
  afterAll(() => servers.kill("postgres"));

  it("is valid under kills, and leaves other tables alone", async () => {
    const { status, result } = await run(
      `run ${postgres} ${LOAD} -d 8 --fault-interval 4 -y`,
      commandsFor("postgres"),
    );
    expect([status, result.vacuous, tables()]).toEqual([0, false, "lists|7"]);
  });

  it("does not count a command that fails", async () => {
    const failing = ["--command", `kill=echo --token=${TOKEN}; exit 3`];
    const { status, result, output } = await run(`run ${postgres} ${LOAD} -d 2 -y`, failing);
    expect([status, result.faults]).toMatchObject([2, [{ fault: "kill", starts: 0, hits: 0 }]]);
    expect(output).toContain("exited with 3");
  });

  it("removes in the next run what a run has left that was killed with its reaper", async () => {
    const running = await amidKill(`run ${postgres}`, commandsFor("postgres"), "postgres");
    for (const { reaper } of claims().filter(({ tester }) => tester === running.pid))
      process.kill(reaper, "SIGKILL");
    running.kill("SIGKILL");
    await running.ended;
    servers.sh("./server start postgres");
    await until("it serves", async () => servers.sh("sh psql 'select 1' || true") === "1");
    expect(tables()).toContain("_elements");
    const { status } = await run(`sweep ${postgres} --trials 2 -d 2`);
    expect([status, tables()]).toEqual([0, "lists|7"]);
  });

  it("runs a suite, and a stored plan reaches no cluster by itself", async () => {
    const suite = {
      name: "staging",
      matrices: [{ name: "bank", base: { workload: "bank", duration: 2 }, seeds: 1 }],
    };
    servers.write("suite.json", JSON.stringify(suite));
    expect([(await run(`suite suite.json ${postgres}`)).status, tables()]).toEqual([0, "lists|7"]);
    expect(await run("run --plan store/latest/plan.json -y")).toMatchObject({
      status: 254,
      output: expect.stringContaining("no endpoints"),
    });
  });
});

it("checks a calm Redis, and leaves other keys alone", async () => {
  const url = await servers.redis();
  onTestFinished(() => servers.kill("redis"));
  servers.sh("sh redis-cli set counter 7");
  const { status, result } = await run(
    `run --system redis --endpoints ${url} --cacert ca.crt -w counter ${LOAD} -d 2`,
  );
  expect([status, result.remarks?.[0]]).toEqual([0, expect.stringContaining("without faults")]);
  expect(servers.sh("sh redis-cli keys '*'; sh redis-cli get counter")).toBe("counter\n7");
});

it("checks MariaDB under resets, and leaves other tables alone", async () => {
  const url = await servers.mariadb();
  onTestFinished(() => servers.kill("mariadb"));
  servers.sh("sh sql 'create table lists (v int)'");
  const { status } = await run(
    `run --system mariadb --endpoints ${url} --cacert ca.crt ${LOAD} -f reset --fault-interval 1 -y`,
  );
  expect([status, servers.sh("sh sql 'show tables'")]).toEqual([0, "lists"]);
});

it("checks ZooKeeper below a parent znode, which it leaves empty", async () => {
  const server = await servers.zookeeper();
  onTestFinished(() => servers.kill("zookeeper"));
  const open = () => connect({ ...server, requestTimeoutMs: 5_000, sessionTimeoutMs: 10_000 });
  await until("it serves", () =>
    open()
      .then((session) => session.create("/app", "").then(session.close))
      .then(
        () => true,
        () => false,
      ),
  );
  const { status } = await run(
    `run --system zookeeper --endpoints zk://app@${server.address}:${server.port}/app -w watch ${LOAD} -d 2`,
  );
  const session = await open();
  expect([status, await session.children("/app"), (await session.children("/")).sort()]).toEqual([
    0,
    [],
    ["app", "zookeeper"],
  ]);
  await session.close();
});

it("checks an HTTPS API that has only clients, and keeps the token that it echoes out of the store", async () => {
  const items = new Map([["/v1/items/r0", "-1"]]);
  const pem = (file: string): Buffer => fs.readFileSync(join(servers.home, file));
  let requests = 0;
  const api = https.createServer(
    { cert: pem("server.crt"), key: pem("server.key"), ca: pem("ca.crt"), requestCert: true },
    async (request, response) => {
      const { method, url = "", headers } = request;
      const body = (await request.toArray().catch(() => [])).join("");
      if (headers.authorization !== `Bearer ${TOKEN}`) return response.writeHead(401).end();
      if (++requests % 10 === 0) return response.writeHead(429).end(`slow down, ${headers.authorization}`);
      if (method === "PUT" && body !== "") items.set(url, body);
      return response.writeHead(items.has(url) ? 200 : 404).end(items.get(url));
    },
  );
  await once(api.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void api.close());
  fs.writeFileSync(join(servers.home, "delete-items"), '#!/bin/sh\necho "$1" >deleted', { mode: 0o755 });
  const env = {
    SHOP_URL: `https://127.0.0.1:${(api.address() as AddressInfo).port}/v1`,
    SHOP_AUTHORIZATION: `Bearer ${TOKEN}`,
  };
  const line = `run --system ${fileURLToPath(new URL("../../examples/staging/system.ts", import.meta.url))} ${LOAD}`;
  expect(await run(line, [], env)).toMatchObject({
    status: 254,
    output: expect.stringContaining("certificate"),
  });
  const tls = "--cacert ca.crt --cert client.crt --key client.key";
  expect((await run(`${line} ${tls} -f lost-reply --fault-interval 1 -y`, [], env)).status).toBe(0);
  expect(servers.sh("cat store/latest/history.jsonl")).toContain("slow down, ***");
  const own = `/v1/items/${servers.sh("cat deleted")}_`;
  expect([...items].filter(([key]) => !key.startsWith(own))).toEqual([["/v1/items/r0", "-1"]]);
});
