/** The README's run on other daemons than Debian 12's. `.ci/install daemons` fetches them, and DAEMONS names the folder. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { folder } from "../../src/project/testing/folder.ts";
import { commandLines } from "../../tests/docs/testing/pages.ts";
import { outsider } from "./testing/outsider.ts";

const { DAEMONS, PATH } = process.env;
if (DAEMONS === undefined) console.warn("SKIPPED: Docker 28 and Podman, because DAEMONS is not set");

const { home } = folder("cluster/docker/testdata/timekeeper");
const state = folder().home;

function docker(socket: string) {
  const paths = `--data-root ${state}/data --exec-root /run/newer --pidfile /run/newer.pid`;
  return {
    command: `dockerd -H unix://${socket} ${paths} --bridge none --iptables=false --ip6tables=false --ip-masq=false`,
    env: { PATH: `${DAEMONS}/docker/usr/sbin:${DAEMONS}/docker/usr/bin:${PATH}` },
  };
}

function podman(socket: string) {
  const settings = `containers.default_ulimits = []
    network = { network_config_dir = "${state}/networks", firewall_driver = "none" }
    [engine]
    cgroup_manager = "cgroupfs"
    events_logger = "file"
    runtime = "runc"
    helper_binaries_dir = ["${DAEMONS}/podman/bin", "${DAEMONS}/podman/lib/podman"]`;
  fs.writeFileSync(join(state, "containers.conf"), settings);
  fs.cpSync(`${DAEMONS}/podman/etc/containers/policy.json`, join(state, ".config/containers/policy.json"));
  return {
    command: `podman --root ${state}/podman system service --time 0 unix://${socket}`,
    env: {
      PATH: `${PATH}:${DAEMONS}/podman/bin`,
      HOME: state,
      CONTAINERS_CONF: join(state, "containers.conf"),
    },
  };
}

it.skipIf(DAEMONS === undefined).each([
  ["Docker", docker, 28],
  ["Podman", podman, 5],
])("%s runs the README's command, and patches a clock", async (name, daemon, leastVersion) => {
  const socket = join(state, name);
  const { command, env } = daemon(socket);
  // Its mounts and processes end with it.
  const own = [
    "--pid",
    "--kill-child",
    "--mount-proc",
    "sh",
    "-c",
    `mount -t tmpfs run /run && mount -t tmpfs lib /var/lib && ${command}; exit`,
  ];
  const child = spawn("unshare", own, { env, stdio: ["ignore", "ignore", "pipe"] });
  let log = "";
  child.stderr.on("data", (bytes) => {
    log += bytes;
  });
  const closed = once(child, "close");
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await closed;
  });
  const ask = (...words: string[]) =>
    spawnSync("docker", ["-H", `unix://${socket}`, ...words], { encoding: "utf8" }).stdout;
  const version = () => Number.parseInt(ask("version", "--format", "{{.Server.Version}}"), 10);
  await expect
    .poll(() => child.exitCode !== null || version() > 0, { interval: 1_000, timeout: 120_000 })
    .toBe(true);
  expect(version(), log).toBeGreaterThanOrEqual(leastVersion);
  fs.chmodSync(socket, 0o660);

  const valid = await outsider(commandLines("README.md", /^sh docker$/)[0], home, socket).ended;
  expect(valid).toEqual({ status: 0, output: expect.stringMatching(/^VALID/m) });
  const patched = await outsider("run --system native --place docker --plan back.yaml", home, socket).ended;
  expect(patched).toEqual({ status: 1, output: expect.stringMatching(/INVALID.*duplicate/i) });
  expect(ask("ps", "--all") + ask("volume", "ls") + ask("network", "ls")).not.toContain("faultline");
});
