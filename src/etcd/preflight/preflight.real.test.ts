/** Real clusters that are set up well, and one that is set up wrongly in every way. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { program } from "../../../cluster/installation.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { MaintenanceService } from "../../../systems/etcd/protocol/generated/rpc.ts";
import { isInstalled } from "../../../systems/raftkv/api/testing/real-etcd.ts";
import { freePort } from "../../../systems/raftkv/live/testing/ports.ts";
import { createAuthority } from "../../../systems/raftkv/server/certificates.ts";
import { until } from "../../../systems/raftkv/server/testing/processes.ts";
import { statusOf } from "./cluster/survey.ts";
import { CHECK_NAMES, parseEndpoint } from "./options.ts";
import { Preflight } from "./preflight.ts";
import { PASSWORD, TestCluster } from "./testing/cluster.ts";

const TIMEOUTS = ["--heartbeat-interval=200", "--election-timeout=2000"];
const SECRET = "a value of the application";

const examine = (cluster, changes = {}, access = {}) =>
  new Preflight({ ...cluster.options, ...changes, access: { ...cluster.options.access, ...access } }).run(
    () => {},
  );

/** "check subject status" of all that is not a pass, but for what a starved machine causes. */
const objections = ({ checks }) =>
  checks
    .flatMap(({ name, findings }) => findings.map(({ subject, status }) => `${name} ${subject} ${status}`))
    .filter((line) => !/ pass$|^timing (fsync|stability) warn$/.test(line));

const contents = (cluster) =>
  cluster.use(async (connection) => ({
    keys: (await connection.request({ kind: "range", key: "\0", rangeEnd: "\0" })).kvs,
    leases: (await connection.request({ kind: "lease-leases" })).leases,
    users: (await connection.request({ kind: "user-list" })).users,
    roles: (await connection.request({ kind: "role-list" })).roles,
  }));

async function prepare(cluster, command) {
  await cluster.start({ command: [...command, ...TIMEOUTS], size: 3, secure: true });
  await cluster.use(async (connection) => {
    const success = Array.from({ length: 100 }, (_, i) => ({ kind: "put", key: `/app/${i}`, value: SECRET }));
    const { header } = await connection.request({ kind: "txn", compare: [], success, failure: [] });
    // As a cluster with automatic compaction is when nobody writes.
    await connection.request({ kind: "compact", revision: header.revision, physical: true });
  });
  await cluster.enableAuth();
}

