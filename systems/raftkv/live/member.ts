/**
 * A member of a cluster in this process: the node that the simulator runs, on a real disk, network and clock.
 * Clients reach it through `connect`; whatever speaks to the outside (gRPC) is built on that.
 */
import { resolve } from "node:path";
import type { Json, Nanos } from "../../../core/history/op.ts";
import { type ConnectionHandlers, MILLISECOND } from "../../../core/runtime/runtime.ts";
import { type Connected, connect } from "../node/client.ts";
import { successorOf } from "../node/departure.ts";
import { Node, recoverNode } from "../node/node.ts";
import type { NodeOptions } from "../node/options.ts";
import {
  CLIENT_PORT,
  type ClientMessage,
  clientProtocol,
  PEER_PORT,
  type ServerMessage,
  SNAPSHOT_PORT,
} from "../node/protocol.ts";
import type { Recovered } from "../node/recovery.ts";
import { CorruptLogError } from "../raft/log.ts";
import type { MemberId } from "../raft/message.ts";
import type { TlsFiles } from "./credentials.ts";
import { LiveDisk, makeDirectoryNow } from "./disk.ts";
import { EventLoop } from "./event-loop.ts";
import { hastenFirstElection } from "./first-election.ts";
import { changesToStandAlone, commitChanges } from "./force-new-cluster.ts";
import { foundedId, founders, nodeOf } from "./founding.ts";
import { hexId, type Identity, readIdentity, writeIdentity } from "./identity.ts";
import { ask, askMembers, MEMBERS_LIMIT, MEMBERS_PORT, membersProtocol } from "./join.ts";
import { type JournalSettings, type Observers, observersOf } from "./journal.ts";
import { type DirectoryLock, lockDirectory } from "./lock.ts";
import { LOGGED, type Log } from "./log.ts";
import { Loopback } from "./loopback.ts";
import { MemberMetrics } from "./metrics.ts";
import { LiveNetwork } from "./network.ts";
import { probeRoundTrips } from "./round-trips.ts";
import { LiveRuntime } from "./runtime.ts";

/** Requests are far smaller; an entry, or a frame of a snapshot, may be as long as a request. */
const MESSAGE_LIMIT = 64 << 20;
const CLIENT = `local:${CLIENT_PORT}`;
const PUBLISH_PAUSE_MS = 500;

/** Events that an operator wants to see; the others are for debugging. */
const NOTABLE = new Set([
  ...LOGGED,
  "peer-refused",
  "snapshot-interrupted",
  "become-follower",
  "leader-changed",
  "restored",
]);

export type Tuning = Omit<
  NodeOptions,
  "clusterId" | "member" | "members" | "join" | "peerTransport" | "observer" | "started"
>;

export interface MemberOptions {
  readonly name: string;
  /** Made if it does not exist. */
  readonly dataDirectory: string;
  readonly listenPeerUrls: readonly URL[];
  readonly advertisePeerUrls: readonly string[];
  readonly advertiseClientUrls: readonly string[];
  /** Peer URLs by the member's name: the founders of a new cluster, or whom a new member asks. */
  readonly initialCluster: ReadonlyMap<string, readonly string[]>;
  /** Nobody gave `initialCluster`: it is the member alone, unless the data directory knows better. */
  readonly initialClusterImplied?: boolean;
  readonly initialClusterState: "new" | "existing";
  /** Removes all other members from the cluster that the data directory belongs to. */
  readonly forceNewCluster?: boolean;
  /** Whether it stands for the first election of a new cluster without waiting for a timeout. */
  readonly standsFirst?: boolean;
  /** Set if a tester wants its journal. */
  readonly journal?: JournalSettings;
  readonly token: string;
  readonly peerTls: TlsFiles | undefined;
  readonly tuning: Tuning;
  readonly log: Log;
}

/** A connection to a member in the same process, in the words of the client protocol. */
interface LocalConnection {
  send(message: ClientMessage): void;
  /** Keeps back what the member sends; it stops its watches on this connection while too much waits. */
  pause(): void;
  resume(): void;
  close(): void;
}

export interface LiveMember {
  readonly name: string;
  readonly id: MemberId;
  readonly clusterId: number;
  readonly node: Node;
  readonly log: Log;
  readonly metrics: MemberMetrics;
  /** A connection for whoever speaks to the outside. */
  dial(handlers: ConnectionHandlers<ServerMessage>): LocalConnection;
  /** A client of its own. Without a timeout, a request waits as long as the member lets it. */
  connect(timeout?: Nanos): Connected;
  /** Why it ended: it was stopped, was removed, or cannot go on. */
  readonly ended: Promise<string>;
  /** Hands leadership over, if it has it, and ends. */
  stop(): Promise<void>;
}

