/**
 * Lends a network to a run. Creating and removing a network costs about as much as starting the nodes, so each thread
 * of a command keeps its network for its next run. The nodes, their volumes and their clocks are always new.
 */
import type Docker from "dockerode";
import { areLeftoversAllowed, leave } from "../../real/host/leftovers.ts";
import { RunResources } from "../../real/host/resources.ts";
import { REAPER } from "../abilities.ts";
import { hasLeftNetwork } from "../daemon/removal.ts";
import type { Daemon } from "../daemon/survey.ts";
import type { Service } from "../service.ts";
import { type Host, RunNetwork } from "./network.ts";

export interface NetworkLease {
  readonly network: RunNetwork;
  /** Only a network that `isHealed`, and whose nodes have all ended, may serve another run. */
  release(isHealed: boolean): Promise<void>;
}

interface Order {
  readonly docker: Docker;
  readonly engine: Daemon["engine"];
  /** The run's mark. */
  readonly mark: string;
  /** The helper image. */
  readonly image: string;
  readonly services: readonly Service[];
  /** The ports that programs beside the tester may connect to. */
  readonly ports: readonly number[];
}

interface Opened {
  readonly network: RunNetwork;
  /** Equal for runs that need the same network. */
  readonly key: string;
  close(): Promise<unknown>;
}

let spare: Opened | undefined;

export async function leaseNetwork({
  docker,
  engine,
  mark,
  image,
  services,
  ports,
}: Order): Promise<NetworkLease> {
  const hosts = services.map(hostOf);
  const key = JSON.stringify([image, hosts, ports]);
  // With more capabilities, a node could leave routes or firewall rules behind.
  const mayKeep =
    areLeftoversAllowed() && services.every(({ settings }) => !settings.HostConfig?.CapAdd?.length);
  const open = async (): Promise<Opened> => {
    // A network that outlasts its run needs a mark and a reaper of its own.
    const resources = mayKeep ? new RunResources(REAPER) : undefined;
    const network = new RunNetwork(docker, engine, resources?.mark ?? mark, image, hosts);
    const remove = async (): Promise<void> => {
      network.close();
      await resources?.close();
    };
    const close = resources === undefined ? remove : leave(resources.mark, remove);
    await network.open(ports).catch(async (error: unknown) => {
      await close();
      throw error;
    });
    return { network, key, close };
  };
  const opened = (mayKeep && (await takeSpare(key))) || (await open());
  return {
    network: opened.network,
    async release(isHealed) {
      // Node fails an assertion if a tunnel is closed after its container has ended, so no tunnel is left waiting.
      const isReusable = mayKeep && isHealed && !opened.network.hasTunnel;
      if (isReusable && (await hasLeftNetwork(mark).catch(() => false)) && spare === undefined)
        spare = opened;
      else void opened.close();
    },
  };
}

/** Removes a spare network that does not fit, or that still has traces of its last run. */
async function takeSpare(key: string): Promise<Opened | undefined> {
  const taken = spare;
  spare = undefined;
  if (taken?.key === key && (await taken.network.renew().catch(() => false))) return taken;
  void taken?.close();
  return undefined;
}

function hostOf({ name, hostname, aliases, extraHosts = [], sysctls = {} }: Host): Host {
  return { name, hostname, aliases, extraHosts, sysctls };
}
