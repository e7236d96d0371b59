/**
 * Containers as machines: a network of the run's own, with a fixed address for each member.
 *
 * A member's network belongs to a container that does nothing (its *anchor*), so it stays as it is while the member is
 * killed and started. One more container is in the daemon's own network, where the bridge between members is: a table
 * of the firewall there spoils links, all those of a fault at one moment. It knows only the run's addresses.
 */
import fs from "node:fs";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import type Docker from "dockerode";
import type { Ability } from "../../core/cluster.ts";
import type { NodeId } from "../../core/history/op.ts";
import { type Plan, UsageError } from "../../core/plan.ts";
import type { ServedDisks } from "../fuse/disks.ts";
import { program } from "../installation.ts";
import { Firewall } from "../real/firewall.ts";
import { type Detour, FirewallLinks, type Switch } from "../real/firewall-links.ts";
import type { Machines, Member, MemberOptions, Storage } from "../real/machines.ts";
import { type Junction, TunnelDetour } from "../real/packet-tunnel.ts";
import type { Custody } from "../real/resources.ts";
import { nodesOf } from "../real/stage.ts";
import { disksFor, onDisk } from "../real/storage.ts";
import type { MemberSpec, Packed, System } from "../real/system.ts";
import { ContainerMember } from "./container.ts";
import { connect, converse, execute } from "./engine.ts";
import { imageWith, present } from "./image.ts";
import { labelsOf, nameOf, TOOLS } from "./labels.ts";
import { removeAbandoned } from "./removal.ts";
import { Tunnel } from "./tunnel.ts";
import { makeVolume, onVolume, type Volume } from "./volume.ts";

/** Networks of runs: 10.214.0.0/24 up to 10.214.255.0/24. */
const NETWORKS = 256;
/** Addresses within one. The first is the daemon's machine, where the tester is. */
const TESTER = 1;
const RELAY = 2;
const FIRST_MEMBER = 11;
/** Where a member's volume is in it. */
const VOLUME = "/data";
/** So that a connection that was cut for long is used again soon after: half a minute of TCP's back-off would go by. */
const LONGEST_RETRANSMISSION = { name: "net.ipv4.tcp_rto_max_ms", value: "1000" };
const FOREVER = ["sleep", "infinity"];
/** Where the tools' image has the far end of the tunnel. */
const GATE = "/faultline-gate.mjs";

export class DockerMachines implements Machines, Switch {
  readonly firewall: Firewall;
  readonly detour: Detour;
  readonly links: FirewallLinks;
  readonly outage: FirewallLinks;
  readonly #docker: Docker;
  readonly #plan: Plan;
  readonly #system: System<unknown>;
  readonly #custody: Custody;
  readonly #nodes: readonly NodeId[];
  readonly #packed: Packed;
  /** Image of the containers that do not run a member. */
  #tools = "";
  /** Image of those that do. */
  #image = "";
  /** The third byte of its addresses. */
  #network = 0;
  /** The device that joins them. */
  #bridge = "";
  readonly #anchors = new Map<NodeId, Docker.Container>();
  #switch: Docker.Container | undefined;
  #disks: ServedDisks | undefined;
  /** Only if the tester is not in the members' network. */
  #tunnel: Tunnel | undefined;

  private constructor(docker: Docker, plan: Plan, system: System<unknown>, custody: Custody) {
    this.#docker = docker;
    this.#plan = plan;
    this.#system = system;
    this.#custody = custody;
    this.#nodes = nodesOf(plan);
    this.#packed = system.packed(plan);
    this.firewall = new Firewall(nameOf(custody.mark));
    this.detour = new TunnelDetour(() => this.#junction());
    this.links = new FirewallLinks(this);
    this.outage = this.links;
  }

  /** Rejects with nothing left behind if the daemon does not let it. */
  static async create(
    plan: Plan,
    system: System<unknown>,
    custody: Custody,
    needs: ReadonlySet<Ability>,
  ): Promise<DockerMachines> {
    try {
      const docker = await connect();
      await removeAbandoned(docker);
      const machines = new DockerMachines(docker, plan, system, custody);
      machines.#disks = await disksFor(
        plan,
        { syncsDirectories: system.syncsNames === true },
        needs,
        custody,
      );
      await machines.#build();
      return machines;
    } catch (error) {
      await custody.close();
      throw error;
    }
  }

  address(node: NodeId): string {
    const index = this.#nodes.indexOf(node);
    if (index < 0) throw new Error(`no member is called ${node}`);
    return this.#host(FIRST_MEMBER + index);
  }

  reach(node: NodeId): string {
    return this.#tunnel?.address(node) ?? this.address(node);
  }

  directory(node: NodeId): string {
    return `${VOLUME}/${node}`;
  }

  get tester(): string {
    return this.#host(TESTER);
  }

