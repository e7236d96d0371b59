/** Hosts as the machines of a cluster. Nodes are dealt out to them in turn, and clients reach each through its host's channel. */

import { randomInt } from "node:crypto";
import { basename } from "node:path";
import type { Ability } from "../../core/cluster.ts";
import type { NodeId } from "../../core/history/op.ts";
import { nodesOf } from "../../core/plan/services.ts";
import { type Plan, statedSteps } from "../../core/plan.ts";
import type { Starvation } from "../../core/runner/starvation.ts";
import { altered, type Omission } from "../../core/scope.ts";
import { addressIn } from "../processes/bridge.ts";
import type { RunResources } from "../real/host/resources.ts";
import type { Machines, Member, MemberOptions, NodeClocks, NodeDisks, Storage } from "../real/machines.ts";
import { Tunnel } from "../real/network/tunnel/tunnel.ts";
import { someOf } from "../real/project/copy.ts";
import { ENV_FILE } from "../real/project/private-files.ts";
import { diskSettings } from "../real/storage/disk-settings.ts";
import type { MemberSpec } from "../services/launch.ts";
import { type Launch, launchOf } from "../services/launch.ts";
import type { RealSystem } from "../services/program.ts";
import { portsOf, servicesOf } from "../services/services.ts";
import { claimHosts, type Host, onHost, UDP_PORT } from "./hosts.ts";
import { RemoteLinks } from "./links.ts";
import { RemoteMember } from "./member.ts";
import { type Installed, install } from "./programs.ts";
import type { TesterCalls } from "./protocol.ts";
import { receiverAt, sendFiles } from "./transfer.ts";

const NOT_FOUND = /ENOENT|no such file|cannot find|not ?found/i;

const SPLIT_COUNT: Omission = {
  ...altered(
    "nth as one count for the whole cluster",
    "The hosts have each counted their own requests or replies for nth, so a fault may have hit others than planned, and more of them.",
  ),
  remedy: "Name one node in `target`, and one caller in `from`.",
};

