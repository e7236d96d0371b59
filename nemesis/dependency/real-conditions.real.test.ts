/** One client meets `demote` and each injected error in the simulator, and the real condition on loopback. It sees the same. */
import { createHash } from "node:crypto";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import { defineSystem, defineWorkload, etcd, mariadb, postgres, redis, runPlan } from "faultline";
import { Redis } from "ioredis";
import { afterAll, beforeAll, expect, it } from "vitest";
import { ERRORS, followsCall, formsOf } from "../../protocols/wire/errors/names.ts";
import { flagsOf } from "../../protocols/wire/errors/redis-commands.ts";
import { Servers } from "../../src/attached/testing/servers.ts";
import { until } from "../../systems/raftkv/server/testing/processes.ts";
import { lossyEtcd } from "./testing/lossy-etcd.ts";
import { gateway, mariadbServer, postgresPair, redisPair } from "./testing/real-servers.ts";
import { strainedEtcd } from "./testing/strained-etcd.ts";

const { clientOf } = createRequire(import.meta.url)("./testdata/client.cjs");
const servers = new Servers();
const real = {};

const on =
  (server) =>
  (...calls) =>
    calls.map((call) => [server, call]);
const [pg, maria] = [on("postgres"), on("mariadb")];
const commands = (...lines) => lines.map((line) => ["redis", ...(line.split?.(" ") ?? line)]);

/** Runs `work` with a second client of the real servers. */
async function withOther(work) {
  const other = clientOf(real.urls);
  await work(other.run).finally(other.close);
}

const TABLE =
  "create table t (id int primary key, n int); insert into t values (1, 0), (2, 0), (3, 0), (4, 0)";
const add = (id) => `update t set n = n + 1 where id = ${id}`;
const RESET = "update t set n = 0";
const FIRST = "select n from t where id = 1";
const SERIALIZABLE = "begin isolation level serializable";
const PREPARED = { text: "select pg_catalog.pg_is_in_recovery() where $1", name: "early" };

/** Write skew: the other transaction commits first, so the client's cannot. */
const skew = (calls) =>
  withOther(async (other) => {
    await other(pg(SERIALIZABLE, "select sum(n) from t", add(2), "commit"));
    await calls();
  });

/** The other transaction has more to lose, holds row 2, and waits for the client's row 1. */
const deadlock = (sql, patience, waiting) => (calls) =>
  withOther(async (other) => {
    await other(sql(patience, "begin", add(2), add(3), add(4)));
    const blocked = other(sql(add(1), "rollback"));
    await withOther((third) =>
      until("it waits", async () => /"w":1/.test(JSON.stringify(await third(sql(waiting))))),
    );
    await calls();
    await blocked;
  });

const SCRIPT =
  "if redis.call('get', 'a') ~= ARGV[1] then\nreturn redis.call('set', 'a', ARGV[1]) end return 0";
const SHA = createHash("sha1").update(SCRIPT).digest("hex");
const LIBRARY = "#!lua name=l\nredis.register_function('f', function() return redis.call('incr', 'a') end)";
const REDIS = {
  before: commands("set a 1", ["script", "load", SCRIPT], ["function", "load", "replace", LIBRARY]),
  calls: commands(
    ...["ping", "get a", "set a 2", "del b", "publish c d", "xgroup destroy s g", "sort b"],
    ...["multi", "get a", "incr a", "exec", `evalsha ${SHA} 0 1`, `evalsha ${SHA} 0 2`, "fcall f 0"],
    ["eval", SCRIPT, 0, 2],
    ["eval", "return redis.pcall('incr', 'a')", 0],
    ["eval", "return redis.call('del', 'b')", 0],
  ),
  after: commands("get a"),
};
const onReplica = async (calls) => {
  await withOther((other) => other([...REDIS.before, ...commands("wait 1 0")]));
  await calls();
};
const REPLICA = { ...REDIS, before: commands(["script", "load", SCRIPT]), real: onReplica };

const putBy = (name, key) =>
  name === "etcd" ? [name, "/etcdserverpb.KV/Put", key] : [name, "POST", "/v3/kv/put", { key: btoa(key) }];

/** The member that gives each timeout. */
const TIMEOUTS = {
  "etcd-connection-lost": "reconnects",
  "etcd-leader-failure": "becomesLeader",
  "etcd-timeout": "stepsDown",
};
/** Two timeouts in two forms over two protocols, and a read. */
const EARLY_REQUESTS = 9;

