/**
 * The network of a run. One container, the *switch*, has a bridge that all hosts are plugged into, and the firewall on
 * it. A host's interface belongs to another container, its *anchor*, so it stays while the node is killed
 * and started. Nothing is changed outside these containers, so a rootless daemon can do all of it.
 * Each of these containers runs only a shell, which takes the tester's commands.
 *
 * The switch's own interface is a port of the bridge too: a tester on the daemon's machine comes in by it.
 */
import { networkInterfaces } from "node:os";
import type { Duplex } from "node:stream";
import type Docker from "dockerode";
import { UsageError } from "../../../core/usage-error.ts";
import type { StandaloneProgram } from "../../installation.ts";
import { Firewall } from "../../real/network/firewall.ts";
import type { Switch } from "../../real/network/firewall-links.ts";
import { DETOUR_TRIAL, type Junction, TunnelDetour } from "../../real/network/packet-tunnel.ts";
import { Tunnel } from "../../real/network/tunnel/tunnel.ts";
import { quoted } from "../../shell.ts";
import { within } from "../../within.ts";
import { reasonOf, startWithInput } from "../daemon/engine.ts";
import { HelperWatch, type Loss } from "../daemon/helper-watch.ts";
import { labelsOf, nameOf } from "../daemon/labels.ts";
import type { Daemon } from "../daemon/survey.ts";
import { runScript } from "./scripts.ts";
import { Shell } from "./shell.ts";

/** Networks of runs: 10.214.0.0/24 up to 10.214.255.0/24. */
const NETWORKS = 256;
/** Addresses within one. The gateway is the daemon's machine. */
const [GATEWAY, SWITCH, RELAY, GATE, FIRST_HOST] = [1, 2, 3, 4, 11];
const BRIDGE = "switch";
/** How long the switch may take to show that it lives. */
const SWITCH_MS = 1_000;
/** How Docker and Podman say that a subnet is taken. */
const TAKEN = /overlap|already used|already in use/i;
/** So that a connection that was cut for long is used again soon after: half a minute of TCP's back-off would go by. */
const LONGEST_RETRANSMISSION = { name: "net.ipv4.tcp_rto_max_ms", value: "1000" };

/** Shell code that prints what a node may leave behind in its anchor: connections, and changes of shared files. */
const TRACES = [
  "ss -H -t state connected",
  'for file in hosts hostname resolv.conf; do while read -r line; do echo "$line"; done < /etc/$file; echo "$line"; done',
];

export interface Host {
  readonly name: string;
  readonly hostname: string;
  /** More names that resolve to it. */
  readonly aliases: readonly string[];
  /** More lines of its /etc/hosts, as NAME:ADDRESS. */
  readonly extraHosts?: readonly string[];
  /** The sysctls of its network namespace. */
  readonly sysctls?: { readonly [name: string]: string };
}

/** The switch or an anchor. */
interface Helper {
  readonly name: string;
  readonly container: Docker.Container;
  readonly shell: Shell;
}

export class RunNetwork implements Switch {
  readonly firewall: Firewall;
  readonly detour: TunnelDetour = new TunnelDetour(() => this.#junction());
  readonly #watch = new HelperWatch();
  #lost: Loss | undefined;
  #listener = (_loss: Loss): void => {};
  readonly #docker: Docker;
  readonly #engine: Daemon["engine"];
  readonly #mark: string;
  readonly #image: string;
  readonly #hosts: readonly Host[];
  readonly #anchors = new Map<string, Helper>();
  /** The standard streams of our programs in containers. */
  readonly #scripts: Duplex[] = [];
  /** The first three bytes of its addresses. */
  #subnet = "";
  #sysctls: { [name: string]: string } = {};
  #switch!: Helper;
  #relay: Helper | undefined;
  #tunnel: Tunnel | undefined;
  /** What `TRACES` printed before any node ran. */
  #pristine = "";
  #isClosed = false;

  /** `image` is the helper image. */
  constructor(docker: Docker, engine: Daemon["engine"], mark: string, image: string, hosts: readonly Host[]) {
    this.#docker = docker;
    this.#engine = engine;
    this.#mark = mark;
    this.#image = image;
    this.#hosts = hosts;
    this.firewall = new Firewall(nameOf(mark));
    void this.#watch.lost.then(async (loss) => {
      // The anchors end with the switch, which is then the one to name.
      const blamed = this.#switch.shell.run("true").then(
        () => loss,
        (): Loss => ({ container: this.#switch.name }),
      );
      this.#lost = (await within(SWITCH_MS, blamed)) ?? loss;
      this.#listener(this.#lost);
    });
  }

