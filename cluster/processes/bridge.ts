/**
 * The network namespaces of the nodes, joined by a bridge in a further namespace. A firewall and a packet relay inject
 * link faults there.
 */
import { execFile } from "node:child_process";
import fs from "node:fs";
import { promisify } from "node:util";
import type { NodeId } from "../../core/history/op.ts";
import { MARK } from "../real/host/mark.ts";
import { Firewall } from "../real/network/firewall.ts";
import { type Detour, FirewallLinks, type Switch } from "../real/network/firewall-links.ts";
import { startHere, TunnelDetour } from "../real/network/packet-tunnel.ts";
import { quoted } from "../shell.ts";
import type { Fabric } from "./fabric.ts";

const execute = promisify(execFile);

/** The namespace of the bridge. */
export const SWITCH = "switch";
/** Caps TCP's back-off, so that a connection recovers soon after a long partition instead of after half a minute. */
const LONGEST_RETRANSMISSION = { file: "/proc/sys/net/ipv4/tcp_rto_max_ms", value: "1000" };
/** The last bytes of addresses. */
const TESTER = 1;
const BRIDGE = 2;
const FIRST_MEMBER = 11;

/** Lines of a shell script that run commands of `ip`, after the words of `where`. */
export function ip(where: readonly string[], commands: readonly string[]): string {
  return [`${quoted([...where, "ip", "-batch", "-"])} <<'END'`, ...commands, "END"].join("\n");
}

/** Rejects with what the command wrote to stderr. */
export async function run(
  [command, ...words]: readonly string[],
  input?: string,
  mark?: string,
): Promise<string> {
  const env = mark === undefined ? process.env : { ...process.env, [MARK]: mark };
  const done = execute(command as string, words, { env });
  // A command that has already ended reports its own error.
  done.child.stdin?.on("error", () => {}).end(input ?? "");
  try {
    return (await done).stdout;
  } catch (error) {
    const { stderr, message } = error as Error & { readonly stderr?: string };
    throw new Error(`${[command, ...words].join(" ")}: ${stderr?.trim() || message}`);
  }
}

export abstract class Bridge implements Fabric, Switch {
  readonly firewall = new Firewall("faultline");
  readonly detour: Detour;
  readonly links: FirewallLinks;
  readonly clients: FirewallLinks;
  readonly outage: FirewallLinks;
  protected readonly mark: string;
  /** All nodes that have an address. */
  protected readonly nodes: readonly NodeId[];
  /** The first three bytes of its addresses. */
  protected network = "";

  protected constructor(mark: string, nodes: readonly NodeId[]) {
    this.mark = mark;
    this.nodes = nodes;
    this.detour = new TunnelDetour(async () => ({
      mark,
      bridge: "bridge",
      address: `${this.network}.${BRIDGE}`,
      run: (words) => this.run(this.inside(SWITCH, words)),
      relay: this.tester,
      start: startHere(mark, this.asTester),
    }));
    this.links = new FirewallLinks(this);
    this.clients = this.links;
    this.outage = this.links;
  }

  abstract close(): Promise<void>;

  /** The file of a node's namespace, or of `SWITCH`. */
  protected abstract namespace(what: string): string;

  /** The prefix that runs a command in the tester's network. */
  protected get asTester(): readonly string[] {
    return [];
  }

  get tester(): string {
    return `${this.network}.${TESTER}`;
  }

  address(node: NodeId): string {
    return addressIn(this.network, this.nodes, node);
  }

  inside(node: NodeId, command: readonly string[]): readonly string[] {
    return ["nsenter", `--net=${this.namespace(node)}`, "--", ...command];
  }

  nft(...calls: readonly (readonly string[])[]): Promise<string> {
    const script = calls.map((words) => quoted(["nft", ...words])).join(" && ");
    return this.run(this.inside(SWITCH, ["sh", "-c", script]));
  }

  async reset(node: NodeId, address?: string): Promise<number> {
    const whose = address === undefined ? [] : ["dst", address];
    const gone = await this.runBeside(node, ["ss", "-K", "-H", "-t", ...whose]);
    return gone.split("\n").filter((line) => line !== "").length;
  }

  runBeside(node: NodeId, words: readonly string[]): Promise<string> {
    return this.run(this.inside(node, words));
  }

  protected run(words: readonly string[], input?: string): Promise<string> {
    return run(words, input, this.mark);
  }

  /** Puts `members` on the bridge. The script `preparation` makes the namespaces, and the interface "tester" in `SWITCH`. */
  protected async wire(
    preparation: readonly string[],
    members: readonly NodeId[],
    mtu = 1_500,
  ): Promise<void> {
    const { file, value } = LONGEST_RETRANSMISSION;
    const script = [
      ...preparation,
      ip(this.inside(SWITCH, []), [
        "link add bridge type bridge",
        "link set bridge up",
        `addr add ${this.network}.${BRIDGE}/24 dev bridge`,
        "link set tester master bridge up",
        // The name of a node may be too long for an interface.
        ...members.flatMap((node, i) => [
          `link add n${i + 1} type veth peer name eth0 netns "${this.namespace(node)}"`,
          `link set n${i + 1} master bridge up`,
        ]),
      ]),
      ...members.flatMap((node) => [
        ip(this.inside(node, []), [
          "link set lo up",
          `addr add ${this.address(node)}/24 dev eth0`,
          `link set eth0 mtu ${mtu} up`,
        ]),
        // In a container it may be read-only.
        ...(fs.existsSync(file)
          ? [quoted(this.inside(node, ["sh", "-c", `echo ${value} > ${file} || :`]))]
          : []),
      ]),
    ];
    await this.run(["sh", "-e"], script.join("\n"));
    await this.nft([this.firewall.empty()]);
  }
}

/** The address of one of `nodes` in a network that begins with these three bytes. */
export function addressIn(network: string, nodes: readonly NodeId[], node: NodeId): string {
  const index = nodes.indexOf(node);
  if (index < 0) throw new Error(`no node is called ${node}`);
  return `${network}.${FIRST_MEMBER + index}`;
}
