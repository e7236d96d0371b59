/** The hosts of a run: reached, taken, and acquainted with each other. */
import { hostname } from "node:os";
import type { SshOptions } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { Channel, PATIENCE } from "../real/channel.ts";
import { newMark } from "../real/host/mark.ts";
import { type Connection, startAgent } from "./bootstrap.ts";
import type { HostCalls, NodeCalls, Survey } from "./protocol.ts";
import { commandFor } from "./transport.ts";

export const UDP_PORT = 14_789;

export class Host {
  readonly name: string;
  /** What the run's processes and directory bear there. */
  readonly mark: string;
  readonly channel: Channel<HostCalls & NodeCalls>;
  readonly survey: Survey;
  readonly #connection: Connection;

  private constructor(
    name: string,
    mark: string,
    connection: Connection,
    channel: Host["channel"],
    survey: Survey,
  ) {
    this.name = name;
    this.mark = mark;
    this.channel = channel;
    this.survey = survey;
    this.#connection = connection;
  }

  /** Rejects with UsageError that names the host. */
  static async open(name: string, options: SshOptions): Promise<Host> {
    const [command, mark] = [commandFor(name, options), newMark()];
    return onHost(name, async () => {
      const connection = await startAgent(command, mark);
      const channel: Host["channel"] = new Channel(connection.child.stdout, connection.child.stdin);
      try {
        return new Host(name, mark, connection, channel, await channel.call("survey"));
      } catch (error) {
        channel.close("it was given up");
        await connection.close();
        throw error;
      }
    });
  }

  /** Resolves when the host has removed all there was of the run, unless it is lost. */
  async close(): Promise<void> {
    await this.channel.call("close").catch(() => undefined);
    this.channel.close("the run is over");
    await this.#connection.close();
  }
}

/** Whatever fails on a host before the run is for the user to fix. */
export async function onHost<T>(name: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw new UsageError(`host ${name}: ${(error as Error).message}`, { cause: error });
  }
}

/** Opens all hosts or none. Rejects with UsageError. */
export async function openHosts(names: readonly string[], options: SshOptions): Promise<Host[]> {
  const results = await Promise.allSettled(names.map((name) => Host.open(name, options)));
  const hosts = results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
  const failure = results.find((result) => result.status === "rejected");
  if (failure === undefined) return hosts;
  await Promise.all(hosts.map((host) => host.close()));
  throw failure.reason;
}

/** Takes the hosts for a run. Gives for each the addresses at which it reaches the others. Rejects with UsageError. */
export async function claimHosts(hosts: readonly Host[], run: string, udpPort: number): Promise<string[][]> {
  const tester = `process ${process.pid} on ${hostname()}`;
  // One by one in a fixed order, so that of two runs which want the same hosts, one gets them all.
  for (const { name, channel, survey } of hosts.toSorted((a, b) => (a.name < b.name ? -1 : 1)))
    await onHost(name, async () => {
      if (survey.unfit !== undefined) throw new Error(survey.unfit);
      if (hosts.length > 1 && survey.lacksOverlay !== undefined) throw new Error(survey.lacksOverlay);
      const holder = await channel.call("claim", { run, tester }, udpPort);
      if (holder?.run === run)
        throw new Error("it is the same machine as another of the hosts; name it once");
      if (holder !== undefined)
        throw new Error(
          `another run has taken it (${holder.tester}); wait for its end, or ${PATIENCE} s if that has lost its connection`,
        );
    });
  const peers = hosts.map((host) => onHost(host.name, () => peersOf(host, hosts, udpPort)));
  // Both ends of a blocked link fail. The first host is reported, whichever notices first.
  await Promise.allSettled(peers);
  return Promise.all(peers);
}

async function peersOf(host: Host, hosts: readonly Host[], udpPort: number): Promise<string[]> {
  const others = hosts.filter((other) => other !== host);
  // Behind NAT, a host does not know the address that it was named by.
  const peers = others.map(({ name, mark, survey }) => ({
    mark,
    addresses: [...survey.addresses, ...(/(?<=^|@)\d+(?:\.\d+){3}$/.exec(name) ?? [])],
  }));
  const found = await host.channel.call("findPeers", peers);
  return found.map((address, i) => {
    if (address !== null) return address;
    throw new Error(
      `it does not reach host ${others[i]?.name} (${peers[i]?.addresses.join(", ") || "no IPv4 address"}); open UDP port ${udpPort} between the hosts, or choose another by --set ssh.udpPort=PORT`,
    );
  });
}
