/** Connects to the endpoints and finds out who is behind them: what all checks start from. */

import { tlsFor } from "../../../../cluster/attached/certificates.ts";
import type { Unreachable } from "../../../../cluster/attached/handshake.ts";
import { authorityOf } from "../../../../cluster/attached/targets.ts";
import { MILLISECOND } from "../../../../core/runtime/runtime.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import type { EtcdClient } from "../../../../systems/etcd/client/client.ts";
import { clientAt } from "../../../../systems/etcd/members.ts";
import { ClusterService, MaintenanceService } from "../../../../systems/etcd/protocol/generated/rpc.ts";
import { ApiError } from "../../../../workloads/etcd/client/api.ts";
import type { Bytes } from "../../../../workloads/etcd/client/request.ts";
import { distinct } from "../figures.ts";
import { isDenied, type Missing, NotChecked, remedyFor } from "../finding.ts";
import { type Access, type Endpoint, type PreflightOptions, parseEndpoint } from "../options.ts";
import { handshake, type TlsFacts } from "./handshake.ts";
import { fetchText } from "./metrics.ts";

/** Ids are hexadecimal, as etcdctl prints them. */
export interface Member {
  readonly id: string;
  /** Unique: its id if it has never started, and with its id if another has the same. */
  readonly name: string;
  readonly started: boolean;
  readonly learner: boolean;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
}

export interface NodeStatus {
  readonly id: string;
  readonly clusterId: string;
  readonly version: string;
  /** "0" for none. */
  readonly leader: string;
  readonly term: number;
  readonly learner: boolean;
  readonly dbBytes: number;
  readonly usedBytes: number;
  /** 0 before etcd 3.6. */
  readonly quotaBytes: number;
  readonly alarms: readonly string[];
}

/** An endpoint that responds. */
interface Contact {
  readonly endpoint: Endpoint;
  readonly connection: EtcdClient;
  readonly tls: TlsFacts | undefined;
  readonly status: NodeStatus;
}

export interface Node extends Contact {
  readonly name: string;
  /** A linearizable read; learners serve none. */
  readonly read: { readonly revision: number } | { readonly error: string } | undefined;
  /** Empty where the client port serves none. */
  readonly metrics: string;
}

export interface Silent extends Unreachable {
  readonly url: string;
}

export interface Cluster {
  readonly id: string;
  readonly members: readonly Member[];
  /** One for each member that was reached. */
  readonly nodes: readonly Node[];
  /** All endpoints that respond, also those of other clusters. */
  readonly contacts: readonly Contact[];
  readonly silent: readonly Silent[];
  /** Whether the endpoints are the pods of a StatefulSet, behind port-forwards. */
  readonly hasPods?: boolean | undefined;
}

const hex = (id: bigint): string => id.toString(16);

/** `key` is read; `opened` gets each connection, to close it. Throws UsageError if there is nothing to examine. */
export async function survey(
  options: PreflightOptions,
  key: Bytes,
  opened: (connection: EtcdClient) => void,
): Promise<Cluster> {
  const { endpoints, access } = options;
  const reached = await Promise.all(endpoints.map((endpoint) => contact(endpoint, access, opened)));
  const given = reached.filter(responds);
  // Where endpoints belong to several clusters, the one with most of them is examined.
  const size = ({ status }: Contact) =>
    given.filter((other) => other.status.clusterId === status.clusterId).length;
  const [first] = given.toSorted((a, b) => size(b) - size(a));
  if (first === undefined) throw new UsageError(describeSilence(reached as Silent[]));
  const id = first.status.clusterId;
  const isOurs = ({ status }: Contact) => status.clusterId === id;
  const members = await listMembers(given.filter(isOurs));
  if (options.cluster) {
    const others = members.filter((member) => !given.some(({ status }) => status.id === member.id));
    reached.push(...(await Promise.all(others.map((member) => discover(member, options, opened)))).flat());
  }
  const contacts = reached.filter(responds);
  const nodes = members.flatMap(({ id: member, name }) => {
    const found = contacts.find((each) => isOurs(each) && each.status.id === member);
    return found === undefined ? [] : [examine(found, name, key, access)];
  });
  const silent = reached.filter((each): each is Silent => !responds(each));
  const hasPods = endpoints.some(({ pod }) => pod !== undefined) || undefined;
  return { id, members, nodes: await Promise.all(nodes), contacts, silent, hasPods };
}