/**
 * The client makes the calls `before`, then `calls` under the fault, and then those `after` it. `real` brings the real
 * condition about for the calls, and `urls` are the real servers that differ from the usual ones. A row without an `error`
 * is for `demote`. The error hits the first call that it can, or with `all` each.
 */
const ROWS = [
  ...Object.entries({
    "a simple commit": "commit",
    "an extended END": { text: "END", queryMode: "extended" },
    "a prepared commit": { text: "commit", name: "c" },
    "COMMIT AND CHAIN": "commit and chain",
    "a commit in a pipeline": ["commit", add(1)],
    "a commit among other statements": `set local work_mem = 100; commit; ${add(1)}`,
  }).map(([name, commit]) => ({
    name,
    error: "40001",
    before: pg(RESET, SERIALIZABLE, "select sum(n) from t", add(1)),
    calls: pg(commit),
    after: pg(FIRST),
    real: skew,
  })),
  {
    name: "an update at repeatable read",
    error: "40001",
    before: pg(RESET, "begin isolation level repeatable read", FIRST),
    calls: pg({ text: "update t set n = n + 1 where id = $1", values: [2] }),
    after: pg(FIRST, "commit", FIRST),
    real: (calls) => withOther((other) => other(pg(add(2)))).then(calls),
  },
  {
    name: "PostgreSQL",
    error: "40P01",
    before: pg(RESET, "begin", add(1)),
    calls: pg(add(2), FIRST, "commit"),
    after: pg(FIRST),
    real: deadlock(
      pg,
      "set deadlock_timeout = '1h'",
      "select count(*)::int as w from pg_locks where not granted",
    ),
  },
  {
    name: "PostgreSQL",
    before: pg({ ...PREPARED, values: [false] }),
    calls: pg(
      ...[add(1), { reported: "in_hot_standby" }, { ...PREPARED, values: [true] }],
      ...[
        "SELECT pg_is_in_recovery()",
        "select * from pg_is_in_recovery()",
        "select 'pg_is_in_recovery()' as a",
      ],
      { text: "select setting from pg_settings where name = $1", values: ["in_hot_standby"] },
      "select s.name, s.setting from pg_catalog.pg_settings s where name ~ 'hot_standby$|n_read_only' order by 1",
      { text: "select not pg_is_in_recovery() and $1 as writable", values: [true] },
      ...["SHOW transaction_read_only", "show in_hot_standby", "select current_setting('in_hot_standby')"],
      ...["show default_transaction_read_only", "select 1 from t for update", "create temp table u ()"],
      ...["BEGIN READ WRITE", { text: "start transaction read write", queryMode: "extended" }, SERIALIZABLE],
      ...["begin", "set transaction read write", FIRST, "rollback", `begin read write; ${add(1)}; commit`],
      ...["begin", "set transaction_read_only = off", "rollback", "begin", "lock table t", "rollback"],
      ...["set default_transaction_read_only = off", add(1), "discard all", add(1), "reset all", add(1)],
      ...["set session characteristics as transaction read write", "begin", add(1), "rollback"],
      ...["select set_config('default_transaction_read_only', 'off', false)", add(1)],
      ...[
        "listen a",
        { text: "select pg_notify($1, $1)", values: ["a"] },
        "select txid_current()",
        "vacuum t",
      ],
      ...["select pg_current_wal_lsn()", "set default_transaction_isolation = serializable", FIRST],
    ),
    urls: () => ({ postgres: real.postgres.standby }),
  },
  {
    name: "MariaDB",
    error: "1213",
    before: maria(...TABLE.split("; "), "begin", add(1)),
    calls: maria(add(2), FIRST, "select @@in_transaction"),
    real: deadlock(
      maria,
      "do 0",
      "select variable_value + 0 as w from information_schema.global_status where variable_name = 'innodb_row_lock_current_waits'",
    ),
  },
  {
    name: "MariaDB",
    before: maria(FIRST),
    calls: [
      ["mariadb", "update t set n = ?", [1]],
      ...maria(
        ...[
          add(1),
          FIRST,
          "select @@read_only",
          "SELECT @@GLOBAL.READ_ONLY, @@tx_read_only, @@innodb_read_only",
        ],
        ...["show variables like 'read_only'", "create table u (n int)", `${FIRST} for update`],
        ...["start transaction read write", "select @@in_transaction", "begin", add(1), FIRST, "commit"],
        ...["set session transaction read write", add(1), "set transaction read write", add(1)],
        ...["set tx_read_only = 0", "set autocommit = 0", add(1), "rollback"],
      ),
    ],
    async real(calls) {
      real.mariadb.administer("set global read_only = 1");
      await calls();
    },
  },
  {
    name: "Redis",
    error: "OOM",
    all: true,
    ...REDIS,
    real: (calls) =>
      withOther(async (other) => {
        await other(commands("config set maxmemory 1"));
        await calls();
        await other(commands("config set maxmemory 0"));
      }),
  },
  {
    name: "Redis",
    error: "LOADING",
    all: true,
    ...REDIS,
    real: (calls) =>
      withOther(async (other) => {
        await other(commands("debug populate 2000 k 1024", "config set key-load-delay 10000"));
        const loaded = other(commands("debug reload"));
        const observer = new Redis(real.urls.redis, { enableReadyCheck: false });
        await until("it loads", async () => /^loading:1/m.test(await observer.info("persistence")));
        await calls();
        await observer.config("SET", "key-load-delay", 0);
        observer.disconnect();
        await loaded;
      }),
  },
  { name: "Redis", error: "READONLY", all: true, ...REPLICA, urls: () => ({ redis: real.redis.standby }) },
  {
    name: "Redis",
    ...REPLICA,
    calls: [...REDIS.calls, ...commands("role", "info replication", "multi", `evalsha ${SHA} 0 2`, "exec")],
    after: commands("del b"),
    urls: () => ({ redis: real.redis.standby }),
  },
  ...["http1", "http2"].flatMap((name) =>
    ["429", "503", "504", "502", "500"].flatMap(formsOf).map((error) => ({
      name,
      error,
      calls: [[name, "POST", `/${name}.${error}`]],
      after: [1, 2].map(() => [name, "GET", `/${name}.${error}`]),
      isConcurrent: true,
    })),
  ),
  ...["UNAVAILABLE", "DEADLINE_EXCEEDED", "INTERNAL"].flatMap(formsOf).map((error) => ({
    name: "gRPC",
    error,
    calls: [["grpc", "/Store/Put", `grpc.${error}`]],
    after: [1, 2].map(() => ["grpc", "/Store/Get", `grpc.${error}`]),
    urls: () => (error === "UNAVAILABLE" ? { grpc: real.gateway.down } : {}),
    isConcurrent: true,
  })),
  ...Object.entries(TIMEOUTS).flatMap(([indefinite, member]) =>
    formsOf(indefinite).flatMap((error) =>
      ["etcd", "etcdJson"].map((name) => {
        const key = `(${name} ${error})`;
        return {
          name,
          error,
          calls: [putBy(name, key)],
          after: [["etcdPeer", "/etcdserverpb.KV/Range", key]],
          urls: () => ({ [name]: real.etcd[member] }),
          async real(calls) {
            const upset = real.etcd.start(EARLY_REQUESTS);
            // A leader forwards nothing.
            if (member === "stepsDown") await upset;
            await calls();
            if (followsCall(error)) await real.etcd.release(key);
          },
          isConcurrent: true,
        };
      }),
    ),
  ),
  ...[...formsOf("etcd-no-space"), "etcd-too-many-requests"].flatMap((error) =>
    ["etcd", "etcdJson"].map((name) => {
      const key = `(${name} ${error})`;
      const condition = followsCall(error) ? "becomesFull" : error.endsWith("space") ? "isFull" : "isBehind";
      return {
        name,
        error,
        calls: [putBy(name, key)],
        after: [["etcdPeer", "/etcdserverpb.KV/Range", key]],
        async urls() {
          real.strained = await strainedEtcd(servers);
          return { [name]: real.strained.url, etcdPeer: real.strained.url };
        },
        real: (calls) => real.strained[condition](calls),
      };
    }),
  ),
  {
    name: "etcd",
    error: "etcd-leader-changed",
    calls: [["etcd", "/etcdserverpb.KV/Range", "a"]],
    real: (calls) => Promise.all([real.etcd.start(EARLY_REQUESTS), calls()]),
    isConcurrent: true,
  },
].map((row) => ({ before: [], after: [], ...row, fault: row.error ?? "demote", seen: {} }));