  #host(number: number): string {
    return `10.214.${this.#network}.${number}`;
  }

  get disks(): ServedDisks | undefined {
    return this.#disks;
  }

  get mark(): string {
    return this.#custody.mark;
  }

  get scratch(): string {
    return this.#custody.directory;
  }

  storage(node: NodeId): Storage {
    return this.#disks === undefined ? onVolume(this.#volume(node)) : onDisk(this.#disks, node);
  }

  member(node: NodeId, options: MemberOptions): Member {
    const container = (spec: MemberSpec): Docker.ContainerOptions => {
      const { words, environment = {} } = this.#system.invocation(spec, this.#plan);
      const [program, ...rest] = this.#packed.command;
      return {
        ...this.#casing(node),
        Entrypoint: [program as string],
        Cmd: [...rest, ...words],
        Env: Object.entries(environment).map(([name, value]) => `${name}=${value}`),
      };
    };
    return new ContainerMember({ docker: this.#docker, container }, options);
  }

  /** What all containers of a member have in common. */
  #casing(node: NodeId) {
    return {
      name: this.#name(node),
      Image: this.#image,
      Labels: this.#labels,
      HostConfig: {
        NetworkMode: `container:${this.#name(node, "anchor")}`,
        Binds: [`${this.#disks?.path(node) ?? this.#name(node)}:${VOLUME}`],
      },
    };
  }

  #volume(node: NodeId): Volume {
    return {
      docker: this.#docker,
      name: this.#name(node),
      labels: labelsOf(this.#custody.mark),
      shell: { ...this.#casing(node), Entrypoint: ["sleep"], Cmd: [] },
      directory: this.directory(node),
    };
  }

  nft(words: readonly string[]): Promise<string> {
    return this.#atSwitch(["nft", ...words]);
  }

  #atSwitch(words: readonly string[]): Promise<string> {
    return execute(this.#docker, this.#switch as Docker.Container, words);
  }

  /** The relay is a process of the tester's in the network of one more container that does nothing. */
  async #junction(): Promise<Junction> {
    const relay = this.#host(RELAY);
    const container = await this.#idle(this.#name("relay"), { NetworkMode: this.#name() }, relay);
    const { Pid } = (await container.inspect()).State;
    return {
      mark: this.#custody.mark,
      bridge: this.#bridge,
      address: this.tester,
      run: (words) => this.#atSwitch(words),
      relay,
      there: ["nsenter", `--net=/proc/${Pid}/ns/net`, "--"],
    };
  }

  async reset(node: NodeId, address?: string): Promise<number> {
    const anchor = this.#anchors.get(node) as Docker.Container;
    const whose = address === undefined ? [] : ["dst", address];
    const gone = await execute(this.#docker, anchor, ["ss", "-K", "-H", "-t", ...whose]);
    return gone.split("\n").filter((line) => line !== "").length;
  }

  /** The reaper does it. */
  async close(): Promise<void> {
    this.#tunnel?.close();
    await this.#custody.close();
  }

  get #labels(): { readonly [name: string]: string } {
    return { ...labelsOf(this.#custody.mark), [TOOLS]: this.#tools };
  }

  #name(...parts: readonly string[]): string {
    return [nameOf(this.#custody.mark), ...parts].join("-");
  }

  async #build(): Promise<void> {
    const { image, files } = this.#packed;
    this.#tools = await imageWith(
      this.#docker,
      { ...files, [GATE]: program("cluster/docker/gate") },
      this.#plan.docker.baseImage,
      join(this.#custody.directory, "image"),
    );
    this.#image = image === undefined ? this.#tools : (await present(this.#docker, image)).name;
    await this.#drawNetwork();
    const { name, value } = LONGEST_RETRANSMISSION;
    const known = fs.existsSync(`/proc/sys/${name.replaceAll(".", "/")}`);
    await Promise.all([
      ...this.#nodes.map(async (node) => {
        if (this.#disks === undefined) await makeVolume(this.#volume(node));
        const anchor = await this.#idle(
          this.#name(node, "anchor"),
          {
            NetworkMode: this.#name(),
            CapAdd: ["NET_ADMIN"],
            ...(known ? { Sysctls: { [name]: value } } : {}),
          },
          this.address(node),
        );
        this.#anchors.set(node, anchor);
      }),
      (async () => {
        this.#switch = await this.#idle(this.#name("switch"), {
          NetworkMode: "host",
          CapDrop: ["ALL"],
          CapAdd: ["NET_ADMIN"],
        });
        await this.nft([this.firewall.empty()]);
      })(),
    ]);
    const own = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses);
    if (!own.some(({ address }) => address === this.tester)) await this.#dig();
  }

  async #dig(): Promise<void> {
    const { name, ports } = this.#system;
    if (ports === undefined)
      throw new UsageError(
        `containers of this Docker daemon can be reached through it only, and system ${name} does not say at which ports: give it \`ports\``,
      );
    const gate = await converse(this.#docker, this.#switch as Docker.Container, ["node", GATE]);
    const members = new Map(this.#nodes.map((node) => [node, this.address(node)]));
    this.#tunnel = await Tunnel.open(gate, { members, ports });
  }

  /** A container that does nothing by itself. */
  async #idle(
    name: string,
    host: Docker.ContainerOptions["HostConfig"],
    address?: string,
  ): Promise<Docker.Container> {
    const [program, ...words] = FOREVER as [string, ...string[]];
    const container = await this.#docker.createContainer({
      name,
      Image: this.#tools,
      Entrypoint: [program],
      Cmd: words,
      Labels: this.#labels,
      HostConfig: host,
      ...(address === undefined
        ? {}
        : {
            NetworkingConfig: {
              EndpointsConfig: { [host.NetworkMode]: { IPAMConfig: { IPv4Address: address } } },
            },
          }),
    });
    await container.start();
    return container;
  }

  /** Draws a free network: the daemon does not give the same addresses twice. */
  async #drawNetwork(): Promise<void> {
    let refusal: unknown;
    for (let network = 0; network < NETWORKS; network++) {
      try {
        const { id } = await this.#docker.createNetwork({
          Name: this.#name(),
          Driver: "bridge",
          Internal: true,
          Labels: labelsOf(this.#custody.mark),
          IPAM: {
            Config: [{ Subnet: `10.214.${network}.0/24`, Gateway: `10.214.${network}.${TESTER}` }],
          },
        });
        this.#network = network;
        this.#bridge = `br-${id.slice(0, 12)}`;
        return;
      } catch (error) {
        refusal = error;
        if (!/overlap/i.test((error as Error).message)) throw error;
      }
    }
    throw new Error("all networks of 10.214.0.0/16 are in use", { cause: refusal });
  }
}
