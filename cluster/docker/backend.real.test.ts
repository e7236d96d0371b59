/** Users' systems in containers, through the command line: the examples, images as people have them, compose files. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import net from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import type Docker from "dockerode";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { MAIN, withoutProgress } from "../../src/cli/testing/main.ts";
import { folder } from "../../src/project/testing/folder.ts";
import { commandLines } from "../../tests/docs/testing/pages.ts";
import { onPath } from "../installation.ts";
import { allPids, readProc, withDescendants } from "../proc.ts";
import { lacksDocker } from "./abilities.ts";
import { connect } from "./daemon/engine.ts";
import { importImage, localImage, withLibraries } from "./images/local.ts";
import { find } from "./images/obtain.ts";
import { daemonSocket } from "./testing/outsider.ts";

const home = fs.mkdtempSync(join(tmpdir(), "faultline-backend-"));
afterAll(() => fs.rmSync(home, { recursive: true }));
const example = (path: string) => fileURLToPath(new URL(`../../examples/${path}`, import.meta.url));
const local = localImage();
/** Has etcd and nothing else, not even a shell. */
const ETCD = "faultline-test:etcd";

const missing = lacksDocker();
if (missing !== undefined) console.warn(`SKIPPED: systems in containers, because ${missing}`);

function run(system: string, words: string[], before: string[] = []) {
  const line = ["run", "--system", system, "--seed", "1", ...words];
  const [command = "", ...rest] = [...before, process.execPath, ...MAIN, ...line];
  const { status, stdout, stderr } = spawnSync(command, rest, { cwd: home, encoding: "utf8" });
  return { status, output: stdout + stderr };
}

function write(name: string, text: string): string {
  fs.writeFileSync(join(home, name), text);
  return join(home, name);
}

/** Runs the starter with a clock fault and a kill, and lets `meddle` act on a container once the clock has jumped. */
async function meddled(
  suffix: string,
  meddle: (container: Docker.Container) => Promise<unknown>,
  system = example("starter-docker/system.ts"),
  env = process.env,
) {
  const cwd = fs.mkdtempSync(join(home, "meddled-"));
  const plan = write(
    "meddled.yaml",
    `{ workload: set, nodes: 1, rate: 20, duration: 10s, faultSchedule: [
      { at: 0.1s, fault: clock, duration: 9s, value: { target: n1, kind: jump-forward, byMs: 1000 } },
      { at: 8s, fault: kill, target: n1, duration: 1s } ] }`,
  );
  const words = ["run", "--system", system, "--plan", plan, "--shrink-budget", "0"];
  const child = spawn(process.execPath, [...MAIN, ...words], {
    cwd,
    env,
    stdio: ["ignore", "pipe", "inherit"],
  });
  onTestFinished(() => void child.kill());
  const ended = Promise.all([once(child, "exit"), text(child.stdout)]);
  const hasJumped = () =>
    fs
      .readdirSync(cwd, { recursive: true, encoding: "utf8" })
      .some(
        (path) => path.endsWith("history.jsonl") && fs.readFileSync(join(cwd, path)).includes("start-clock"),
      );
  await expect.poll(hasJumped, { interval: 200, timeout: 90_000 }).toBe(true);
  const docker = await connect();
  // Other tests may share the daemon, and only the reaper of this run is its child.
  const marks = withDescendants([child.pid as number]).map(
    (pid) => readProc(pid, "cmdline") + readProc(pid, "environ"),
  );
  const isOwn = (name: string) => marks.join().includes(/[\da-f]{12}/.exec(name)?.[0] ?? name);
  const found = (await docker.listContainers()).find(
    ({ Names: [name = ""] }) => name.endsWith(suffix) && isOwn(name),
  );
  await meddle(docker.getContainer(found?.Id as string));
  const [[status], output] = await ended;
  return { status, output };
}

/** The starter's system with other fields. */
const variant = (name: string, fields: string) =>
  write(
    `${name}.ts`,
    `import notes from "${example("starter-docker/system.ts")}"; export default { ...notes, ${fields} };`,
  );

