/** What a cluster does with its members, whatever these are. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import type { Disks, LinkHandle } from "../../core/cluster.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { completePlan } from "../../core/system.ts";
import type { ServedDisks } from "../fuse/disks.ts";
import type { MembershipOperations, RealSystem } from "../services/program.ts";
import { RealCluster } from "./cluster.ts";
import type { Machines, Member } from "./machines.ts";
import { Nodes } from "./nodes/nodes.ts";
import { RealRuntime } from "./runtime.ts";
import { verdictsOf } from "./verdicts.ts";

/** Counts its lives, and does nothing else. */
class IdleMember implements Member {
  state: Member["state"] = "dead";
  readonly pid = undefined;
  lives = 0;

  async start() {
    if (this.state === "dead") this.lives++;
    this.state = "running";
    return null;
  }
  async kill() {
    this.state = "dead";
    return null;
  }
  readonly stop = this.kill;
  readonly pause = this.start;
  readonly resume = async () => null;
}

async function clusterOn(
  parts: Partial<Machines>,
  members?: MembershipOperations,
  nodes: readonly string[] = ["n1"],
  logs: string = tmpdir(),
  more: Partial<RealSystem> = {},
  settings: object = {},
) {
  const member = new IdleMember();
  const machines: Partial<Machines> = {
    address: (node) => node,
    directory: () => "/nowhere",
    member: () => member,
    ...parts,
  };
  const system: RealSystem = {
    name: "idle",
    quorum: "majority",
    failoverMs: () => 1,
    logs: { fatal: /^fatal/g, expectedExit: /nobody answers/ },
    ...(members && { admin: { members } }),
    ...more,
  };
  const runtime = new RealRuntime(1);
  const plan = completePlan({ nodes: nodes.length, ...settings }, system);
  const real = new Nodes({
    plan,
    system,
    backend: "processes",
    machines: machines as Machines,
    runtime,
    logs,
  });
  const cluster = new RealCluster(
    real,
    () => null,
    () => "not needed",
  );
  // A boot that has failed goes on probing until the cluster stops.
  onTestFinished(() => runtime.stop());
  await cluster.boot();
  return { cluster, member, runtime, real };
}

/** Boots a node whose functions respond after `ms`, and returns the error of the boot or of `use`. The time is faked. */
async function slowly(ms, names, settings, use = async (_cluster) => {}) {
  const clock = vi.spyOn(process.hrtime, "bigint").mockImplementation(() => BigInt(Date.now()) * 1_000_000n);
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "Date"] });
  onTestFinished(() => {
    vi.useRealTimers();
    clock.mockRestore();
  });
  const request = async ({ runtime, timeoutMs }) => {
    await wait(runtime, Math.min(ms, timeoutMs) * MILLISECOND);
    if (timeoutMs < ms) throw new Error("timed out");
    return true;
  };
  const own = Object.fromEntries(names.map((name) => [name, request]));
  const more = { ...own, admin: { compact: own.compact } };
  let outcome: string | undefined = "no end";
  void clusterOn({}, undefined, ["n1"], tmpdir(), more, settings)
    .then(({ cluster }) => use(cluster))
    .then(() => undefined, String)
    .then((error) => (outcome = error));
  await vi.advanceTimersByTimeAsync(200_000);
  return outcome;
}

const compact = ({ can }) => can.admin.compact(0);
const findLeader = async (cluster) => expect(await cluster.leaders()).toEqual(["n1"]);

it.each([
  ["setup", 40_000, { timeout: 45 }],
  ["ready", 4_000, {}],
  ["ready", 20_000, { timeout: 25 }],
  ["compact", 8_000, { timeout: 10 }, compact],
  ["leads", 8_000, { timeout: 10 }, findLeader],
])("lets %s take %i ms with %j", async (name, ms, settings, use = undefined) => {
  expect(await slowly(ms, [name], settings, use)).toBeUndefined();
});

it.each([{}, { timeout: 10, script: [] }])("keeps the timing of stored plans with %j", async (settings) => {
  expect(await slowly(3_000, ["compact"], settings, compact)).toContain("timed out");
});

