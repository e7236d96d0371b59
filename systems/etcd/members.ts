/** What is the same for all whose members take etcd's flags and speak its API. */

import type { Control, MemberSpec, Membership } from "../../cluster/real/system.ts";
import type { Json, Nanos } from "../../core/history/op.ts";
import type { Plan } from "../../core/plan.ts";
import { EtcdClient } from "./client/client.ts";
import { ROOT } from "./client/logins.ts";
import { ClusterService, MaintenanceService } from "./protocol/generated/rpc.ts";

/** etcd's own. Every member has an address to itself. */
const CLIENT_PORT = 2379;
const PEER_PORT = 2380;
export const PORTS = [CLIENT_PORT, PEER_PORT];

/** Of every user, once a workload has switched authentication on. */
const PASSWORD = "faultline";

/** For a command that has to be root then. */
export function rootFlags({ workload }: Plan): string[] {
  return workload === "rights" ? ["--user", `${ROOT}:${PASSWORD}`] : [];
}

export const clientUrl = (address: string): string => `http://${address}:${CLIENT_PORT}`;
export const peerUrl = (address: string): string => `http://${address}:${PEER_PORT}`;

/** Who the member is, and whom it knows. */
export function founderFlags({ name, address, directory, cluster }: MemberSpec): string[] {
  return [
    ...["--name", name, "--data-dir", directory, "--initial-advertise-peer-urls", peerUrl(address)],
    ...["--initial-cluster", cluster.map((peer) => `${peer.name}=${peerUrl(peer.address)}`).join(",")],
  ];
}

/** The same, and where it listens. */
export function memberFlags(member: MemberSpec): string[] {
  const { address, listen = address, founding } = member;
  return [
    ...founderFlags(member),
    ...["--listen-client-urls", clientUrl(listen), "--advertise-client-urls", clientUrl(address)],
    ...["--listen-peer-urls", peerUrl(listen)],
    ...["--initial-cluster-state", founding ? "new" : "existing"],
    // At the default cost, each login takes a core for a tenth of a second.
    ...["--bcrypt-cost", "4"],
  ];
}

export function connect(address: string, timeout: Nanos): EtcdClient {
  return new EtcdClient(`${address}:${CLIENT_PORT}`, { timeout, password: PASSWORD });
}

export class EtcdControl implements Control {
  readonly #client: EtcdClient;
  readonly members: Membership;

  constructor(address: string, timeout: Nanos) {
    this.#client = connect(address, timeout);
    this.members = membership(this.#client);
  }

  /** A lease that nothing hangs on. */
  async probe(): Promise<void> {
    const { id } = await this.#client.request({ kind: "lease-grant", id: "0", ttl: 60 });
    await this.#client.request({ kind: "lease-revoke", id });
  }

  async leads(): Promise<number | undefined> {
    const { header, leader, raftTerm } = await this.#client.ask(MaintenanceService.status, {});
    return leader !== 0n && leader === header?.memberId ? Number(raftTerm) : undefined;
  }

  async progress() {
    const { raftIndex, raftAppliedIndex } = await this.#client.ask(MaintenanceService.status, {});
    return { committed: Number(raftIndex), applied: Number(raftAppliedIndex) };
  }

  async compact(keep: number): Promise<Json> {
    const { header } = await this.#client.request({ kind: "range", key: "\0", countOnly: true });
    const revision = header.revision - keep;
    if (revision < 1) return "nothing to compact";
    await this.#client.request({ kind: "compact", revision });
    return { revision };
  }

  async defragment(): Promise<Json> {
    const { dbSize: before } = await this.#client.ask(MaintenanceService.status, {});
    await this.#client.ask(MaintenanceService.defragment, {});
    const { dbSize: after } = await this.#client.ask(MaintenanceService.status, {});
    return { before: Number(before), after: Number(after) };
  }

  close(): void {
    this.#client.close();
  }
}

function membership(client: EtcdClient): Membership {
  return {
    async list() {
      const { members } = await client.ask(ClusterService.memberList, { linearizable: true });
      return members.map(({ ID, peerURLs, isLearner }) => ({
        id: String(ID),
        address: new URL(peerURLs[0] as string).hostname,
        learner: isLearner,
      }));
    },
    async add(address, isLearner) {
      const added = await client.ask(ClusterService.memberAdd, { peerURLs: [peerUrl(address)], isLearner });
      return String(added.member?.ID);
    },
    async promote(id) {
      await client.ask(ClusterService.memberPromote, { ID: BigInt(id) });
    },
    async remove(id) {
      await client.ask(ClusterService.memberRemove, { ID: BigInt(id) });
    },
    async transferLeader(to) {
      await client.ask(MaintenanceService.moveLeader, { targetID: BigInt(to) });
    },
  };
}