describe.skipIf(missing !== undefined)("in containers", () => {
  beforeAll(async () => {
    const docker = await connect();
    if (local !== undefined && (await find(docker, local.name)) === undefined) await local.make(docker);
    await importImage(docker, ETCD, withLibraries(new Map([["/usr/bin/etcd", onPath("etcd") as string]])));
  });

  const starter = folder();

  it.each([
    ["command", `program: () => ({ command: ["no-such-program"] })`, /n1 .*no-such-program.*not found/],
    ["init", `program: () => ({ init: [["/etc"]], command: ["node"] })`, /n1 .*\/etc/],
    ["version", `image: { name: "${ETCD}", versionCommand: ["no-such-program"] }`, /not found/],
  ])("a container whose %s cannot start gives one error with the daemon's reason", (name, fields, reason) => {
    const { status, output } = run(variant(name, fields), []);
    expect([status, withoutProgress(output).trim().split("\n")]).toEqual([
      254,
      [expect.stringMatching(reason)],
    ]);
  });

  it.each([
    ["directory", 0],
    ['"/"', 2],
  ])("a power loss counts only if the data is in a volume: %s", (data, expected) => {
    const program = `program: ({ directory }) => ({ command: ["node", "/app/server.mjs", ${data}, 8470] })`;
    const { status, output } = run(variant("outside", program), ["--faults", "power", "--duration", "3"]);
    expect([status, output.includes("outside its volumes")], output).toEqual([expected, expected === 2]);
  });

  it("a node keeps its CPU limit while it shuts down", () => {
    const measure = `process.on("SIGTERM", () => {
      const [began, before] = [performance.now(), process.cpuUsage()];
      while (performance.now() < began + 2000);
      const { user, system } = process.cpuUsage(before);
      console.log("share " + (user + system) / 1000 / (performance.now() - began));
      process.exit();
    });`;
    const preload = JSON.stringify(`--import=data:text/javascript,${encodeURIComponent(measure)}`);
    const program = `program: ({ directory }) => ({ command: ["node", ${preload}, "/app/server.mjs", directory, 8470] })`;
    const plan = write(
      "limited.yaml",
      `{ nodes: 1, rate: 5, duration: 8s, faultSchedule: [
        { at: 1s, fault: cpu-slow, target: n1, duration: 4s, value: { limit: 4% } },
        { at: 2s, fault: stop, target: n1, duration: 0.5s } ] }`,
    );
    const { status, output } = run(variant("limited", program), ["--plan", plan]);
    expect(status, output).toBe(0);
    const log = fs.readFileSync(join(home, "store/latest/members/n1.log"), "utf8");
    expect(Number(/share (\S+)/.exec(log)?.[1])).toBeLessThan(0.06);
  });

  it("a node has its CPU limit from the first instruction of a restart", () => {
    const quota = "read quota </sys/fs/cgroup/cpu.max || read quota </sys/fs/cgroup/cpu/cpu.cfs_quota_us";
    const start = JSON.stringify(`${quota}; echo "quota $quota"; exec node /app/server.mjs "$0" 8470`);
    const program = `program: ({ directory }) => ({ command: ["sh", "-c", ${start}, directory] })`;
    const plan = write(
      "restarted.yaml",
      `{ nodes: 1, rate: 5, duration: 12s, faultSchedule: [
        { at: 1s, fault: cpu-slow, target: n1, duration: 10s, value: { limit: 4% } },
        { at: 2s, fault: kill, target: n1, duration: 0.5s },
        { at: 6s, fault: pause, target: n1, duration: 1s } ] }`,
    );
    const { status, output } = run(variant("restarted", program), ["--plan", plan]);
    expect([status, output]).toEqual([0, expect.stringMatching(/pause x1/)]);
    const log = fs.readFileSync(join(home, "store/latest/members/n1.log"), "utf8");
    expect(log.match(/(?<=^quota )\S+/gm)).toEqual([expect.stringMatching(/max|-1/), "4000"]);
  });

  it("a node that waits for a slow disk is paused", () => {
    const plan = write(
      "slow-disk.yaml",
      `{ workload: set, nodes: 1, rate: 20, duration: 7s, faultSchedule: [
        { at: 1s, fault: disk-slow, target: n1, duration: 4s, value: { latencyMs: 1500 } },
        { at: 2s, fault: pause, target: n1, duration: 2s } ] }`,
    );
    const { status, output } = run(example("starter-docker/system.ts"), ["--plan", plan]);
    expect([status, output]).toEqual([0, expect.stringMatching(/pause x1/)]);
  });

  it.each([".switch", ".anchor11", ".clocks"])(
    "the loss of the helper %s is no verdict on a node",
    async (suffix) => {
      const { status, output } = await meddled(suffix, (container) => container.kill());
      expect([status, output]).toEqual([
        2,
        expect.stringMatching(`UNKNOWN.*helper container \\S+\\${suffix} was lost`),
      ]);
    },
  );

  it.each([".switch", ".clocks"])("the pause of the helper %s is no verdict on a node", async (suffix) => {
    const { status, output } = await meddled(suffix, (container) => container.pause());
    expect([status, output]).toEqual([
      2,
      expect.stringMatching(`UNKNOWN.*container \\S+\\${suffix} was lost or paused`),
    ]);
  });

  it.each([
    ["is paused", (helper) => helper.pause(), /container \S+-proxy was lost or paused/],
    ["is stopped", (helper) => helper.stop(), /container \S+-proxy was lost or paused/],
    [
      "fails",
      async (helper) =>
        (await helper.exec({ Cmd: ["sh", "-c", "echo > /tmp/fail"] })).start({ Detach: true }),
      /helper proxy ended \(exit code 3\)/,
    ],
  ])("a helper of a compose file that %s is named", async (_, meddle, reason) => {
    const code =
      "process.on('SIGTERM', () => process.exit()); setInterval(() => fs.existsSync('/tmp/fail') && process.exit(3), 100)";
    const volumes = [`${example("starter-docker/server.mjs")}:/server.mjs`];
    const services = {
      db: { image: local?.name, command: "node /server.mjs /data 8470", volumes },
      proxy: { image: local?.name, command: ["node", "-e", code] },
    };
    const file = write("proxied.yaml", JSON.stringify({ services }));
    const fields = `image: undefined, program: undefined, compose: { file: "${file}", nodes: ["db"] }`;
    const { status, output } = await meddled("-proxy", meddle, variant("proxied", fields));
    expect([status, output]).toEqual([2, expect.stringMatching(reason)]);
  });

  it.each([
    ["pause", /UNKNOWN.*of n1 was paused/],
    ["kill", /UNKNOWN.*of n1 was killed/],
    ["stop", /UNKNOWN.*of n1 was killed, stopped/],
    ["restart", /UNKNOWN.*of n1 was killed, stopped or restarted/],
  ])("a %s of a node from outside is named", async (action, reason) => {
    const { status, output } = await meddled("-n1", (container) => container[action]({ t: 0 }));
    expect([status, output]).toEqual([2, expect.stringMatching(reason)]);
  });

  it("a run whose streams of events break off does not pass", async () => {
    const [path, streams] = [join(home, "socket"), new Set<net.Socket>()];
    const proxy = net.createServer({ allowHalfOpen: true }, (near) => {
      const far = net.connect({ path: daemonSocket(), allowHalfOpen: true });
      near.on("data", (bytes) => /^GET \S*\/events/.test(String(bytes)) && streams.add(near));
      near.on("error", () => far.destroy()).pipe(far);
      far.on("error", () => near.destroy()).pipe(near);
    });
    await once(proxy.listen(path), "listening");
    onTestFinished(() => void proxy.close());
    const cut = async () => [...streams].map((stream) => stream.destroy());
    const env = { ...process.env, DOCKER_HOST: `unix://${path}` };
    const { status, output } = await meddled("-n1", cut, undefined, env);
    expect([status, output]).toEqual([2, expect.stringMatching(/UNKNOWN.*stream of events/)]);
  });

  it.each([
    ["/data", ["/data"], 0, /healthcheck\S*\s+of\s+db/],
    ["/etc", ["/data"], 254, /EROFS/],
    ["/data", [], 254, /EROFS/],
  ])("a read-only service writes to %s, with the volumes %j", (folder, volumes, expected, pattern) => {
    const code = fs.readFileSync(example("starter-docker/server.mjs"), "utf8").replaceAll("$", "$$$$");
    const command = ["node", "--input-type=module", "-e", code, "server", folder, "8470"];
    const db = {
      image: local?.name,
      command,
      volumes,
      user: "1001",
      read_only: true,
      healthcheck: { test: "true" },
    };
    const file = write("locked.yaml", JSON.stringify({ services: { db } }));
    const fields = `image: undefined, program: undefined, compose: { file: "${file}" }`;
    const words = "--nodes 1 --faults kill,pause --duration 4 --fault-interval 1".split(" ");
    const { status, output } = run(variant("locked", fields), words);
    expect([status, output]).toEqual([expected, expect.stringMatching(pattern)]);
  });

  it("a node that exits with 0 without a fault is named", async () => {
    const { status, output } = await meddled("-n1", async (container) =>
      (await container.exec({ Cmd: ["node", "-e", "process.kill(1)"] })).start({ Detach: true }),
    );
    expect([status, output]).toEqual([2, expect.stringMatching(/UNKNOWN.*n1 exited with code 0/)]);
  });

  it("a restart that the daemon refuses is no crash", async () => {
    const { status, output } = await meddled("-n1", async (container) => {
      // Its program is gone at the next start, although no fault has touched its disk.
      const Cmd = ["node", "-e", "fs.unlinkSync(process.execPath)"];
      await (await container.exec({ Cmd, User: "0" })).start({ Detach: true });
    });
    expect([status, output]).toEqual([2, expect.stringMatching(/UNKNOWN.*n1 could not be started, since/)]);
  });

  it("a build follows .dockerignore as docker build does", () => {
    fs.mkdirSync(join(home, "app/conf"), { recursive: true });
    write("app/Dockerfile", `FROM ${local?.name}\nCOPY conf /conf\n`);
    write("app/.dockerignore", "Dockerfile\nconf\n!conf/kept\n");
    for (const name of ["kept", "private"]) write(`app/conf/${name}`, "");
    const file = write(
      "build.yaml",
      `services: { db: { build: app, command: "sh -c 'echo /conf/* .; exit 3'" } }`,
    );
    const fields = `image: undefined, program: undefined, compose: { file: "${file}" }`;
    expect(run(variant("build", fields), []).output).toContain("/conf/kept .");
  });

  /** A system whose image is built with this step. */
  function building(name: string, step: string): string {
    fs.mkdirSync(join(home, name));
    write(`${name}/Dockerfile`, `FROM --platform=$BUILDPLATFORM ${local?.name}\n${step}\n`);
    return variant(name, `image: { build: "${join(home, name)}" }`);
  }

  it("the error of a build has the failing step and its output, without secrets", () => {
    const step = "RUN --mount=type=cache,target=/cache echo $((6 * 7)) s3cr3t-w0rd && exit 3";
    const { status, output } = run(building("kit", step), [], ["env", "API_TOKEN=s3cr3t-w0rd"]);
    expect([status, output]).toEqual([254, expect.stringMatching(/RUN --mount.* 42 /s)]);
    expect(output).not.toContain("s3cr3t");
  });

  it("Ctrl-C ends a build", async () => {
    const words = [...MAIN, "run", "--system", building("endless", "RUN sleep 987")];
    const child = spawn(process.execPath, words, { cwd: home, detached: true, stdio: "ignore" });
    onTestFinished(() => void child.kill("SIGKILL"));
    const own = () =>
      allPids()
        .map((pid) => readProc(pid, "cmdline").replaceAll("\0", " "))
        .filter((line) => line.includes("sleep 987") || line.includes(join(home, "endless")));
    await expect.poll(own, { interval: 200, timeout: 90_000 }).toContain("sleep 987 ");
    process.kill(-(child.pid as number), "SIGINT");
    expect(await once(child, "exit")).toEqual([130, null]);
    await expect.poll(own, { interval: 200, timeout: 30_000 }).toEqual([]);
  });

  it.each([
    ["command", undefined, /the command docker, .* is missing: install it/],
    ["plugin", "#!/bin/sh\nexit 1", /needs the plugin buildx: install/],
  ])("a build without Docker's %s is refused, and doctor says why", (name, docker, remedy) => {
    const [system, PATH] = [building(name, ""), join(home, name)];
    // The helper image is found by the programs that it was made of.
    for (const tool of "sh env sleep mkdir rm cp touch nft ss ip bridge".split(" "))
      fs.symlinkSync(onPath(tool) as string, join(PATH, tool));
    if (docker !== undefined) fs.writeFileSync(join(PATH, "docker"), docker, { mode: 0o755 });
    const options = { cwd: home, env: { ...process.env, PATH }, encoding: "utf8" } as const;
    const cli = (...words: string[]) => spawnSync(process.execPath, [...MAIN, ...words], options);
    const { status, stderr } = cli("run", "--system", system);
    expect([status, withoutProgress(stderr).trim().split("\n")]).toEqual([
      254,
      [expect.stringMatching(remedy)],
    ]);
    expect(cli("doctor", "--system", system).stdout).toMatch(remedy);
  });

  it("the starter's mistake is found", async () => {
    const [init, failing] = commandLines("docs/guides/containers.md", /^sh docker$/);
    starter.link();
    // With a version here, `init` does not pack Faultline.
    fs.writeFileSync(join(starter.home, "package.json"), '{ "devDependencies": { "faultline": "^0.4.0" } }');
    expect(await starter.cli(init)).toMatchObject({ status: 0 });
    expect(await starter.cli(failing)).toMatchObject({
      status: 1,
      stdout: expect.stringContaining("Lost write"),
    });
  });

  it("the compose example is valid for a tester without /proc and with one loopback address", () => {
    const script = `hostname laptop && ip link set lo up && ip address del 127.0.0.1/8 dev lo && ip address add 127.0.0.1/32 dev lo && mount -t tmpfs none /proc && exec "$@"`;
    const words = [
      "-d",
      "10s",
      "--rate",
      "20",
      "-f",
      "partition,delay",
      "--fault-interval",
      "1s",
      "--set",
      `trio.image=${ETCD}`,
    ];
    const { status, output } = run(example("compose/system.ts"), words, [
      "unshare",
      "--net",
      "--uts",
      "--mount",
      "sh",
      "-c",
      script,
      "sh",
    ]);
    expect(status, output).toBe(0);
  });

  it("files, init, a second process, setup and ready work for a user that is not root", () => {
    const fields = `program: (node) => ({
      user: "1001",
      files: { "conf/a": "a" },
      init: [["sh", "-c", "test -f conf/a && echo > conf/b"]],
      commands: [["sleep", "infinity"], notes.program(node).command],
      setup: [["sh", "-c", "test -f conf/b && echo > conf/c"]],
      ready: ["sh", "-c", "test -f conf/c"],
    })`;
    const { status, output } = run(variant("steps", fields), ["-d", "6s", "--rate", "20", "-f", "kill"]);
    expect(status, output).toBe(0);
  });

  it("a node that dies at boot ends the run with its log", () => {
    const { status, output } = run(
      variant("dies", `program: () => ({ command: ["sh", "-c", "echo no licence; exit 3"] })`),
      [],
    );
    expect(status, output).toBe(254);
    expect(output).toMatch(/exit code 3[\s\S]*no licence/);
  });

  it("so does a helper, which has waited for a node's healthcheck", () => {
    const file = write(
      "helper.yaml",
      `services:
        db: { image: "${local?.name}", command: "sh -c 'sleep 0.3; echo > /tmp/up; sleep 99'", healthcheck: { test: test -f /tmp/up } }
        job:
          image: "${local?.name}"
          command: [node, -e, "require('dns').lookup('db', (_, address) => { console.log('db is', address); process.exit(4); })"]
          depends_on: { db: { condition: service_healthy } }`,
    );
    const { status, output } = run(
      variant("helper", `image: undefined, program: undefined, compose: { file: "${file}", nodes: ["db"] }`),
      [],
    );
    expect(status, output).toBe(254);
    expect(output).toMatch(/service job ended at boot \(exit code 4\)[\s\S]*db is 10\.214\.\d+\.11/);
  });

  it("a compose file's secrets, links, sysctls and hosts reach the container", () => {
    const files =
      "/run/secrets/word /proc/sys/net/core/somaxconn /proc/sys/net/ipv4/conf/eth0/arp_ignore /etc/hosts";
    const read = `'${files}'.split(' ').map((file) => fs.readFileSync(file)).join(' ')`;
    const probe = `console.log(${read}.replace(/[^!-~]+/g, ' ')); process.exit(4)`;
    const file = write(
      "keys.yaml",
      `{ services: {
          db: { image: "${local?.name}", command: sleep 99 },
          job: { image: "${local?.name}", command: [node, -e, "${probe}"], user: "1001", links: ["db:database"],
                 secrets: [{ source: word, mode: 0400 }], sysctls: { net.core.somaxconn: 77, net.ipv4.conf.eth0.arp_ignore: 2 }, extra_hosts: [far=10.214.255.1] } },
        secrets: { word: { content: "hello\\n" } } }`,
    );
    const { output } = run(
      variant("keys", `image: undefined, program: undefined, compose: { file: "${file}", nodes: ["db"] }`),
      [],
    );
    for (const line of [/hello 77 2 /, /10\.214\.255\.1\s+far/, /\.11\s+database/])
      expect(output).toMatch(line);
  });
});