  /** Calls `listener` with the first loss. It replaces the listener of an earlier run. */
  onLoss(listener: (loss: Loss) => void): void {
    this.#listener = listener;
    if (this.#lost !== undefined) listener(this.#lost);
  }

  /** `ports` are those that programs beside the tester may connect to. */
  async open(ports: readonly number[]): Promise<void> {
    await this.#drawSubnet();
    this.#switch = await this.#helper("switch", SWITCH, { Labels: labelsOf(this.#mark, "switch") });
    const { name, value } = LONGEST_RETRANSMISSION;
    const known = await this.#switch.shell.run(
      `ip link add name ${BRIDGE} type bridge`,
      "ip address flush dev eth0",
      `ip link set eth0 master ${BRIDGE}`,
      `ip address add ${this.#at(SWITCH)}/24 dev ${BRIDGE}`,
      `ip link set ${BRIDGE} address 02:00:00:00:00:02 up`,
      `if [ -e /proc/sys/${name.replaceAll(".", "/")} ]; then echo yes; fi`,
    );
    if (known === "yes") this.#sysctls = { [name]: value };
    await Promise.all(this.#hosts.map((host, i) => this.#anchor(host, FIRST_HOST + i)));
    await this.#plug(this.#hosts.map((_, i) => FIRST_HOST + i));
    this.#pristine = await this.#inAnchors(...TRACES);
    const own = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses);
    if (own.some(({ address }) => address === this.#at(GATEWAY))) return;
    // Packet faults catch a packet as it enters a port of the bridge, which the switch's own packets never do.
    const anchor = await this.#anchor({ name: "/gate", hostname: "gate", aliases: [] }, GATE);
    await this.#plug([GATE]);
    const gate = await this.#script(anchor, "cluster/real/network/tunnel/gate");
    this.#tunnel = await Tunnel.open(
      gate,
      this.#hosts.map(({ name }) => this.address(name)),
      ports,
    );
  }

  /** Clears the network after a run that has healed its faults. Returns whether the network is as `open` left it. */
  async renew(): Promise<boolean> {
    if (this.#isClosed || this.#watch.hasLost) return false;
    await this.nft([`delete table ${this.firewall.table}`]);
    return (await this.#inAnchors("ss -K -t state connected > /dev/null", ...TRACES)) === this.#pristine;
  }

  /** Sets up the firewall and, if asked to, tries what delaying packets takes. Returns what the kernel lacks. */
  async prepareFaults(packets: boolean): Promise<NonNullable<Daemon["cannot"]>> {
    const fails = (attempt: Promise<unknown>) => attempt.then(() => false).catch(() => true);
    if (await fails(this.nft([this.firewall.empty()]))) {
      const links = "the daemon's kernel has no nftables for bridges: modprobe nf_tables there";
      return { links, packets: links };
    }
    const trial = [...DETOUR_TRIAL, "nft delete table netdev attempt", "ip link delete attempt"];
    if (!packets || this.#relay !== undefined) return {};
    if (!(await fails(this.#switch.shell.run(...trial)))) {
      // Now, or the first fault would spend its time on it.
      await this.#relayAnchor();
      return {};
    }
    return {
      packets:
        "the daemon's kernel has no VXLAN, or nftables without fwd: modprobe vxlan nft_fwd_netdev there",
    };
  }

  /** The address of a host, by any of its names. */
  address(name: string): string {
    const index = this.#hosts.findIndex((host) => namesOf(host).includes(name));
    if (index < 0) throw new Error(`no node or service is called ${name}`);
    return this.#at(FIRST_HOST + index);
  }

  /** The address at which the tester reaches a host. */
  reach(name: string): string {
    return this.#tunnel?.reach(this.address(name)) ?? this.address(name);
  }

  /** A command of the tester's machine, so that it reaches the hosts that it names. */
  async reroute(words: readonly string[]): Promise<readonly string[]> {
    return this.#tunnel?.reroute(words) ?? words;
  }

  /** The network mode of a container that is to be this host. */
  modeOf(name: string): string {
    return `container:${this.#anchors.get(name)?.container.id}`;
  }

  /** Whether the tester is outside the daemon's network, as with a daemon in a virtual machine. */
  get hasTunnel(): boolean {
    return this.#tunnel !== undefined;
  }

  get tester(): string {
    return this.#at(this.#tunnel === undefined ? GATEWAY : GATE);
  }

  nft(...calls: readonly (readonly string[])[]): Promise<string> {
    return this.#switch.shell.run(...calls.map((words) => quoted(["nft", ...words])));
  }

  runBeside(name: string, words: readonly string[]): Promise<string> {
    return (this.#anchors.get(name) as Helper).shell.run(quoted(words));
  }

  async reset(name: string, address?: string): Promise<number> {
    const whose = address === undefined ? [] : ["dst", address];
    const gone = await this.runBeside(name, ["ss", "-K", "-H", "-t", ...whose]);
    return gone.split("\n").filter((line) => line !== "").length;
  }

  /** The reaper removes the rest. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#watch.close();
    this.#tunnel?.close();
    // The daemon may keep them open after their containers are gone, and they would keep this process alive.
    for (const streams of this.#scripts) streams.destroy();
  }

  async #script(
    { name, container }: Helper,
    path: StandaloneProgram,
    words: readonly string[] = [],
  ): Promise<Duplex> {
    const streams = this.#own(await runScript(this.#docker, container, path, words));
    this.#watch.program(name, streams);
    return streams;
  }

  /** After a failed boot, a container may finish its start when the network is closed already. */
  #own(streams: Duplex): Duplex {
    if (this.#isClosed) streams.destroy();
    this.#scripts.push(streams);
    return streams;
  }

  async #inAnchors(...lines: readonly string[]): Promise<string> {
    const outputs = this.#hosts.map(({ name }) => this.#anchors.get(name)?.shell.run(...lines));
    return (await Promise.all(outputs)).join("\n");
  }

  #at(number: number): string {
    return `${this.#subnet}.${number}`;
  }

  /**
   * Its interface ends in the switch, which is process 1 to it. Joining the daemon's network would take most of the time
   * of its start. Under Podman it joins all the same, or Podman would not hand its /etc/hosts on.
   */
  async #anchor({ name, hostname, extraHosts = [], sysctls = {} }: Host, number: number): Promise<Helper> {
    const hosts = this.#hosts.flatMap((host) =>
      namesOf(host).map((each) => `${each}:${this.address(host.name)}`),
    );
    const joins = this.#engine === "Podman";
    const anchor = await this.#helper(`anchor${number}`, joins ? number : undefined, {
      Hostname: hostname,
      Labels: labelsOf(this.#mark, "anchor"),
      HostConfig: {
        PidMode: `container:${this.#switch.container.id}`,
        ExtraHosts: [...extraHosts, ...hosts],
        Sysctls: { ...this.#sysctls, ...forLaterInterface(sysctls) },
      },
    });
    await anchor.shell.run(
      // The daemon removes only eth0, so under another name its peer would stay on the machine after the run.
      ...(joins ? ["ip link delete eth0"] : []),
      `ip link add eth0 type veth peer name port${number} netns 1`,
      `ip address add ${this.#at(number)}/24 dev eth0`,
      "ip link set eth0 up",
    );
    this.#anchors.set(name, anchor);
    return anchor;
  }

  async #plug(numbers: readonly number[]): Promise<void> {
    await this.#switch.shell.run(...numbers.map((number) => `ip link set port${number} master ${BRIDGE} up`));
  }

  /** The relay runs in one more anchor. */
  async #relayAnchor(): Promise<Helper> {
    if (this.#relay === undefined) {
      this.#relay = await this.#anchor({ name: "", hostname: "relay", aliases: [] }, RELAY);
      await this.#plug([RELAY]);
    }
    return this.#relay;
  }

  async #junction(): Promise<Junction> {
    const anchor = await this.#relayAnchor();
    return {
      mark: this.#mark,
      bridge: BRIDGE,
      address: this.#at(SWITCH),
      run: (words) => this.#switch.shell.run(quoted(words)),
      relay: this.#at(RELAY),
      start: (path, words) => this.#script(anchor, path, words),
    };
  }