describe.skipIf(!isInstalled())("a well-configured cluster of etcd", () => {
  const cluster = new TestCluster();
  const temporary = join(cluster.home, "tmp");
  beforeAll(async () => {
    fs.mkdirSync(temporary);
    await prepare(cluster, ["etcd"]);
  });
  afterAll(() => cluster.end());

  /** The command line, configured as etcdctl would be. */
  function faultline(...words) {
    const env = {
      ...process.env,
      NO_COLOR: "1",
      TMPDIR: temporary,
      ETCDCTL_ENDPOINTS: cluster.endpoints[0].url,
      ETCDCTL_CACERT: join(cluster.home, "ca.crt"),
      ETCDCTL_CERT: join(cluster.home, "client.crt"),
      ETCDCTL_KEY: join(cluster.home, "client.key"),
      ETCDCTL_USER: `root:${PASSWORD}`,
      ETCDCTL_COMMAND_TIMEOUT: "30s",
      ETCDCTL_DIAL_TIMEOUT: "30s",
      // Would stop the temporary server, if it inherited it.
      ETCD_NAME: "another",
    };
    const child = spawn(process.execPath, [program("src/cli/main"), "preflight", "--cluster", ...words], {
      env,
    });
    const texts = [child.stdout, child.stderr].map(async (stream) => (await stream.toArray()).join(""));
    const ended = Promise.all([once(child, "close"), ...texts]);
    return { child, ended: ended.then(([[status], stdout, stderr]) => ({ status, stdout, stderr })) };
  }

  it("is not written to with --read-only, and does not pass by it", async () => {
    const revision = () => cluster.use(async (c) => (await c.request({ kind: "status" })).header.revision);
    const before = await revision();
    const checks = CHECK_NAMES.filter((name) => name !== "snapshot");
    const result = await examine(cluster, { readOnly: true, checks });
    expect(objections(result)).toEqual([
      "timing election not-checked",
      "timing heartbeat not-checked",
      "workload workload not-checked",
      "latency puts not-checked",
      "latency failover not-checked",
    ]);
    expect([result.status, await revision()]).toEqual(["not-checked", before]);
  });

  it("passes, and nothing is left or given away", async () => {
    const before = await contents(cluster);
    const report = join(cluster.home, "report.html");
    const { status, stdout, stderr } = await faultline("--json", "--page", report, "--client-timeout=30s")
      .ended;
    const result = JSON.parse(stdout);
    expect({ status, objections: objections(result) }).toEqual({ status: 0, objections: [] });
    expect(result.checks.map(({ name }) => name)).toEqual(CHECK_NAMES);
    expect(stderr).toContain("100 keys at revision 2, all equal to the cluster's");
    expect(stderr).toContain("election timeout 1.3 s to 2.1 s");
    expect(await contents(cluster)).toEqual(before);
    expect(fs.readdirSync(temporary)).toEqual([]);
    const everything = stdout + stderr + fs.readFileSync(report, "utf8");
    for (const secret of [PASSWORD, SECRET, "/app/", "PRIVATE KEY", "Warning"])
      expect(everything).not.toContain(secret);
  });

  it("is contacted only where it is named, and checked only as far as the user may", async () => {
    const [first] = cluster.endpoints;
    const changes = {
      endpoints: [first],
      checks: ["health", "auth", "snapshot", "latency"],
      prefix: "/app/",
    };
    const result = await examine(cluster, changes, { user: { name: "app", password: PASSWORD } });
    expect(objections(result)).toEqual([
      "health hashes not-checked",
      "health members not-checked",
      "auth roles not-checked",
      "auth members not-checked",
      "snapshot snapshot not-checked",
      "latency puts not-checked",
      // Only a lease could confirm the election timeout, and this user may hold none.
      "latency failover not-checked",
      "latency members not-checked",
    ]);
    expect(result.cluster.members.map(({ endpoint }) => endpoint)).toEqual([first.url, undefined, undefined]);
  });

  it("has no snapshot checked without an etcd to restore it", async () => {
    const { checks } = await examine(cluster, { checks: ["snapshot"], etcdBinary: "no-such-etcd" });
    expect(checks[0].findings).toMatchObject([
      { status: "not-checked", figure: expect.stringMatching(/needs etcd 3\.\d on this machine/) },
    ]);
  });

  const stranger = createAuthority("stranger", 1);
  const at = (from, to) => ({ endpoints: [parseEndpoint(cluster.endpoints[0].url.replace(from, to), true)] });
  it.each([
    ["refuses the user or the password", () => [{}, { user: { name: "root", password: "wrong" } }]],
    ["is not signed by the authority in --cacert", () => [{}, { ca: stranger.cert }]],
    ["is not signed by a public authority", () => [{}, { ca: undefined }]],
    ["refuses clients without a certificate", () => [{}, { cert: undefined, key: undefined }]],
    ["refuses the certificate in --cert", () => [{}, stranger.issue("root", [])]],
    ["is not valid for localhost", () => [at("127.0.0.1", "localhost")]],
    ["does not speak gRPC in plain text", () => [at("https", "http")]],
    ["connection refused", async () => [at(/\d+$/, await freePort())]],
  ])("gets one message: %s", async (message, given) => {
    const error = await examine(cluster, ...(await given())).catch((thrown) => thrown);
    expect(error).toBeInstanceOf(UsageError);
    expect(error.message.split(message)).toHaveLength(2);
  });

  it("is left as it was by Ctrl-C, and all keys have leases", async () => {
    const before = await contents(cluster);
    const written = [];
    const outcome = await cluster.use(async (connection) => {
      const { child, ended } = faultline("--checks=workload");
      const response = ({ events }) => {
        written.push(...events.filter(({ type }) => type === "put").map(({ kv }) => kv));
        // Seconds before its short lease expires, which it waits for.
        if (written.length > 5 && !child.killed) child.kill("SIGINT");
      };
      connection.watch({ key: "\0", rangeEnd: "\0" }, { response, ended: () => {} });
      return ended;
    });
    expect(outcome).toEqual({
      status: 130,
      stdout: "",
      stderr: "interrupted; all that it wrote is removed\n",
    });
    expect(await contents(cluster)).toEqual(before);
    for (const { key, lease } of written) {
      expect(key).toMatch(/^\/faultline-preflight\/[0-9a-f]{16}\//);
      expect(lease).not.toBe("0");
    }
  });

  it("has no snapshot left on disk after SIGKILL, and no server", async () => {
    // An etcd that says its version, and then never serves: the preflight is killed while it waits.
    const [binary, pidFile] = [join(cluster.home, "etcd"), join(cluster.home, "pid")];
    const script = `#!/bin/sh\n[ "$1" = --version ] && exec etcd --version\necho $$ >${pidFile}.new\nmv ${pidFile}.new ${pidFile}\nexec sleep 600\n`;
    fs.writeFileSync(binary, script, { mode: 0o755 });
    const { child, ended } = faultline("--checks=snapshot", "--etcd-binary", binary);
    await until("the server is started", () => fs.existsSync(pidFile));
    expect(fs.readdirSync(join(temporary, fs.readdirSync(temporary)[0]))).toContain("snapshot.db");
    child.kill("SIGKILL");
    await ended;
    const status = `/proc/${fs.readFileSync(pidFile, "utf8").trim()}/status`;
    const runs = () =>
      fs.promises.readFile(status, "utf8").then(
        (text) => !/State:\s+Z/.test(text),
        () => false,
      );
    await until("all is gone", async () => fs.readdirSync(temporary).length === 0 && !(await runs()));
  });

  it("fails with a member down", async () => {
    await cluster.kill(2);
    const { status, stdout } = await faultline("--checks=tls,topology", "--command-timeout=3s").ended;
    expect(status).toBe(1);
    expect(stdout).toContain(`x ${cluster.endpoints[2].url}: connection refused`);
  });
});

it("passes a well-configured cluster of the built-in store", async () => {
  const cluster = new TestCluster();
  try {
    await prepare(cluster, [process.execPath, program("src/cli/kv-main"), "start"]);
    const before = await contents(cluster);
    const result = await examine(cluster);
    expect(objections(result)).toEqual([]);
    expect(result.checks).toHaveLength(8);
    expect(await contents(cluster)).toEqual(before);
  } finally {
    await cluster.end();
  }
});

describe.skipIf(!isInstalled())("a member of etcd that is nearly full", () => {
  const cluster = new TestCluster();
  const QUOTA = 1_000_000;
  const status = () => cluster.use(statusOf);
  const put = (bytes) => cluster.use((c) => c.request({ kind: "put", key: "k", value: "v".repeat(bytes) }));
  beforeAll(async () => {
    await cluster.start({ command: ["etcd", `--quota-backend-bytes=${QUOTA}`], size: 1, secure: false });
    await put(0.88 * QUOTA);
    await until("the write is in the file", async () => (await status()).dbBytes > 0.88 * QUOTA);
  });
  afterAll(() => cluster.end());

  it("is not written to, whatever quota is given", async () => {
    const index = () => cluster.use(async (c) => (await c.ask(MaintenanceService.status, {})).raftIndex);
    const before = await index();
    const result = await examine(cluster, { checks: ["timing", "workload", "latency"], quotaBytes: 1e9 });
    expect(objections(result)).toEqual(
      expect.arrayContaining(["workload workload not-checked", "latency puts not-checked"]),
    );
    expect([await index(), (await status()).alarms]).toEqual([before, []]);
  });

  it("fails if an alarm is raised after its health was checked", async () => {
    const alarm = ["--endpoints", cluster.endpoints[0].url, "put", "k"];
    const fill = () => spawnSync("etcdctl", alarm, { input: "v".repeat(QUOTA / 2) });
    const result = await new Preflight({ ...cluster.options, checks: ["health", "latency"] }).run(fill);
    expect(result.status).toBe("fail");
    expect(result.checks[0].findings.filter(({ subject }) => subject === "alarms")).toMatchObject([
      { status: "fail", figure: expect.stringContaining("NOSPACE was raised") },
    ]);
  });
});

describe.skipIf(!isInstalled())("two distant members of etcd without TLS, users or room", () => {
  const cluster = new TestCluster();
  // A round trip takes more than a tenth of the election timeout.
  const setup = {
    command: ["etcd", ...TIMEOUTS, "--quota-backend-bytes=5000000"],
    size: 2,
    secure: false,
    peerDelay: 105,
  };
  beforeAll(() => cluster.start(setup));
  afterAll(() => cluster.end());

  it("fail timing and latency", async () => {
    const clients = { timeout: 200, retries: 2, backoff: 100 };
    expect(
      objections(await examine(cluster, { checks: ["timing", "latency"], clients, election: 2000 })),
    ).toEqual(
      expect.arrayContaining([
        "timing election fail",
        "latency reads fail",
        "latency puts fail",
        "latency failover fail",
      ]),
    );
  });

  it("fail the other six checks once they are full", async () => {
    const fill = (connection) =>
      connection.request({ kind: "put", key: "large", value: "v".repeat(1_000_000) });
    const alarms = async (connection) => (await connection.request({ kind: "status" })).alarms.length;
    await until("it is full", () =>
      cluster.use(fill).then(
        () => false,
        ({ message }) => message.includes("space"),
      ),
    );
    for (const member of [0, 1])
      await until("the alarm is known", async () => (await cluster.use(alarms, member)) > 0);
    const result = await examine(cluster, {
      checks: ["topology", "health", "tls", "auth", "snapshot", "workload"],
    });
    expect(objections(result)).toEqual(
      expect.arrayContaining([
        "topology quorum fail",
        "health alarms fail",
        "tls clients fail",
        "auth anonymous fail",
        "snapshot writes fail",
        "workload workload not-checked",
      ]),
    );
    expect(result.leftBehind).toBeUndefined();
  });
});
