/** Containers as hosts, through `docker exec -i`. They have no Node, and not all of its libraries. */
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import type { RunResult } from "../../core/result.ts";
import { type Background, background } from "../../src/cli/testing/background-command.ts";
import { folder } from "../../src/project/testing/folder.ts";
import { connect } from "../docker/daemon/engine.ts";
import { importImage, withLibraries } from "../docker/images/local.ts";
import { onPath } from "../installation.ts";
import { cutOff, STATE, withinTheLimit } from "./testing/leftovers.ts";

/** What docs/guides/ssh.md asks of a host, then what this test needs. */
const PROGRAMS = [
  ...["sh", "id", "uname", "mkdir", "mv", "rm", "rmdir", "cp", "true", "env", "tar", "gzip", "getent"],
  ...["ip", "ss", "bridge", "nft", "nsenter", "unshare", "setpriv", "mount", "umount"],
  ...["etcd", "sleep", "ps", "sed", "cat", "ls"],
];
const PERMISSIONS = [
  ...["NET_ADMIN", "SYS_ADMIN", "SYS_PTRACE"].map((capability) => `--cap-add=${capability}`),
  ...["--device=/dev/fuse", "--security-opt=apparmor=unconfined"],
];
const NAME = `faultline-hosts-${process.pid}`;
const HOSTS = ["a", "b", "c"].map((letter) => `${NAME}-${letter}`);

const docker = (...words: readonly string[]): string =>
  execFileSync("docker", words, { encoding: "utf8", stdio: "pipe" });
const states = (): string[] => HOSTS.map((host) => docker("exec", host, "sh", "-c", STATE));
const { home, link, latest } = folder("cluster/ssh/testdata/register");
const start = (line: string): Background =>
  background([...line.split(" "), "--hosts", HOSTS.join(","), "--ssh-command", "docker exec -i"], home);
let before: string[];

beforeAll(async () => {
  link("shlex");
  await importImage(await connect(), NAME, [
    { path: "/tmp", mode: 0o1777 },
    { path: "/run", mode: 0o755 },
    { path: "/etc/passwd", mode: 0o644, content: Buffer.from("nobody:x:65534:65534::/:/bin/sh\n") },
    { path: "/bin/sh", mode: 0o777, link: "/usr/bin/sh" },
    ...withLibraries(new Map(PROGRAMS.map((name) => [`/usr/bin/${name}`, onPath(name) as string]))),
  ]);
  docker("network", "create", "--internal", NAME);
  for (const host of HOSTS)
    docker("run", "--detach", ...PERMISSIONS, "--network", NAME, "--name", host, NAME, "sleep", "1d");
  before = states();
});
afterAll(() => {
  docker("rm", "--force", ...HOSTS);
  docker("network", "rm", NAME);
  docker("image", "rm", NAME);
});

it("etcd is valid under faults of processes, links, packets, clocks and disks, which all take effect", async () => {
  const faults = ["disk-slow", "delay", "partition", "clock", "kill"];
  const value = {
    target: "all",
    shape: "halves",
    delayMs: 20,
    jitterMs: 0,
    latencyMs: 20,
    kind: "jump-forward",
    byMs: 500,
  };
  const script = faults.flatMap((fault, i) => [
    { at: 3 * i, f: `start-${fault}`, value },
    ...[1, 2].map((second) => ({
      at: 3 * i + second,
      thread: 0,
      f: "write",
      key: "r0",
      value: 3 * i + second,
    })),
    { at: 3 * i + 3, f: `heal-${fault}` },
  ]);
  fs.writeFileSync(join(home, "script.json"), JSON.stringify({ faults, script }));
  const ended = await start("run --system etcd -w register --plan script.json -s 1").ended;
  const { validity, faults: injected }: RunResult = JSON.parse(latest("result.json"));
  expect(validity, ended.output).toBe("valid");
  expect(injected.filter(({ hits }) => hits > 0).map(({ fault }) => fault)).toEqual(faults);
});

it("a user's system is valid without faults, and its split brain is found", async () => {
  const calm = await start("run --system ./system.ts -s 1").ended;
  expect(calm, calm.output).toMatchObject({ status: 0 });
  const faults = "-f partition --fault-interval 6 -d 12 --seed 1 --fail-fast";
  expect(await start(`run --system ./system.ts --set takeOver=true ${faults}`).ended).toMatchObject({
    status: 1,
  });
  expect(latest("report.html")).toContain("<svg");
});

it("SIGKILL of the tester in the middle of a partition leaves nothing", async () => {
  const tester = await cutOff(home, (flags) => start(`run --system ./system.ts -s 1 ${flags}`));
  expect(states()).not.toEqual(before);
  tester.kill("SIGKILL");
  await withinTheLimit(() => expect(states()).toEqual(before));
});
