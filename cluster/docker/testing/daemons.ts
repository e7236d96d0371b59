/** Other daemons than Debian 12's. `.ci/install daemons` fetches them, and DAEMONS names the folder. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { join } from "node:path";
import { expect, vi } from "vitest";
import type { Engine } from "../daemon/survey.ts";

export const { DAEMONS } = process.env;
const { PATH } = process.env;

function docker(socket: string, state: string) {
  const paths = `--data-root ${state}/data --exec-root /run/newer --pidfile /run/newer.pid`;
  return {
    command: `dockerd -H unix://${socket} ${paths} --bridge none --iptables=false --ip6tables=false --ip-masq=false`,
    env: { PATH: `${DAEMONS}/docker/usr/sbin:${DAEMONS}/docker/usr/bin:${PATH}` },
    leastVersion: 28,
  };
}

function podman(socket: string, state: string) {
  // Podman's own limits are higher than a test machine may allow.
  const settings = `containers.default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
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
    leastVersion: 5,
  };
}

export interface TestDaemon {
  readonly socket: string;
  /** It has the daemon's own command. */
  readonly PATH: string;
  /** What the command `docker` prints for these words. */
  ask(...words: string[]): string;
  stop(): Promise<void>;
}

/** The daemon keeps its files in the folder `state`, which is also Podman's home. */
export async function startDaemon(engine: Engine, state: string): Promise<TestDaemon> {
  const socket = join(state, engine);
  const { command, env, leastVersion } = (engine === "Docker" ? docker : podman)(socket, state);
  // Its mounts and processes end with it.
  const script = `mount -t tmpfs run /run && mount -t tmpfs lib /var/lib && ${command}; exit`;
  const own = ["--pid", "--kill-child", "--mount-proc", "sh", "-c", script];
  const child = spawn("unshare", own, { env, stdio: ["ignore", "ignore", "pipe"] });
  let log = "";
  child.stderr.on("data", (bytes) => {
    log += bytes;
  });
  const closed = once(child, "close");
  const stop = async (): Promise<void> => {
    child.kill("SIGKILL");
    await closed;
  };
  const ask = (...words: string[]): string =>
    spawnSync("docker", ["-H", `unix://${socket}`, ...words], { encoding: "utf8" }).stdout;
  const version = (): number => Number.parseInt(ask("version", "--format", "{{.Server.Version}}"), 10);
  try {
    await vi.waitUntil(() => child.exitCode !== null || version() > 0, { interval: 1_000, timeout: 120_000 });
    expect(version(), log).toBeGreaterThanOrEqual(leastVersion);
  } catch (error) {
    await stop();
    throw error;
  }
  fs.chmodSync(socket, 0o660);
  return { socket, PATH: env.PATH, ask, stop };
}