const PHASES = ["before", "calls", "after"];

async function simulate() {
  const node = (file) => ["node", fileURLToPath(new URL(`testdata/${file}`, import.meta.url))];
  const workload = defineWorkload({
    name: "rows",
    operations: ({ read }) => ({
      phase: read({
        async run({ http }, { row, phase }) {
          const { seen, [phase]: calls } = ROWS[row];
          seen.simulated = { ...seen.simulated, [phase]: await http.post("/", { row, calls }) };
        },
      }),
    }),
  });
  const system = defineSystem({
    name: "caller",
    services: {
      pg: postgres({ schema: TABLE }),
      maria: mariadb(),
      cache: redis(),
      kv: etcd({ replicas: 1 }),
      store: { ports: [8080, 8081, 8082], program: () => ({ command: node("store.cjs") }) },
      api: {
        ports: [8080],
        program({ services: { pg, maria, cache, kv, store } }) {
          const urls = {
            ...{ postgres: pg.url, mariadb: maria.url, redis: cache.url },
            ...{ etcd: kv.url, etcdPeer: kv.url, etcdJson: kv.url },
            ...{
              http1: store.url,
              http2: `http://${store.address}:8081`,
              grpc: `http://${store.address}:8082`,
            },
          };
          return { command: node("client.cjs"), env: { URLS: JSON.stringify(urls) } };
        },
      },
    },
    workloads: [workload],
  });
  const script = ROWS.flatMap(({ error, all }, row) => {
    const fault = error === undefined ? "demote" : "error-reply";
    const value = error === undefined ? { keepOpen: true } : { error, ...(!all && { nth: 1 }) };
    const [before, calls, after] = PHASES.map((phase) => ({ thread: 0, f: "phase", value: { row, phase } }));
    const steps = [before, { f: `start-${fault}`, value }, calls, { f: `heal-${fault}` }, after];
    return steps.map((step, i) => ({ ...step, at: 1 + row + i / 5 }));
  });
  await runPlan(
    { system, place: "simulated", script, seed: 1, faults: ["error-reply", "demote"] },
    { store: servers.home },
  );
}

