/** What a cluster does with its members, whatever these are. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import type { Disks, LinkHandle } from "../../core/cluster.ts";
import { parsePlan } from "../../systems/plan.ts";
import type { ServedDisks } from "../fuse/disks.ts";
import { RealCluster } from "./cluster.ts";
import type { Machines, Member } from "./machines.ts";
import { RealRuntime } from "./runtime.ts";
import type { Control, Membership, System } from "./system.ts";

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
  members?: Membership,
  nodes: readonly string[] = ["n1"],
  logs: string = tmpdir(),
) {
  const member = new IdleMember();
  const machines: Partial<Machines> = {
    address: (node) => node,
    directory: () => "/nowhere",
    member: () => member,
    ...parts,
  };
  const control: Control = {
    probe: async () => {},
    leads: async () => 1,
    close: () => {},
    ...(members && { members }),
  };
  const system: Partial<System<null>> = {
    can: members === undefined ? [] : ["members"],
    control: () => control,
    electionTimeout: () => 1,
    finding: (line) => (line.startsWith("fatal") ? line : undefined),
    abandoned: (line) => line.includes("nobody answers"),
  };
  const runtime = new RealRuntime(1);
  const cluster = new RealCluster({
    plan: parsePlan({ nodes: nodes.length }),
    nodes,
    system: system as System<null>,
    machines: machines as Machines,
    runtime,
    lacks: () => "not needed",
    logs,
  });
  await cluster.boot();
  return { cluster, member, runtime };
}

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
  { kind: "full", felt: { full: 3 }, lives: 2 },
  { kind: "full", felt: {}, lives: 1 },
  { kind: "slow", felt: { slowed: 3 }, lives: 1 },
])("a member that has felt $felt of its disk has $lives lives once that is healed", async (disk) => {
  const { cluster, member } = await clusterOn({
    disks: { spoil: async () => null, heal: async () => disk.felt } as unknown as ServedDisks,
  });
  const disks = cluster.can.disks as Disks;
  await disks.spoil("n1", { kind: disk.kind } as Parameters<Disks["spoil"]>[1]);
  await disks.heal("n1");
  await cluster.can.processes?.start("n1");
  expect(member.lives).toBe(disk.lives);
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
    links: { spoil: async () => handle } as unknown as Machines["links"] & {},
  });
  const spoil = await cluster.can.links?.spoil([["n1", "n2"]], { cut: true });
  await expect(spoil?.heal()).rejects.toThrow("not now");
  expect(await spoil?.heal()).toEqual({ dropped: 1 });
});

it.each([true, false])(
  "lets nobody recover who was taken out; somebody lists the members: %s",
  async (told) => {
    const nodes = ["n1", "n2", "n3"];
    let listed = nodes.map((name) => ({ id: name, address: name, learner: false }));
    const members: Partial<Membership> = {
      list: async () => {
        if (listed.length < nodes.length && !told) throw new Error("no quorum");
        return listed;
      },
      remove: async (id) => {
        listed = listed.filter((member) => member.id !== id);
      },
    };
    for (const victim of nodes) {
      listed = nodes.map((name) => ({ id: name, address: name, learner: false }));
      const { cluster } = await clusterOn({}, members as Membership, nodes);
      await cluster.can.members?.remove(victim);
      const { core } = (await cluster.can.recovery?.healCore()) ?? {};
      expect(core).toEqual(nodes.filter((node) => node !== victim));
    }
  },
);

it.each([
  ["fatal: nobody answers", "exit", []],
  ["fatal: index out of range", "crash", [{ node: "n1", line: "fatal: index out of range" }]],
])("a member whose last words are %j has made an %s", async (line, kind, findings) => {
  const logs = mkdtempSync(join(tmpdir(), "faultline-cluster-"));
  try {
    let end: (how: number) => void = () => {};
    const member: Machines["member"] = (_, { ended }) => {
      end = ended;
      return new IdleMember();
    };
    const { cluster } = await clusterOn({ member }, undefined, ["n1"], logs);
    writeFileSync(join(logs, "n1.log"), `${line}\n`);
    end(1);
    expect(cluster.nodeEnds).toMatchObject([{ node: "n1", kind }]);
    expect([...cluster.logged()]).toEqual(findings);
  } finally {
    rmSync(logs, { recursive: true });
  }
});