export class RemoteMachines implements Machines {
  readonly mark: string;
  readonly scratch: string;
  readonly links = new RemoteLinks((node) => this.#hostOf(node));
  readonly clients = this.links;
  readonly outage?: RemoteLinks;
  readonly disks: NodeDisks | undefined;
  readonly clocks: NodeClocks;
  /** Resolves to a sentence when the first host is lost. */
  readonly lost: Promise<string>;
  readonly #plan: Plan;
  readonly #system: RealSystem;
  readonly #needs: ReadonlySet<Ability>;
  readonly #hosts: readonly Host[];
  readonly #resources: RunResources;
  readonly #nodes: readonly NodeId[];
  /** No host has a route to it. Runs of one thread need different ones. */
  readonly #network = `10.214.${randomInt(256)}`;
  readonly #members = new Map<NodeId, RemoteMember>();
  readonly #tunnels = new Map<Host, Tunnel>();
  readonly #directories = new Map<NodeId, string>();
  readonly #starved = new Map<Host, Starvation>();
  readonly #remarks = new Set<string>();
  #installed!: Installed;

  /** The hosts and the resources are its own from now on. */
  constructor(
    plan: Plan,
    system: RealSystem,
    needs: ReadonlySet<Ability>,
    hosts: readonly Host[],
    resources: RunResources,
  ) {
    this.#plan = plan;
    this.#system = system;
    this.#needs = needs;
    this.#hosts = hosts;
    this.#resources = resources;
    this.#nodes = nodesOf(plan);
    this.mark = resources.mark;
    this.scratch = resources.directory;
    if (needs.has("power")) this.outage = this.links;
    const at = (node: NodeId): Host["channel"] => this.#hostOf(node).channel;
    this.disks = diskSettings(plan, system, needs) && {
      refusals: [],
      inject: (node, fault) => at(node).call("inject", node, fault),
      endFaults: (node) => at(node).call("endFaults", node),
      heal: (node, ...only) => at(node).call("heal", node, ...only),
      writeBack: (node) => at(node).call("writeBack", node),
      powerFails: (node) => at(node).call("powerFails", node),
      powerOff: (node) => at(node).call("powerOff", node),
      powerOn: (node) => at(node).call("powerOn", node),
    };
    this.clocks = {
      jump: (node, by) => at(node).call("jump", node, by),
      drift: (node, rate) => at(node).call("drift", node, rate),
      reset: (node) => at(node).call("reset", node),
      offset: (node) => at(node).call("offset", node),
      // The agent sees to these.
      started: async () => {},
      exclusively: (_node, work) => work(),
      close: () => {},
    };
    this.lost = Promise.race(
      hosts.map(async ({ name, channel }) => `host ${name} was lost: ${await channel.lost}`),
    );
  }

  /** Rejects with UsageError. */
  async build(): Promise<void> {
    const [plan, system, hosts] = [this.#plan, this.#system, this.#hosts];
    const udpPort = plan.ssh?.udpPort ?? UDP_PORT;
    const peers = await claimHosts(hosts, this.mark, udpPort);
    this.#installed = await install(system, plan, hosts, (node) => this.#hostOf(node));
    const build = async (host: Host, i: number): Promise<void> => {
      const local = this.#nodes.filter((node) => this.#hostOf(node) === host);
      this.#listen(host, local);
      const stream = host.channel.stream();
      const directories = await host.channel.call("build", {
        network: this.#network,
        nodes: this.#nodes,
        local,
        hasNames: plan.services !== undefined,
        peers: peers[i] as string[],
        udpPort,
        run: this.mark,
        disks: diskSettings(plan, system, this.#needs),
        losesPower: this.#needs.has("power"),
        cwd: this.#installed.translation(host).cwd,
      });
      for (const node of local) this.#directories.set(node, String(directories[node]));
      const addresses = local.map((node) => this.address(node));
      this.#tunnels.set(host, await Tunnel.open(stream, addresses, portsOf(servicesOf(system, plan))));
    };
    // None may open its tunnel after `close`.
    const results = await Promise.allSettled(hosts.map((host, i) => onHost(host.name, () => build(host, i))));
    for (const result of results) if (result.status === "rejected") throw result.reason;
  }

  address(node: NodeId): string {
    return addressIn(this.#network, this.#nodes, node);
  }

  reach(node: NodeId): string {
    return (this.#tunnels.get(this.#hostOf(node)) as Tunnel).reach(this.address(node));
  }

  async reachFrom(command: readonly string[]): Promise<readonly string[]> {
    let words = command;
    for (const tunnel of this.#tunnels.values()) words = await tunnel.reroute(words);
    return words;
  }

  directory(node: NodeId): string {
    return this.#directories.get(node) as string;
  }

  imageVersion({ name, upgraded }: MemberSpec): string | undefined {
    return this.#installed.version(name, upgraded === true);
  }

  member(node: NodeId, options: MemberOptions): Member {
    const host = this.#hostOf(node);
    const launch = (spec: MemberSpec): Launch =>
      launchOf(this.#system, this.#plan, "processes", { ...spec, imageVersion: this.imageVersion(spec) });
    const member = new RemoteMember(node, host, this.#installed.translation(host), { ...options, launch });
    this.#members.set(node, member);
    return member;
  }

  storage(node: NodeId): Storage {
    const { channel } = this.#hostOf(node);
    return {
      wipe: () => channel.call("wipe", node),
      async replace(directory) {
        await sendFiles(channel, [[directory, node]]);
        await channel.call("replace", node);
      },
      async keep(directory) {
        channel.serve(receiverAt(directory));
        // The verdict is worth more than the data.
        await channel.call("keep", node).catch(() => undefined);
      },
    };
  }

  starved(): readonly Starvation[] {
    const ofHosts = [...this.#starved.values()];
    this.#starved.clear();
    return ofHosts;
  }

  advice({ project }: Launch, log: readonly string[]): readonly string[] {
    if (!log.some((line) => NOT_FOUND.test(line))) return this.remarks();
    const named = this.#installed.withheld.filter((path) =>
      log.some((line) => line.includes(basename(path))),
    );
    if (named.length > 0) return [notSent(named)];
    const rule = project
      ? "no secrets, no files that Git ignores and no packages that nothing names"
      : "only the files that commands name or import";
    return [`A host gets ${rule}: add others by --set ssh.copy=PATH,PATH.`, ...this.remarks()];
  }

  /** A program that lacks its `.env` may start all the same, with other settings. */
  remarks(): readonly string[] {
    const settings = this.#installed.withheld.filter((path) => ENV_FILE.test(basename(path)));
    return [...(settings.length > 0 ? [notSent(settings)] : []), ...this.#remarks];
  }

  /** An `nth` that was drawn at random is as good on each host as for the whole cluster. */
  omissions(): readonly Omission[] {
    const statesNth = /"nth":/.test(JSON.stringify(statedSteps(this.#plan)));
    return statesNth && this.links.hasSplitCount ? [SPLIT_COUNT] : [];
  }

  /** Tells the hosts that the nodes are dead, and the tester busy. Rejects if one is lost. */
  async rest(): Promise<void> {
    await Promise.all(this.#hosts.map(({ channel }) => channel.call("rest")));
  }

  async close(): Promise<void> {
    this.#members.clear();
    for (const tunnel of this.#tunnels.values()) tunnel.close();
    await Promise.all([...this.#hosts.map((host) => host.close()), this.#resources.close()]);
  }

  #hostOf(node: NodeId): Host {
    const host = this.#hosts[this.#nodes.indexOf(node) % this.#hosts.length];
    if (host === undefined) throw new Error(`no node is called ${node}`);
    return host;
  }

  #listen(host: Host, local: readonly NodeId[]): void {
    const member = (node: NodeId): RemoteMember | undefined =>
      local.includes(node) ? this.#members.get(node) : undefined;
    host.channel.serve<Omit<TesterCalls, "piece">>({
      remark: (text) => void this.#remarks.add(text),
      refused: (disk, operation) => void this.disks?.refusals.push({ disk, operation, at: Date.now() }),
      log: (node, bytes) => member(node)?.log(bytes),
      state: (node, state) => void Object.assign(member(node) ?? {}, { state }),
      ended: (node, how) => member(node)?.ended(how),
      starved: ({ lost, stalled }) => {
        const sum = this.#starved.get(host) ?? { lost: 0, stalled: 0 };
        this.#starved.set(host, { lost: sum.lost + lost, stalled: sum.stalled + stalled });
      },
    });
    // A boot waits for the end of a node.
    void host.channel.lost.then((reason) => {
      for (const node of local) member(node)?.ended(`host ${host.name} was lost: ${reason}`);
    });
  }
}

function notSent(paths: readonly string[]): string {
  return `The hosts did not get ${someOf(paths)}. If nodes need that, add --set ssh.copy=${paths[0]}`;
}