it("starts nobody after its end, and wakes nobody who sleeps", async () => {
  const { cluster, member, runtime } = await clusterOn({});
  let woken = false;
  const wake = () => {
    woken = true;
  };
  runtime.timer(0, wake);
  await cluster.stop();
  runtime.timer(0, wake);
  await expect(cluster.can.processes?.start("n1")).rejects.toThrow("stopped");
  await new Promise((resolve) => setTimeout(resolve, 10));
  expect({ woken, state: member.state, lives: member.lives }).toEqual({
    woken: false,
    state: "dead",
    lives: 1,
  });
});

it.each([
  { felt: { full: 3 }, hasExited: false, lives: 1 },
  { felt: { full: 3 }, hasExited: true, lives: 2 },
])("the heal of a full disk restarts a member only if that has exited: $hasExited", async (disk) => {
  const { cluster, member } = await clusterOn({
    disks: { inject: async () => null, heal: async () => disk.felt } as unknown as ServedDisks,
  });
  const disks = cluster.can.disks as Disks;
  await disks.inject("n1", { kind: "full" });
  if (disk.hasExited) await member.kill();
  await disks.heal("n1");
  await cluster.can.processes?.start("n1");
  expect(member.lives).toBe(disk.lives);
});

it("a node that two faults take the power from at once is heard again after its start", async () => {
  let silences = 0;
  const done = async () => ({});
  const silence = async () => {
    silences++;
    return { heal: async () => ({ left: --silences }) };
  };
  const { cluster, member } = await clusterOn({
    disks: { powerFails: done, powerOff: done, powerOn: done } as unknown as ServedDisks,
    outage: { silence, hangUp: async () => {} },
  });
  const { power, processes } = cluster.can;
  await Promise.all([power?.off("n1"), power?.off("n1"), processes?.start("n1")]);
  expect([silences, member.state]).toEqual([0, "running"]);
});

it("heals a link when it is asked again", async () => {
  let refusals = 1;
  const handle: LinkHandle = {
    heal: async () => {
      if (refusals-- > 0) throw new Error("not now");
      return { dropped: 1 };
    },
  };
  const { cluster } = await clusterOn({
    links: { inject: async () => handle } as unknown as Machines["links"] & {},
  });
  const injection = await cluster.can.links?.inject([["n1", "n2"]], { cut: true });
  await expect(injection?.heal()).rejects.toThrow("not now");
  expect(await injection?.heal()).toEqual({ dropped: 1 });
});

it.each([true, false])(
  "lets nobody recover who was taken out; somebody lists the members: %s",
  async (told) => {
    const nodes = ["n1", "n2", "n3"];
    let listed = nodes.map((name) => ({ id: name, address: name, learner: false }));
    const members: Partial<MembershipOperations> = {
      list: async () => {
        if (listed.length < nodes.length && !told) throw new Error("no quorum");
        return listed;
      },
      remove: async (_, id) => {
        listed = listed.filter((member) => member.id !== id);
      },
    };
    for (const victim of nodes) {
      listed = nodes.map((name) => ({ id: name, address: name, learner: false }));
      const { cluster } = await clusterOn({}, members as MembershipOperations, nodes);
      await cluster.can.members?.remove(victim);
      const { core } = (await cluster.can.recovery?.healCore()) ?? {};
      expect(core).toEqual(nodes.filter((node) => node !== victim));
    }
  },
);

it.each([
  ["fatal: nobody answers", "exit", []],
  ["fatal: index out of range", "crash", ["n1 logged: fatal: index out of range"]],
])("a member whose last words are %j has made an %s", async (line, kind, findings) => {
  const logs = mkdtempSync(join(tmpdir(), "faultline-cluster-"));
  try {
    let end: (how: number) => void = () => {};
    const member: Machines["member"] = (_, { ended }) => {
      end = ended;
      return new IdleMember();
    };
    const { real } = await clusterOn({ member }, undefined, ["n1"], logs);
    writeFileSync(join(logs, "n1.log"), `${line}\n`);
    end(1);
    expect(real.ends).toMatchObject([{ node: "n1", kind }]);
    expect(verdictsOf(real)[0]?.anomalies.map(({ explanation }) => explanation)).toEqual(findings);
  } finally {
    rmSync(logs, { recursive: true });
  }
});

