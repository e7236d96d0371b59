/**
 * A network of its own for each member: network namespaces of the kernel, joined by a bridge in a namespace of the
 * run's own, where a firewall injects the faults of links. The tester joins by an interface of its own. Linux, as root.
 *
 * Nothing of the machine's is changed: its firewall and settings are not touched, and what is added, one interface and
 * some named namespaces, bears the run's mark from the moment it is there. So does every command that adds something:
 * whoever kills the marked processes first, and removes what bears the mark then, leaves nothing.
 */
import fs from "node:fs";
import { networkInterfaces } from "node:os";
import type { NodeId } from "../../core/history/op.ts";
import { hasCapabilities } from "../installation.ts";
import { isOnHost, lacksFeature } from "../privileges.ts";
import { signal } from "../proc.ts";
import { reapAbandoned } from "../real/host/reap.ts";
import { Firewall } from "../real/network/firewall.ts";
import { quoted } from "../shell.ts";
import { Bridge, ip, run, SWITCH } from "./bridge.ts";

/** Networks of runs: 10.213.0.0/24 up to 10.213.255.0/24. */
const NETWORKS = 256;
/** Names of the tester's interface, of its other end until that is moved, and of namespaces; then comes the mark. */
const NEAR = "fl-";
const FAR = "fp-";
const SPACE = "faultline-";
/** Whose interface or namespace it is. */
const OWN = /^(?:fl-|faultline-)([0-9a-f]{12})(?:-|$)/;

/** Why this machine has no namespaces to offer; undefined if it has. */
export function lacksNamespaces(): string | undefined {
  const names = fs.existsSync("/run/netns") ? "/run/netns" : "/run";
  return lacksFeature({
    name: "network namespaces",
    programs: ["ip", "ss", "nft"],
    namespaces: ["net", "mount"],
    commands: [
      // Namespaces get their names there, except on a host. A trial must leave none.
      ...(isOnHost() ? [] : [`if ! [ -w ${names} ]; then echo /run/netns is read-only >&2; false; fi`]),
      "ip link add bridge type bridge",
      "ip link add near type veth peer name far",
      quoted(["nft", new Firewall("faultline").empty()]),
    ],
    modules: "bridge veth nf_tables",
  });
}

export class Namespaces extends Bridge {
  /** Builds the network of the run with this mark. Rejects, with nothing left behind, if the machine does not let it. */
  static async create(nodes: readonly NodeId[], mark: string): Promise<Namespaces> {
    await removeAbandoned();
    const fabric = new Namespaces(mark, nodes);
    try {
      await fabric.#build();
      return fabric;
    } catch (error) {
      await fabric.close();
      throw error;
    }
  }

  async close(): Promise<void> {
    await removeNamespaces(this.mark);
  }

  protected namespace(what: string): string {
    return `/run/netns/${this.#name(what)}`;
  }

  #name(what: string): string {
    return `${SPACE}${this.mark}-${what}`;
  }

  /** Uses few commands, since each one forks the tester's process, which costs more than the command. */
  async #build(): Promise<void> {
    const [near, far] = [NEAR + this.mark, FAR + this.mark];
    await this.run(["ip", "-batch", "-"], `link add ${near} type veth peer name ${far}\nlink set ${near} up`);
    await this.#drawNetwork(near);
    const preparation = ip(
      [],
      [
        ...[SWITCH, ...this.nodes].map((what) => `netns add ${this.#name(what)}`),
        `link set ${far} netns ${this.#name(SWITCH)} name tester`,
        `addr add ${this.tester}/24 dev ${near} noprefixroute`,
      ],
    );
    await this.wire([preparation], this.nodes);
  }

  /** Claims a free network by adding its route, which the kernel allows only once. */
  async #drawNetwork(near: string): Promise<void> {
    const taken = Object.values(networkInterfaces()).flatMap((addresses = []) =>
      addresses.map(({ address }) => address),
    );
    for (let network = 0; network < NETWORKS; network++) {
      if (taken.some((address) => address.startsWith(`10.213.${network}.`))) continue;
      try {
        await this.run(["ip", "route", "add", `10.213.${network}.0/24`, "dev", near]);
      } catch (error) {
        if ((error as Error).message.includes("File exists")) continue;
        throw error;
      }
      this.network = `10.213.${network}`;
      return;
    }
    throw new Error(`all ${NETWORKS} networks of 10.213.0.0/16 are in use`);
  }
}

/** Ends what still runs in the namespaces of the run with this mark, and removes them and its interface. */
export async function removeNamespaces(mark: string): Promise<void> {
  if (!hasCapabilities()) return;
  const names = namespaces().filter((each) => each.startsWith(`${SPACE}${mark}-`));
  for (const name of names) {
    const pids = await run(["ip", "netns", "pids", name]).catch(() => "");
    for (const pid of pids.split("\n").filter((line) => line !== "")) signal(Number(pid), "SIGKILL");
  }
  const removals = [...names.map((name) => `netns del ${name}`), `link del ${NEAR}${mark}`];
  await run(["ip", "-force", "-batch", "-"], removals.join("\n")).catch(() => undefined);
}

/** Removes what runs have left whose reaper is gone as well. */
export async function removeAbandoned(): Promise<void> {
  const names = [...namespaces(), ...fs.readdirSync("/sys/class/net")];
  await reapAbandoned(
    names.flatMap((name) => OWN.exec(name)?.[1] ?? []),
    removeNamespaces,
  );
}

function namespaces(): string[] {
  return fs.existsSync("/run/netns") ? fs.readdirSync("/run/netns") : [];
}