  /** With a `number`, it has that address in the daemon's network. */
  async #helper(
    role: string,
    number: number | undefined,
    options: Docker.ContainerCreateOptions,
  ): Promise<Helper> {
    const network = nameOf(this.#mark);
    const name = `${network}.${role}`;
    const container = await this.#docker.createContainer({
      ...options,
      name,
      Image: this.#image,
      Entrypoint: Shell.COMMAND.slice(0, 1),
      Cmd: Shell.COMMAND.slice(1),
      OpenStdin: true,
      StopSignal: "SIGKILL",
      HostConfig: {
        ...options.HostConfig,
        NetworkMode: number === undefined ? "none" : network,
        CapAdd: ["NET_ADMIN"],
      },
      ...(number !== undefined && {
        NetworkingConfig: {
          EndpointsConfig: { [network]: { IPAMConfig: { IPv4Address: this.#at(number) } } },
        },
      }),
    });
    const shell = new Shell(this.#own(await startWithInput(this.#docker, container)));
    this.#watch.container(this.#docker, name, container);
    return { name, container, shell };
  }

  /** The daemon does not give the same addresses twice. */
  async #drawSubnet(): Promise<void> {
    const own = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses);
    for (let i = 0; i < NETWORKS; i++) {
      this.#subnet = `10.214.${i}`;
      // This machine may have it from another daemon.
      if (own.some(({ address }) => address.startsWith(`${this.#subnet}.`))) continue;
      try {
        await this.#docker.createNetwork({
          Name: nameOf(this.#mark),
          Driver: "bridge",
          Internal: true,
          Labels: labelsOf(this.#mark),
          IPAM: { Driver: "default", Config: [{ Subnet: `${this.#at(0)}/24`, Gateway: this.#at(GATEWAY) }] },
        });
        return;
      } catch (error) {
        if (!TAKEN.test(reasonOf(error))) throw error;
      }
    }
    throw new UsageError("all networks of 10.214.0.0/16 are in use: docker network prune");
  }
}

function namesOf({ name, hostname, aliases }: Host): string[] {
  return [...new Set([name, hostname, ...aliases])];
}

/** An anchor gets its eth0 only after its start. That interface then takes the settings of `default`. */
function forLaterInterface(sysctls: NonNullable<Host["sysctls"]>): NonNullable<Host["sysctls"]> {
  const own = Object.entries(sysctls).filter(([name]) => name.includes(".conf.eth0."));
  const others = Object.entries(sysctls).filter(([name]) => !name.includes(".conf.eth0."));
  return Object.fromEntries([
    ...others,
    ...own.map(([name, value]) => [name.replace("eth0", "default"), value]),
  ]);
}
