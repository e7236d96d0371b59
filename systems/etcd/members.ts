/** What is the same for all whose members take etcd's flags and speak its API. */

import type { MemberSpec } from "../../cluster/services/launch.ts";
import type { RealSystem } from "../../cluster/services/program.ts";
import { testCertificate } from "../../cluster/services/tls/certificates.ts";
import type { Endpoint } from "../../core/cluster/endpoint.ts";
import { tlsOf, tlsOptionsOf } from "../../core/cluster/endpoint.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { Plan } from "../../core/plan.ts";
import type { ClientContext } from "../../core/system.ts";
import { ETCD_COMPACTION_SECONDS, lapseOptions } from "../../workloads/etcd/watch/lapse.ts";
import { EtcdClient, ROOT } from "./client/client.ts";
import { ReportingClient } from "./client/reporting.ts";
import { webTokens } from "./flags.ts";
import type { EtcdOptions, EtcdServiceOptions } from "./options.ts";

/** etcd's own. Every member has an address to itself. */
export const CLIENT_PORT = 2379;
const PEER_PORT = 2380;
export const PORTS = [CLIENT_PORT, PEER_PORT];
/** Where a member that speaks TLS also takes plain text, for the `etcdctl` of backups and visits, which has no files. */
export const ETCDCTL_PORT = 2378;

/** The password of every user, once a workload has enabled authentication. */
const PASSWORD = "faultline";

/** The options that decide how the tester reaches a member. */
type Access = Pick<EtcdServiceOptions, "users" | "tls">;

export const hasUsers = ({ users = {} }: Access): boolean => Object.keys(users).length > 0;
export const rootPassword = ({ users }: Access): string => users?.[ROOT]?.password ?? PASSWORD;
export const etcdctlAddress = (address: string, { tls }: Access): string =>
  `${address}:${tls ? ETCDCTL_PORT : CLIENT_PORT}`;

/** The flags with which a command logs in as root, if the options or the workload enable authentication. */
export function rootFlags({ workload, services }: Plan, access: Access = {}): string[] {
  const isEnabled = services === undefined ? ["rights", "api", "lapse"].includes(workload) : hasUsers(access);
  return isEnabled ? ["--user", `${ROOT}:${rootPassword(access)}`] : [];
}

/** With these, `etcdctl` reaches the member as root. */
export const clientDefaults: Required<RealSystem<EtcdOptions & Access>>["clientDefaults"] = ({
  address,
  options,
  plan,
}) => {
  const [flag, login] = rootFlags(plan, options);
  const endpoint = `http://${etcdctlAddress(address, options)}`;
  return { flags: { etcdctl: { "--endpoints": endpoint, ...(flag && login && { [flag]: login }) } } };
};

/** The settings whose effect the workload `lapse` waits for. */
export function lapseFlags({ workload, workloadOptions }: Plan): string[] {
  if (workload !== "lapse") return [];
  const { tokens, tokenTtlSeconds, compaction, retentionSeconds, retentionRevisions, compactionSeconds } =
    lapseOptions(workloadOptions);
  const byRevision = compaction === "revision";
  return [
    ...(tokens === "jwt"
      ? ["--auth-token", webTokens(`${tokenTtlSeconds}s`)]
      : ["--auth-token", "simple", "--auth-token-ttl", String(tokenTtlSeconds)]),
    ...["--auto-compaction-mode", compaction],
    ...["--auto-compaction-retention", byRevision ? String(retentionRevisions) : `${retentionSeconds}s`],
    // Only the built-in store has this flag.
    ...(byRevision && compactionSeconds !== ETCD_COMPACTION_SECONDS
      ? ["--auto-compaction-interval", `${compactionSeconds}s`]
      : []),
  ];
}

export const clientUrl = (address: string): string => `http://${address}:${CLIENT_PORT}`;
export const peerUrl = (address: string): string => `http://${address}:${PEER_PORT}`;

/** The flags that name the member and its peers. */
export function founderFlags({ name, address, directory, cluster }: MemberSpec): string[] {
  return [
    ...["--name", name, "--data-dir", directory, "--initial-advertise-peer-urls", peerUrl(address)],
    ...["--initial-cluster", cluster.map((peer) => `${peer.name}=${peerUrl(peer.address)}`).join(",")],
  ];
}

/** Like `founderFlags`, with the addresses at which it listens. */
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

/** With `ownMember`, the user has configured the member, and the system's options are not etcd's. */
export interface MemberContext extends ClientContext {
  readonly ownMember?: {
    readonly port: number;
    readonly user?: string | undefined;
    readonly password?: string | undefined;
  };
}

/** A client for administration. With users, the service's own certificate would name one who may do too little. */
export function connect(context: MemberContext): EtcdClient {
  const { address, endpoint, timeout, network } = context;
  if (endpoint !== undefined) return clientAt(endpoint, timeout);
  const access: Access = context.ownMember ? {} : Object(context.options);
  const { port = CLIENT_PORT, user, password = rootPassword(access) } = context.ownMember ?? {};
  return new EtcdClient(`${address}:${port}`, {
    timeout,
    // A login is slow, and without a user the client logs in as root only where it must.
    user: user === ROOT ? undefined : user,
    password,
    tls: access.tls && hasUsers(access) ? tlsOptionsOf(testCertificate(ROOT)) : tlsOf(context),
    isSimulated: network !== undefined,
  });
}

/** A client for an endpoint of a cluster that somebody else runs. */
export function clientAt(
  { url, user, password = "", tls }: Pick<Endpoint, "url" | "user" | "password" | "tls">,
  timeout: Nanos,
): EtcdClient {
  // Under a scheme that it does not know, URL keeps the ports 80 and 443.
  const { host } = new URL(`x${url}`);
  return new EtcdClient(host, { timeout, tls, ...(user !== undefined && { user, password }) });
}

/** A workload's client, which reports what it sees to faults that wait for it. */
export function clientOf(context: MemberContext): EtcdClient {
  const { address, endpoint, timeout, network } = context;
  if (endpoint !== undefined) return clientAt(endpoint, timeout);
  const { port = CLIENT_PORT, password, user = password && ROOT } = context.ownMember ?? {};
  const options = {
    timeout,
    user,
    password: password ?? PASSWORD,
    tls: tlsOf(context),
    isSimulated: network !== undefined,
  };
  return new ReportingClient(`${address}:${port}`, options, context);
}