it("a system that logs nothing is valid, and one without patterns has no verdict on its logs", async () => {
  expect(verdictsOf((await clusterOn({})).real)).toMatchObject([{ checker: "logs", validity: "valid" }]);
  expect(verdictsOf((await clusterOn({}, undefined, ["n1"], tmpdir(), { logs: {} })).real)).toEqual([]);
});

it.each([
  ["majority", 2],
  ["all", 3],
] as const)("a system whose quorum is %s has to recover with %d of 3 nodes", async (quorum, size) => {
  const { cluster } = await clusterOn({}, undefined, ["n1", "n2", "n3"], tmpdir(), { quorum });
  expect((await cluster.can.recovery?.healCore())?.core).toHaveLength(size);
});

it("runs the setup until it succeeds, and before a probe that needs it", async () => {
  const calls: string[] = [];
  await clusterOn({}, undefined, ["n1", "n2"], tmpdir(), {
    async setup({ node }) {
      if (calls.push(`setup ${node}`) === 1) throw new Error("not yet");
    },
    ready: async ({ node }) => calls.push(`ready ${node}`),
  });
  expect(calls).toEqual(["setup n1", "setup n1", "ready n1", "ready n2"]);
});

it("says why a node is not ready in time", async () => {
  const ready = () => Promise.reject(new Error("wrong password"));
  await expect(clusterOn({}, undefined, ["n1"], tmpdir(), { ready, bootTimeoutMs: 20 })).rejects.toThrow(
    /^node n1 of system idle is not ready: wrong password.*a read through its client/s,
  );
});

it("gives up at a TypeError that no reply can have caused, and retries one that follows a reply", async () => {
  let calls = 0;
  const boot = (reply: () => unknown) =>
    clusterOn({}, undefined, ["n1"], tmpdir(), { ready: async () => Object(await reply()).leader.id });
  await expect(boot(() => calls++)).rejects.toThrow(/is not ready: TypeError: Cannot read/);
  expect(calls).toBe(1);
  await boot(() => new Promise((resolve) => setTimeout(resolve, 1, ++calls > 3 ? { leader: {} } : {})));
  expect(calls).toBe(4);
});

it("knows no leader of a system without one, and else the newest first", async () => {
  const nodes = ["n1", "n2", "n3"];
  const { cluster } = await clusterOn({}, undefined, nodes, tmpdir(), { failoverMs: () => 1e6 });
  expect(await cluster.leaders()).toEqual([]);
  const terms = { n1: true, n2: false, n3: 2 };
  const led = await clusterOn({}, undefined, nodes, tmpdir(), {
    leads: async ({ node }) => terms[node as "n1"],
  });
  expect(await led.cluster.leaders()).toEqual(["n3", "n1"]);
});

it.each([
  ["equal", () => ({ position: 7, parts: { keys: [1] } }), "valid"],
  ["different", (node: string) => ({ position: 7, parts: { keys: [node] } }), "invalid"],
  [
    "different at first",
    (node: string, nth: number) => ({ position: 7, parts: { keys: nth < 4 ? node : 1 } }),
    "valid",
  ],
  [
    "at other positions",
    (node: string) => ({ position: node.length + Number(node[1]), parts: { node } }),
    "unknown",
  ],
])("nodes whose final states are %s", async (_, state, validity) => {
  let asked = 0;
  const admin = { state: async ({ node }: { node: string }) => state(node, asked++) };
  const { cluster, real } = await clusterOn({}, undefined, ["n1", "n2"], tmpdir(), { admin });
  let time = 0;
  real.now = () => time;
  real.sleep = async (nanos) => {
    time += nanos;
  };
  const verdict = await cluster.compareStates();
  expect(verdict?.validity).toBe(validity);
});