/** Nothing is sent yet. */
export function connect({ url: own, host, secure, pod }: Endpoint, access: Access): EtcdClient {
  const url = pod === undefined ? own : `${secure ? "https" : "http"}://${authorityOf(pod.front)}`;
  const { name: user, password } = access.user ?? {};
  return clientAt(
    { url, user, password, tls: secure ? tlsFor(host, access) : undefined },
    access.commandTimeout * MILLISECOND,
  );
}

function responds(reached: Contact | Silent): reached is Contact {
  return "status" in reached;
}

async function contact(
  endpoint: Endpoint,
  access: Access,
  opened: (connection: EtcdClient) => void,
): Promise<Contact | Silent> {
  const { url } = endpoint;
  const shaken = await handshake(endpoint, access);
  if ("problem" in shaken) return { url, ...shaken };
  const { user } = access;
  let connection = connect(endpoint, access);
  opened(connection);
  const noLogin = await (user &&
    connection.logIn(user.name, user.password).then(
      () => undefined,
      (error: Error) => error,
    ));
  if (noLogin !== undefined) {
    if (/authentication failed|no password user/.test(noLogin.message))
      throw new UsageError(`${url} refuses the user or the password; check --user and --password`);
    // Authentication is off; or it is a learner, or lacks a quorum, and may still report its status.
    connection = connect(endpoint, { ...access, user: undefined });
    opened(connection);
  }
  try {
    return { endpoint, connection, tls: shaken.tls, status: await statusOf(connection) };
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return { url, ...withoutStatus(error, noLogin), certificate: false };
  }
}

/** Newer releases of etcd report their status only to a user, some only to root. */
function withoutStatus(error: Error, noLogin: Error | undefined): Pick<Silent, "problem" | "remedy"> {
  const problem = `it does not report its status (${error.message})`;
  if (!isDenied(error))
    return { problem, remedy: "check that this is etcd's client port, and the member's log" };
  if (noLogin === undefined) return { problem, remedy: "give a --user with the role root" };
  return {
    problem: `it reports its status only to a user, and the login failed (${noLogin.message})`,
    remedy: "check that it is a voter and reaches a majority of the members",
  };
}

export async function statusOf(connection: EtcdClient): Promise<NodeStatus> {
  const status = await connection.ask(MaintenanceService.status);
  return {
    id: hex(status.header?.memberId ?? 0n),
    clusterId: hex(status.header?.clusterId ?? 0n),
    version: status.version,
    leader: hex(status.leader),
    term: Number(status.raftTerm),
    learner: status.isLearner,
    dbBytes: Number(status.dbSize),
    usedBytes: Number(status.dbSizeInUse),
    quotaBytes: Number(status.dbSizeQuota),
    alarms: distinct(status.errors.flatMap((error) => /alarm:\s*(\w+)/.exec(error)?.[1] ?? [])),
  };
}

/** One line, in which endpoints that fail alike are named together. */
function describeSilence(silent: readonly Silent[]): string {
  const said = ({ problem, remedy }: Silent) => `${problem}; ${remedy}`;
  const urls = (text: string) => silent.filter((each) => said(each) === text).map(({ url }) => url);
  return distinct(silent.map(said))
    .map((text) => `${urls(text).join(", ")}: ${text}`)
    .join(". ");
}