/** Recovers a member from its data directory, or makes a new one, and lets it take part. Rejects if it must not. */
export async function startMember(options: MemberOptions): Promise<LiveMember> {
  const { log } = options;
  const directory = resolve(options.dataDirectory);
  makeDirectoryNow(directory);
  const lock = await lockDirectory(directory);
  try {
    const known = readIdentity(directory);
    const identity =
      known === undefined ? await newIdentity(options) : checkIdentity(known, options, directory);
    if (known === undefined) writeIdentity(directory, identity);
    log.info(
      { member: hexId(identity.member), cluster: hexId(identity.clusterId), directory },
      known === undefined ? "new member" : "member comes back",
    );
    return await RunningMember.start(options, identity, directory, lock);
  } catch (error) {
    lock.release();
    throw error;
  }
}

async function newIdentity(options: MemberOptions): Promise<Identity> {
  const { name, initialCluster, initialClusterState, advertisePeerUrls, peerTls, log } = options;
  if (initialClusterState === "new") {
    const members = founders(options);
    const self = members.find((member) => member.name === name);
    if (self === undefined)
      throw new Error(`${name} is not one of the members it is to found a cluster with`);
    return { clusterId: foundedId(options, undefined), member: self.id, name, started: false };
  }
  const others = [...initialCluster].filter(([other]) => other !== name).map(([, urls]) => nodeOf(urls));
  const { clusterId, member } = await askMembers(others, nodeOf(advertisePeerUrls), peerTls, log);
  return { clusterId, member, name, started: false };
}

/** A directory with a past says who the member is; flags that describe another one are a mistake. */
function checkIdentity(known: Identity, options: MemberOptions, directory: string): Identity {
  if (options.initialClusterState === "existing") return known;
  const self = founders(options).find((member) => member.name === options.name);
  const whose = `the data directory ${directory} belongs to member ${hexId(known.member)} (${known.name}) of cluster ${hexId(known.clusterId)}`;
  const advice = "give the member a directory of its own, or the flags it was started with";
  const described = foundedId(options, known.origin);
  const knowsCluster = known.started || known.origin !== undefined;
  const { initialClusterImplied, forceNewCluster } = options;
  // Flags that do not say who the founders were.
  const silent = initialClusterImplied === true || forceNewCluster === true || known.expelled !== undefined;
  if (silent && knowsCluster) {
    if (options.name === known.name || self?.id === known.member) return known;
    throw new Error(`${whose}, but --name is ${options.name}: ${advice}`);
  }
  if (known.clusterId !== described && (knowsCluster || initialClusterImplied === true))
    throw new Error(`${whose}, but the flags describe cluster ${hexId(described)}: ${advice}`);
  if (self !== undefined && self.id !== known.member)
    throw new Error(`${whose}, but the flags describe member ${hexId(self.id)} (${self.name}): ${advice}`);
  return known;
}

/** Ids as etcd's tools print them. */
function withHexIds(detail: { readonly [field: string]: Json }): object {
  const { leader, to, from } = detail;
  const hex = (id: Json | undefined) => (typeof id === "number" ? hexId(id) : id);
  return { ...detail, leader: hex(leader), to: hex(to), from: hex(from) };
}

class RunningMember implements LiveMember {
  readonly name: string;
  readonly id: MemberId;
  readonly clusterId: number;
  readonly log: Log;
  readonly metrics: MemberMetrics;
  readonly ended: Promise<string>;
  readonly #options: MemberOptions;
  #identity: Identity;
  readonly #directory: string;
  readonly #lock: DirectoryLock;
  readonly #loop: EventLoop;
  readonly #disk: LiveDisk;
  readonly #observers: Observers | undefined;
  readonly #network: LiveNetwork;
  readonly #runtime: LiveRuntime;
  readonly #loopbacks = new Set<Loopback>();
  #node: Node | undefined;
  #end: (reason: string) => void = () => {};
  #started: () => void = () => {};

