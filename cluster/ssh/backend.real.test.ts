/** The command line on three hosts. What each fault does there is tested with the other backends, in place.real.test.ts. */
import fs from "node:fs";
import { delimiter, join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import type { RunResult } from "../../core/result.ts";
import { type Background, background } from "../../src/cli/testing/background-command.ts";
import { folder } from "../../src/project/testing/folder.ts";
import { commandLines } from "../../tests/docs/testing/pages.ts";
import { wallClock } from "../real/testdata/traces.ts";
import { addressOf, HOSTS, type TestHosts, testHosts } from "./testing/hosts.ts";
import { cutOff, STATE, withinTheLimit } from "./testing/leftovers.ts";

const ALL = `--hosts ${HOSTS.join(",")}`;
const REGISTERS = `--system ./system.ts ${ALL}`;
const [DOCTOR, RUN] = commandLines("docs/guides/ssh.md", /^sh hosts$/);

let hosts: TestHosts;
let before: string[];
const clock = wallClock();
const states = (): string[] => HOSTS.map((host) => hosts.on(host, STATE));

beforeAll(async () => {
  hosts = await testHosts({ ownPids: true });
  before = states();
});
afterAll(async () => {
  await hosts.close();
  expect(Math.abs(wallClock() - clock)).toBeLessThan(1_000);
});

const { home, link, latest } = folder("cluster/ssh/testdata/register");
beforeAll(() => link("shlex"));
const start = (line: string, cwd = home): Background =>
  background(line.split(" "), cwd, { PATH: hosts.bin + delimiter + process.env.PATH });
const cli = (line: string, cwd = home): Background["ended"] => start(line, cwd).ended;
const result = (): RunResult => JSON.parse(latest("result.json"));
const leftNothing = (): Promise<void> => withinTheLimit(() => expect(states()).toEqual(before));

describe("before anything starts", () => {
  it("doctor says what each host can do, also one without Node", async () => {
    const { status, stdout } = await cli(`${DOCTOR} --json`);
    const features = { nodes: { has: expect.stringContaining("Node") }, "packet faults": { has: "" } };
    expect(JSON.parse(stdout)).toMatchObject({
      hosts: HOSTS.map((name) => ({ name, features })),
      cluster: { has: "" },
    });
    expect(status).toBe(0);
    expect(HOSTS.map((host) => hosts.on(host, "ls /var/cache"))[2]).toBe("faultline\n");
  });

  it("a host with an older Node runs the agent on this one", async () => {
    const node = fs.realpathSync(process.execPath);
    hosts.on(
      "h3",
      `printf '#!/bin/sh\\necho v25.9.0' >/run/old && chmod +x /run/old && mount --bind /run/old ${node}`,
    );
    onTestFinished(() => void hosts.on("h3", `umount ${node} && rm /run/old`));
    const { stdout } = await cli("doctor --hosts h3 --json");
    const nodes = { has: `with Node ${process.versions.node}` };
    expect(JSON.parse(stdout)).toMatchObject({ hosts: [{ features: { nodes } }] });
  });

  it.each([
    [
      "run --system etcd --hosts h1,nowhere,h3",
      /^faultline: host nowhere: it cannot be reached \(.*refused.*\n$/,
    ],
    ["doctor --hosts h1,nowhere", /no node can run on nowhere/],
    ["run --system etcd --hosts h1,root@h1", /is the same machine as another/],
    [
      `run --system etcd ${ALL} --set etcd.binary=etcd9`,
      /host h\d: system etcd runs etcd9, which is not installed/,
    ],
  ])("%s is one error", async (line, message) => {
    expect(await cli(line)).toMatchObject({ status: 254, output: expect.stringMatching(message) });
    await leftNothing();
  });

  it("hosts that do not reach each other are one error", async () => {
    hosts.on("h2", "nft 'add table ip wall; add chain ip wall in { type filter hook input priority 0; }'");
    hosts.on("h2", "nft add rule ip wall in udp dport 14789 drop");
    onTestFinished(() => void hosts.on("h2", "nft delete table ip wall"));
    expect(await cli(`run ${REGISTERS}`)).toMatchObject({
      status: 254,
      output: expect.stringMatching(/does not reach host h2 .* open UDP port 14789/),
    });
  });
});

describe("a run", () => {
  it("of etcd is valid without faults, by Jepsen's flags, and its stored plan reaches no host", async () => {
    fs.writeFileSync(join(home, "nodes"), "h1\n# the second\nh2\r\n\nh3\n");
    const ended = await cli(
      "run --system etcd --nodes-file nodes --username root -w register -f none -d 3 --concurrency 2n -s 1",
    );
    expect(ended, ended.output).toMatchObject({ status: 0 });
    expect(JSON.parse(latest("plan.json"))).toMatchObject({
      place: "ssh",
      nodes: 3,
      concurrency: 6,
      ssh: { hosts: HOSTS },
    });
    await leftNothing();
    expect(await cli("run --plan store/latest/plan.json")).toMatchObject({
      status: 254,
      output: expect.stringContaining("ssh.hosts, ssh.user could name"),
    });
  });

  it("of a user's system is valid, with the files and packages that it imports, as its user", async () => {
    const ended = await cli(RUN);
    expect(ended, ended.output).toMatchObject({ status: 0 });
    for (const node of ["n1", "n2", "n3"])
      expect(latest(`members/${node}.log`)).toContain("serving as user 65534");
    await leftNothing();
  });

  it.each([
    "--system ./secure.mjs --hosts h1",
    "--system etcd --set tls=mutual --hosts h1,h2 -w register -f none -d 1 --rate 20",
  ])("with client certificates is valid: %s", async (flags) => {
    const ended = await cli(`run ${flags} -s 1`);
    expect(ended, ended.output).toMatchObject({ status: 0 });
  });

  it("finds and draws a split brain, and fetches the nodes' data", async () => {
    const faults = "-f partition --fault-interval 6 -d 12 --seed 1 --fail-fast";
    const ended = await cli(`run ${REGISTERS} --set takeOver=true ${faults}`);
    expect(ended, ended.output).toMatchObject({ status: 1 });
    expect(result().verdicts).toContainEqual(
      expect.objectContaining({ checker: "linearizable", validity: "invalid" }),
    );
    expect(latest("report.html")).toContain("<svg");
    expect(JSON.parse(latest("members/n3/settings.json"))).toMatchObject({ takeOver: true });
  });

  it("fetches the journals of the Raft KV", async () => {
    const ended = await cli("run --system raftkv --hosts h1,h2 -w register -f none -d 1 -s 1");
    expect(ended, ended.output).toMatchObject({ status: 0 });
    expect(result().verdicts).toContainEqual(
      expect.objectContaining({ checker: "raft-invariants", validity: "valid" }),
    );
  });

  it("finds a crash during a stop", async () => {
    const faults = "--faults stop --fault-interval 1s --seed 1 --shrink-budget 0";
    const { status, output } = await cli(`run ${REGISTERS} ${faults} --set registers.version=fragile`);
    expect([status, output]).toEqual([1, expect.stringMatching(/Crash.*being stopped.*closed twice/)]);
  });

  it("resets connections, and upgrades the nodes", async () => {
    const script = [
      { at: 0, thread: 0, f: "read", key: "r0" },
      { at: 2, f: "start-reset", value: { everyMs: 50, clients: true, target: "all" } },
      { at: 4, f: "heal-reset" },
      ...HOSTS.map(() => ({ at: 4, f: "start-upgrade", value: {} })),
      { at: 4, f: "heal-upgrade" },
    ];
    fs.writeFileSync(join(home, "script.json"), JSON.stringify({ faults: ["reset"], script }));
    const ended = await cli(`run ${REGISTERS} --plan script.json --upgrade-to 2 -s 1`);
    expect(
      result().faults.filter(({ hits }) => hits > 0),
      ended.output,
    ).toHaveLength(2);
  });
});

describe("services, more than there are hosts", () => {
  const shop = folder("src/project/testdata/shop");

  it("find each other by name, and recover from kills and partitions", async () => {
    const flags = "--hosts h2,h3 --seed 1 --set byName=true --faults kill,partition -d 8";
    const ended = await cli(`run --system ./system.ts ${flags}`, shop.home);
    expect(ended, ended.output).toMatchObject({ status: 0 });
    expect(shop.latest("history.jsonl")).toMatch(/api-\d>store-1/);
    await leftNothing();
  });
});

it.each([
  `sweep ${REGISTERS} --trials 2 --jobs 2 -d 1`,
  `hunt ${REGISTERS} --trials 2 --jobs 2 -w register -f pause -d 2 --fault-interval 0.5 -s 1`,
  // The usual store has the bugs that other tests have planted.
  `suite suite.yaml ${REGISTERS} --jobs 2 --store calm`,
])("the runs of %s take turns", async (line) => {
  fs.writeFileSync(
    join(home, "suite.yaml"),
    "name: calm\nmatrices: [{ name: short, base: { duration: 1 }, seeds: 2 }]\n",
  );
  const logins = (): number => Number(hosts.on("h1", "grep -c Accepted /run/sshd.log || :"));
  const earlier = logins();
  const ended = await cli(line);
  expect(ended, ended.output).toMatchObject({ status: 0 });
  expect(logins() - earlier).toBeGreaterThanOrEqual(2);
});

describe("in the middle of a partition", () => {
  const partitioned = (): Promise<Background> =>
    cutOff(home, (flags) => start(`run ${REGISTERS} -s 1 ${flags}`));

  it("hosts still reach each other and take no second run, and SIGKILL of the tester leaves nothing", async () => {
    const tester = await partitioned();
    for (const host of HOSTS)
      for (const other of HOSTS)
        expect(hosts.on(host, `bash -c 'head -c 3 </dev/tcp/${addressOf(other)}/22'`)).toBe("SSH");
    expect(await cli("run --system etcd --hosts h2 -f none")).toMatchObject({
      status: 254,
      output: expect.stringContaining("host h2: another run has taken it"),
    });
    expect(states()).not.toEqual(before);
    tester.kill("SIGKILL");
    await leftNothing();
  });

  it("a host that falls silent cleans up by itself, and the run is unknown", async () => {
    const tester = await partitioned();
    hosts.onBridge("ip link set h2 nomaster");
    onTestFinished(() => void hosts.onBridge("ip link set h2 master lan"));
    await leftNothing();
    expect(await tester.ended).toMatchObject({
      status: 2,
      output: expect.stringContaining("host h2 was lost"),
    });
    expect(await cli("check store/latest")).toMatchObject({ status: 2 });
  });

  it("the death of an agent leaves nothing, and the run is unknown", async () => {
    const tester = await partitioned();
    const [, agent] = /^ *(\d+) .*faultline-agent/m.exec(hosts.on("h1", "ps -eww -o pid,args")) ?? [];
    hosts.on("h1", `kill -KILL ${agent}`);
    await leftNothing();
    expect(await tester.ended).toMatchObject({
      status: 2,
      output: expect.stringContaining("host h1 was lost"),
    });
    expect(result().nodeEnds).toEqual([]);
  });
});