async function meet(row) {
  const client = clientOf({ ...real.urls, ...(await row.urls?.()) });
  const seen = { before: await client.run(row.before) };
  const calls = async () => Object.assign(seen, { calls: await client.run(row.calls) });
  await (row.real?.(calls) ?? calls());
  row.seen.real = { ...seen, after: await client.run(row.after) };
  await client.close();
}

beforeAll(async () => {
  // The simulator and the setup of the databases block this thread, on which the proxies of etcd run.
  await simulate();
  real.postgres = await postgresPair(servers, TABLE);
  real.mariadb = await mariadbServer(servers);
  real.redis = await redisPair(servers);
  real.gateway = await gateway(servers);
  const { http1, http2, grpc } = real.gateway;
  const databases = { postgres: real.postgres.primary, mariadb: real.mariadb.url, redis: real.redis.primary };
  real.urls = { ...databases, http1, http2, grpc };
  for (const row of ROWS.filter(({ isConcurrent }) => !isConcurrent)) await meet(row);
  real.etcd = await lossyEtcd(servers);
  Object.assign(real.urls, { etcd: real.etcd.reconnects, etcdPeer: real.etcd.becomesLeader });
  await Promise.all(ROWS.filter(({ isConcurrent }) => isConcurrent).map(meet));
}, 600_000);

afterAll(() => {
  real.gateway?.close();
  real.etcd?.close();
  servers.end();
});

it.each(ROWS.map(({ fault, name, seen }) => [fault, name, seen]))("%s: %s", (_fault, _name, seen) => {
  expect(seen.simulated).toEqual(seen.real);
  expect(JSON.stringify(seen.real), "the client has thrown").not.toContain("    at ");
});

it("has a row for every error that can be injected", () => {
  expect(new Set(ROWS.map(({ fault }) => fault))).toEqual(new Set([...ERRORS, "demote"]));
});

it("knows the flags of every command of Redis", async () => {
  const server = new Redis(real.urls.redis);
  const all = (await server.command()).flatMap((command) => (command[9].length > 0 ? command[9] : [command]));
  server.disconnect();
  const wrong = all.filter(([name, , flags]) =>
    Object.entries(flagsOf(name.toUpperCase())).some(([flag, has]) => has !== flags.includes(flag)),
  );
  expect(wrong.map(([name]) => name)).toEqual([]);
});