  private constructor(options: MemberOptions, identity: Identity, directory: string, lock: DirectoryLock) {
    this.name = options.name;
    this.id = identity.member;
    this.clusterId = identity.clusterId;
    this.log = options.log;
    this.#options = options;
    this.#identity = identity;
    this.#directory = directory;
    this.#lock = lock;
    this.ended = new Promise((resolve) => {
      this.#end = resolve;
    });
    this.#loop = new EventLoop((error) => {
      const { stack = String(error), message } = error as Error;
      this.#exit(
        error instanceof CorruptLogError
          ? `what is durable here contradicts what the cluster says: ${message}`
          : `crashed: ${stack}`,
      );
    });
    this.metrics = new MemberMetrics(() => this.#node, options.tuning);
    this.#disk = new LiveDisk(directory, this.#loop, this.metrics.synced);
    this.#observers = options.journal && observersOf(options.journal, this, this.#disk, () => this.node);
    const node = nodeOf(options.advertisePeerUrls);
    this.#network = new LiveNetwork({
      loop: this.#loop,
      log: this.log,
      self: { clusterId: this.clusterId, member: this.id, node },
      tls: options.peerTls,
      expelled: () => this.#identity.expelled ?? [],
      meter: this.metrics.peer,
      ports: {
        [PEER_PORT]: { limit: MESSAGE_LIMIT, stranger: false },
        [SNAPSHOT_PORT]: { limit: MESSAGE_LIMIT, stranger: false },
        [MEMBERS_PORT]: { limit: MEMBERS_LIMIT, stranger: true },
      },
    });
    this.#runtime = new LiveRuntime({
      node,
      loop: this.#loop,
      disk: this.#disk,
      network: this.#network,
      trace: (kind, detail) => {
        this.#observers?.trace(kind, detail);
        this.log[NOTABLE.has(kind) ? "info" : "debug"](withHexIds(detail), kind);
      },
      exit: (reason) => this.#exit(reason),
    });
  }

  static async start(
    options: MemberOptions,
    identity: Identity,
    directory: string,
    lock: DirectoryLock,
  ): Promise<LiveMember> {
    const member = new RunningMember(options, identity, directory, lock);
    try {
      await member.#network.open(options.listenPeerUrls);
      await member.#boot();
    } catch (error) {
      member.#exit("it could not be started");
      throw error;
    }
    return member;
  }

  get node(): Node {
    return this.#node as Node;
  }

  dial(handlers: ConnectionHandlers<ServerMessage>): LocalConnection {
    const loopback = this.#loopback();
    const connection = loopback.dial(CLIENT, clientProtocol, handlers as ConnectionHandlers<unknown>);
    return {
      send: (message) => connection.send(message),
      pause: () => loopback.pause(),
      resume: () => loopback.resume(),
      close: () => {
        this.#loopbacks.delete(loopback);
        connection.close();
      },
    };
  }

  connect(timeout: Nanos = Number.POSITIVE_INFINITY): Connected {
    const loopback = this.#loopback();
    const client = connect(loopback, this.#runtime, "local", { timeout, bug: "", caller: "member" });
    return {
      request: (request) => client.request(request),
      member: (request) => client.member(request),
      watch: (request, handlers) => client.watch(request, handlers),
      close: () => {
        this.#loopbacks.delete(loopback);
        client.close();
      },
    };
  }

  #loopback(): Loopback {
    const loopback = new Loopback(this.#loop, this.#network.listeners);
    this.#loopbacks.add(loopback);
    return loopback;
  }

  async stop(): Promise<void> {
    await this.#handOver();
    this.#exit("stopped");
    await this.ended;
    // A write that is still on its way would land in the log of the next start in this process.
    await this.#disk.quiet();
  }

  /** Resolves when the node takes part; rejects if it refuses to. */
  async #boot(): Promise<void> {
    const { tuning, initialClusterState } = this.#options;
    if (this.#identity.started && this.#disk.list("wal").length === 0)
      throw new Error(
        `the log of member ${hexId(this.id)} is gone from ${this.#directory}: a member without its log must not vote; remove it from the cluster and add it again`,
      );
    const join = initialClusterState === "existing";
    const started = new Promise<void>((resolve) => {
      this.#started = resolve;
    });
    const options: NodeOptions = {
      ...tuning,
      clusterId: this.clusterId,
      member: this.id,
      members: join ? [] : founders(this.#options),
      join,
      peerTransport: "stream",
      started: this.#started,
      ...this.#observers?.ofNode,
    };
    const recover = () => this.#gradually(recoverNode(this.#disk, options));
    let recovered = await recover();
    if (this.#identity.origin !== undefined && recovered.unsaved)
      throw new Error(
        `the snapshot that ${this.#directory} was restored from is damaged there: restore it again`,
      );
    if (this.#options.forceNewCluster === true && (await this.#standAlone(recovered)))
      recovered = await recover();
    this.#loop.run(() => {
      this.#node = new Node(this.#runtime, options, recovered);
    });
    const refused = this.ended.then((reason) => {
      throw new Error(reason);
    });
    await Promise.race([started, refused]);
    refused.catch(() => {});
    if (!this.#identity.started) writeIdentity(this.#directory, { ...this.#identity, started: true });
    this.#network.listen(MEMBERS_PORT, membersProtocol, (connection) => ({
      message: () =>
        connection.send({
          type: "members",
          clusterId: this.clusterId,
          members: this.node.members(),
          applied: this.node.applied,
        }),
      closed: () => {},
    }));
    const crashed = (error: unknown) => this.#exit(`crashed: ${String(error)}`);
    this.#publish().catch(crashed);
    this.#learnOfRemoval().catch(crashed);
    probeRoundTrips(this.#runtime, this.node, this.metrics);
    if (this.#options.standsFirst) hastenFirstElection(this.#runtime, this.node.raft, tuning);
  }

  /** Removes all other members in the log on disk. False if there are none, or there is no log yet, as in etcd. */
  async #standAlone(recovered: Recovered): Promise<boolean> {
    const changes = recovered.unsaved ? [] : changesToStandAlone(recovered, this.id);
    if (changes.length === 0) return false;
    const removed = changes.map(({ member }) => member.id).filter((id) => id !== this.id);
    // First, so that no crash leaves a member alone that the others may still lead.
    const expelled = [...new Set([...(this.#identity.expelled ?? []), ...removed])];
    this.#identity = { ...this.#identity, expelled };
    writeIdentity(this.#directory, this.#identity);
    const disk = new LiveDisk(this.#directory, this.#loop);
    try {
      await commitChanges(disk, { clusterId: this.clusterId, member: this.id }, recovered, changes);
    } finally {
      disk.end();
    }
    this.log.warn({ removed: removed.map(hexId) }, "forced a new cluster of this member alone");
    return true;
  }

  /** A step each turn: reading much takes long, and signals and peers shall not wait for it. */
  async #gradually<T>(steps: Generator<void, T>): Promise<T> {
    for (;;) {
      const { done, value } = steps.next();
      if (done === true) return value;
      await new Promise((resolve) => setImmediate(resolve));
      if (!this.#loop.alive) throw new Error("stopped while it was starting");
    }
  }

  /** Tells the cluster this member's name and where clients find it, if that has changed, until it is known. */
  async #publish(): Promise<void> {
    const { name, advertiseClientUrls: clientUrls } = this.#options;
    const client = this.connect();
    while (this.#loop.alive) {
      const known = this.node.members().find((member) => member.id === this.id);
      if (known?.name === name && known.clientUrls?.join() === clientUrls.join()) break;
      try {
        await client.member({ kind: "member-update", id: this.id, name, clientUrls });
        this.log.info({ clientUrls }, "published");
      } catch (error) {
        this.log.debug({ error: (error as Error).message }, "could not publish yet");
        await new Promise((resolve) => setTimeout(resolve, PUBLISH_PAUSE_MS));
      }
    }
    client.close();
  }

  /**
   * Nobody sends a word to a member that was removed while it was down: as long as it knows no leader, it asks. Another
   * that has applied as much of the log and does not list it has seen it go.
   */
  async #learnOfRemoval(): Promise<void> {
    const { advertisePeerUrls, peerTls, tuning } = this.#options;
    const pause = (2 * tuning.electionTicks * tuning.tick) / MILLISECOND;
    while (this.#loop.alive) {
      await new Promise((resolve) => setTimeout(resolve, pause).unref());
      for (const { id, node } of this.node.members()) {
        const { applied, leader } = this.node;
        // A new member has applied nothing, and others may not have heard of it.
        if (!this.#loop.alive || leader !== 0 || applied === 0) break;
        if (id === this.id) continue;
        const answer = await ask(node, nodeOf(advertisePeerUrls), peerTls, this.log);
        if (typeof answer === "string" || answer.clusterId !== this.clusterId) continue;
        if (answer.applied >= applied && answer.members.every((member) => member.id !== this.id))
          this.#exit("removed from the cluster");
      }
    }
  }

  /** To the voter that has most of the log. */
  async #handOver(): Promise<void> {
    const raft = this.#node?.raft;
    const heir = this.#loop.alive ? raft && successorOf(raft, this.id) : undefined;
    if (heir === undefined) return;
    // Raft itself gives a transfer up after an election timeout.
    const { electionTicks, tick } = this.#options.tuning;
    const client = this.connect(electionTicks * tick);
    try {
      await client.member({ kind: "transfer-leader", to: heir });
      this.log.info({ to: hexId(heir) }, "handed leadership over");
    } catch (error) {
      this.log.warn({ reason: (error as Error).message }, "could not hand leadership over");
    }
    client.close();
  }

  #exit(reason: string): void {
    if (!this.#loop.alive) return;
    this.#loop.end();
    this.#runtime.end();
    this.#network.end();
    this.#disk.end();
    for (const loopback of this.#loopbacks) loopback.end("the member has ended");
    this.#lock.release();
    this.#end(reason);
  }
}