/** From the voter with the highest term that responds: a member that is cut off has an old list. */
async function listMembers(contacts: readonly Contact[]): Promise<Member[]> {
  const rank = ({ status }: Contact) => 2 * status.term + Number(status.leader === status.id);
  let problem = "learners do not list the members; give the endpoint of a voter";
  for (const { endpoint, connection, status } of contacts.toSorted((a, b) => rank(b) - rank(a))) {
    if (status.learner) continue;
    try {
      const { members } = await connection.ask(ClusterService.memberList, { linearizable: false });
      return members
        .map(({ ID, name, isLearner, peerURLs, clientURLs }) => ({
          id: hex(ID),
          name: uniqueName(name, hex(ID), members),
          started: name !== "",
          learner: isLearner,
          peerUrls: peerURLs,
          clientUrls: clientURLs,
        }))
        .sort((a, b) => a.name.localeCompare(b.name));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      problem = `${endpoint.url} does not list the members (${error.message}); ${remedyFor(error)}`;
    }
  }
  throw new UsageError(problem);
}

/** etcd allows equal names, and checks tell members apart by them. */
function uniqueName(name: string, id: string, all: readonly { readonly name: string }[]): string {
  if (name === "") return id;
  return all.filter((other) => other.name === name).length > 1 ? `${name} (${id})` : name;
}

/** Tries a member's client URLs until one responds. */
async function discover(
  { clientUrls }: Member,
  { endpoints, access }: PreflightOptions,
  opened: (connection: EtcdClient) => void,
): Promise<(Contact | Silent)[]> {
  const tried: Silent[] = [];
  for (const endpoint of clientUrls.flatMap((url) => parseEndpoint(url, false) ?? [])) {
    if (endpoints.some(({ url }) => url === endpoint.url)) continue;
    // Whoever gave only https did not agree to send a password in plain text.
    const exposed = !endpoint.secure && endpoints.every(({ secure }) => secure);
    const reached = await contact(endpoint, exposed ? { ...access, user: undefined } : access, opened);
    if (responds(reached)) return [reached];
    tried.push(reached);
  }
  return tried;
}

async function examine(found: Contact, name: string, key: Bytes, access: Access): Promise<Node> {
  const { endpoint, connection, status } = found;
  const [read, metrics = ""] = await Promise.all([
    status.learner
      ? undefined
      : connection.request({ kind: "range", key }).then(
          ({ header }) => ({ revision: header.revision }),
          (error: Error) => ({ error: error.message }),
        ),
    fetchText(endpoint, access, "/metrics"),
  ]);
  return { ...found, name, read, metrics };
}

/** The nodes that serve this user linearizable reads. Throws NotChecked if there is none. */
export function serving({ nodes }: Cluster): readonly [Node, ...Node[]] {
  const [first, ...rest] = nodes.filter(({ read }) => read !== undefined && "revision" in read);
  if (first !== undefined) return [first, ...rest];
  const [message = "no voter was reached"] = nodes.flatMap(({ read }) =>
    read && "error" in read ? read.error : [],
  );
  throw new NotChecked(
    isDenied({ message }) ? message : `no member serves reads (${message})`,
    remedyFor({ message }),
  );
}

/** Of the started members that are not among `examined`; undefined if there are none. */
export function leftOut(
  { members, hasPods }: Pick<Cluster, "members" | "hasPods">,
  examined: readonly { readonly name: string }[],
  learners: "with learners" | "voters only",
): Missing | undefined {
  const names = members
    .filter(({ started, learner }) => started && (!learner || learners === "with learners"))
    .filter(({ name }) => !examined.some((node) => node.name === name))
    .map(({ name }) => name);
  if (names.length === 0) return undefined;
  return {
    missing: `not examined: ${names.join(", ")}`,
    remedy: hasPods
      ? "each member must be a pod of the StatefulSet, and must respond"
      : "name every member in --endpoints, or add --cluster; each must respond",
  };
}
