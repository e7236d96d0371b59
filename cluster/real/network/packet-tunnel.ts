/**
 * Packet faults beyond loss, with only the kernel's own means: packets of faulty links leave the bridge through a
 * tunnel that ends at a process (`relay.ts`), and return through it when they are due.
 */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { Duplex } from "node:stream";
import type { LinkFault } from "../../../core/cluster.ts";
import { program, type StandaloneProgram } from "../../installation.ts";
import { lacksFeature } from "../../privileges.ts";
import { duplexOf } from "../duplex.ts";
import { MARK } from "../host/mark.ts";
import type { AddressPairs } from "./firewall.ts";
import type { Detour } from "./firewall-links.ts";
import type { Order } from "./relay.ts";
import type { Listening } from "./sockets.ts";

const TYPE = "type ipv4_addr . ipv4_addr";
/**
 * A bridge takes the lowest hardware address of its ports. If that changed, hosts that cached the old one would not
 * reach it.
 */
const HIGHEST = "fe:ff:ff:ff:ff:ff";

/** Where packets leave the bridge, and where they go. */
export interface Junction {
  readonly mark: string;
  /** The bridge's device, and an address of its own. */
  readonly bridge: string;
  readonly address: string;
  /** Runs a command where the bridge is. */
  run(words: readonly string[]): Promise<string>;
  /** Where the relay listens. That must be in another network namespace: a tunnel has no end where it begins. */
  readonly relay: string;
  /** Starts a program of this installation there, and gives its standard streams. By default, on this machine. */
  start?(path: StandaloneProgram, words: readonly string[]): Promise<Duplex>;
}

/** The tunnel, which may be among other devices of the machine. */
function tunnelOf(mark: string): string {
  return `fl-${mark}`;
}

/** The table that leads into it, as nft wants it: its family and its name. */
function detourOf(mark: string): string {
  return `netdev faultline-${mark}`;
}

/** Commands that succeed if the kernel has what a detour takes. */
export const DETOUR_TRIAL = [
  "ip link add name attempt type vxlan id 1 dstport 4789",
  `nft '${chain("netdev attempt", "attempt", ["attempt"])}'`,
];

/** Why packets cannot take a detour on this machine; undefined if they can. */
export function lacksDetour(): string | undefined {
  return lacksFeature({
    name: "packet faults",
    programs: ["ip", "bridge", "nft"],
    namespaces: ["net"],
    commands: DETOUR_TRIAL,
    modules: "vxlan nft_fwd_netdev",
  });
}

/** Frames of certain pairs of addresses are handed to the tunnel before the bridge sees them. */
function chain(table: string, tunnel: string, ports: readonly string[]): string {
  return [
    `add table ${table}`,
    `add set ${table} faulty { ${TYPE}; }`,
    `add chain ${table} ingress { type filter hook ingress devices = { ${ports.join(", ")} } priority -300; }`,
    `add rule ${table} ingress ip saddr . ip daddr @faulty fwd to ${tunnel}`,
  ].join("; ");
}

export class TunnelDetour implements Detour {
  readonly #junction: () => Promise<Junction>;
  readonly #faulty = new Map<number, AddressPairs>();
  #built: Promise<Built> | undefined;

  /** The junction is created by `prepare`, or else when the first fault begins. */
  constructor(junction: () => Promise<Junction>) {
    this.#junction = junction;
  }

  /** Builds the tunnel, so that the first fault begins on time. */
  async prepare(): Promise<void> {
    this.#built ??= build(this.#junction);
    await this.#built;
  }

  async add(id: number, pairs: AddressPairs, fault: LinkFault, listening: Listening): Promise<void> {
    await this.prepare();
    const { relay } = (await this.#built) as Built;
    await relay.ask({ id, pairs, fault, listening });
    this.#faulty.set(id, pairs);
    await this.#divert();
  }

  async remove(id: number): Promise<{ readonly [effect: string]: number }> {
    if (!this.#faulty.delete(id)) return {};
    await this.#divert();
    const { relay } = (await this.#built) as Built;
    return relay.ask({ id, over: true });
  }

  /** Tells the kernel which links are faulty now, all at one moment. */
  async #divert(): Promise<void> {
    const { junction } = (await this.#built) as Built;
    const set = `${detourOf(junction.mark)} faulty`;
    const pairs = new Set([...this.#faulty.values()].flat().map((pair) => pair.join(" . ")));
    const elements = [...pairs].join(", ");
    const add = elements === "" ? "" : `; add element ${set} { ${elements} }`;
    await junction.run(["nft", `flush set ${set}${add}`]);
  }
}

interface Built {
  readonly junction: Junction;
  readonly relay: Relay;
}

async function build(where: () => Promise<Junction>): Promise<Built> {
  const junction = await where();
  const { run, mark, bridge, address, relay: remote } = junction;
  const start = junction.start ?? startHere(mark);
  const relay = new Relay(await start("cluster/real/network/relay", [remote, address]));
  const port = await relay.port;
  const listed = JSON.parse(await run(["ip", "-j", "link", "show", "master", bridge]));
  const ports = (listed as readonly { readonly ifname: string }[]).map(({ ifname }) => ifname);
  const tunnel = tunnelOf(mark);
  // Tunnels of several runs may end at one machine, which tells them by their numbers of 24 bits.
  const id = String(Number.parseInt(mark.slice(0, 6), 16));
  const kind = ["type", "vxlan", "id", id, "local", address, "dstport", "4789", "nolearning"];
  // TCP hands over many segments as one, for the network card to cut. Uncut, they are too large for the way back.
  const device = ["name", tunnel, "address", HIGHEST, "gso_max_segs", "1"];
  await run(["ip", "link", "add", ...device, ...kind]);
  const everything = "00:00:00:00:00:00";
  await run(["bridge", "fdb", "append", everything, "dev", tunnel, "dst", remote, "port", port]);
  await run(["ip", "link", "set", tunnel, "master", bridge, "up"]);
  // The bridge sends nothing there, and does not take it for the way to those whose packets come from there.
  const passive = ["learning", "flood", "mcast_flood", "bcast_flood"].flatMap((what) => [what, "off"]);
  await run(["ip", "link", "set", tunnel, "type", "bridge_slave", ...passive]);
  await run(["nft", chain(detourOf(mark), tunnel, ports)]);
  return { junction, relay };
}

/** Starts programs of this installation on this machine, after the words of `prefix`. */
export function startHere(mark: string, prefix: readonly string[] = []): NonNullable<Junction["start"]> {
  return async (path, words) => {
    const [file, ...rest] = [...prefix, process.execPath, program(path), ...words];
    const { stdin, stdout } = spawn(file as string, rest, {
      stdio: ["pipe", "pipe", "ignore"],
      env: { ...process.env, [MARK]: mark },
    });
    return duplexOf(stdout, stdin).on("error", () => {});
  };
}

/** The tester's end of the process. It ends with the run. */
class Relay {
  readonly port: Promise<string>;
  readonly #streams: Duplex;
  readonly #answers: AsyncIterator<string>;

  constructor(streams: Duplex) {
    this.#streams = streams;
    this.#answers = createInterface(streams)[Symbol.asyncIterator]();
    this.port = this.#next();
  }

  async ask(order: Order): Promise<{ readonly [effect: string]: number }> {
    this.#streams.write(`${JSON.stringify(order)}\n`);
    return JSON.parse(await this.#next());
  }

  async #next(): Promise<string> {
    const { value, done } = await this.#answers.next();
    if (done === true) throw new Error("the process that delays packets has ended");
    return value;
  }
}
