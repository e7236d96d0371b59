/** Who has which role, and the conditions that a script waits for. */

import type { Nanos, NodeId } from "../history/op.ts";
import { unservedWords } from "../history/unmet.ts";
import { withoutObserver } from "../plan/services.ts";
import { rosterOf } from "../runner/members.ts";
import { SECOND } from "../runtime/runtime.ts";
import type { Probe } from "../workload.ts";
import type { Clients } from "./clients.ts";
import type { Damage } from "./damage.ts";
import type { Scene } from "./scene.ts";
import { isCondition, wordsOf } from "./steps.ts";

/** Ends a script. `probe` is the operation that no node has served, if that is the reason. */
export class NeverHeld extends Error {
  readonly probe: Probe | undefined;

  constructor(what: string | Probe) {
    super(typeof what === "string" ? what : unservedWords(what.f));
    this.probe = typeof what === "string" ? undefined : what;
  }
}

export const NO_LEADER = "no node was known to lead";
/** How long a store that serves may take to show a leader, unless it is waited for to elect another. */
const SHOWING: Nanos = 10 * SECOND;

/** The roles that take what other words have left, in the order in which they do. */
const VAGUE: readonly string[] = ["follower", "followers", "rest", "all"];

export class Cast {
  readonly #scene: Scene;
  readonly #damage: Damage;
  readonly #clients: Clients;
  readonly #sleep: (time: Nanos) => Promise<void>;
  readonly #names = new Map<string, readonly NodeId[]>();
  /** The nodes that faults have hit, the latest last. */
  #hit: readonly NodeId[] = [];
  /** The leader as it was last seen. */
  #leader: NodeId | undefined;

  constructor(scene: Scene, damage: Damage, clients: Clients, sleep: (time: Nanos) => Promise<void>) {
    this.#scene = scene;
    this.#damage = damage;
    this.#clients = clients;
    this.#sleep = sleep;
  }

  /** Whether a leader has been seen, with which `new-leader` can compare. */
  get hasSeenLeader(): boolean {
    return this.#leader !== undefined;
  }

  knows(name: string): boolean {
    return this.#names.has(name);
  }

  name(name: string | undefined, nodes: readonly NodeId[]): void {
    if (name !== undefined) this.#names.set(name, nodes);
  }

  noteHit(nodes: readonly NodeId[]): void {
    this.#hit = [...this.#hit.filter((node) => !nodes.includes(node)), ...nodes];
  }

  /** The nodes of each side of a target. No node is named twice, whatever the order of the words. */
  async groupsOf(target: string): Promise<NodeId[][]> {
    const sides = target.split("|");
    const taken = new Set<NodeId>();
    const groups = sides.map((): NodeId[] => []);
    const words = sides.flatMap((side, i) => wordsOf(side).map((word) => ({ word, group: groups[i] })));
    for (const { word, group } of words.sort((a, b) => VAGUE.indexOf(a.word) - VAGUE.indexOf(b.word)))
      for (const node of await this.#nodesOf(word, taken, sides.length > 1))
        if (!taken.has(node) && taken.add(node)) group?.push(node);
    const empty = groups.findIndex(({ length }) => length === 0);
    if (empty >= 0) throw new NeverHeld(`no node had the role ${sides[empty]}`);
    return groups;
  }

  /** Resolves to the node that has met it. */
  async awaitCondition(condition: string): Promise<readonly NodeId[]> {
    const clients = this.#clients;
    if (!isCondition(condition)) return [await this.#awaitEvent(condition)];
    const probe = condition === "writable" ? clients.write : (clients.read ?? clients.write);
    if (probe && !(await this.#awaitService(probe))) return [clients.outages.standIn];
    if (probe && condition.endsWith("able")) return clients.server === undefined ? [] : [clients.server];
    // A leader that was inferred stays so until another node has shown more.
    if (this.#scene.isLeaderInferred && clients.write && (await this.#told()) !== clients.server)
      await this.#awaitService(clients.write);
    return [await this.#awaitLeader(condition === "new-leader" ? this.#leader : undefined)];
  }

  async #nodesOf(word: string, taken: ReadonlySet<NodeId>, isSide: boolean): Promise<readonly NodeId[]> {
    const { nodes, cluster } = this.#scene;
    if (word === "leader" || word === "leaders") return [await this.#awaitLeader()];
    if (word === "rest") return isSide ? withoutObserver(cluster).nodes : this.#damage.rest;
    if (word === "all") return nodes;
    if (word !== "follower" && word !== "followers") return this.#names.get(word) ?? [word];
    const isVacant = this.#leader !== undefined && !this.#damage.rest.includes(this.#leader);
    const leader = await (isVacant ? this.#told() : this.#awaitLeader());
    const others = this.#damage.rest.filter((node) => node !== leader && !taken.has(node));
    // A controller is no follower. If the store needs every node, any of them may be one.
    const replicas = others.filter((node) => !this.#scene.plan.essentialNodes?.includes(node));
    const followers = replicas.length > 0 ? replicas : others;
    if (followers.length === 0) throw new NeverHeld(`no node was left for the role ${word}`);
    for (const node of followers) rosterOf(cluster).castAsLeaders.delete(node);
    if (word === "followers") return followers;
    return followers.toSorted((a, b) => this.#hit.indexOf(a) - this.#hit.indexOf(b)).slice(0, 1);
  }

  async #told(except?: NodeId): Promise<NodeId | undefined> {
    const leaders = await this.#scene.lookups.leaders();
    const { rest } = this.#damage;
    return leaders.find((node) => rest.includes(node) && node !== except);
  }

  async #awaitLeader(except?: NodeId): Promise<NodeId> {
    const { now, bound, isLeaderInferred } = this.#scene;
    const clients = this.#clients;
    let leader = await this.#told(except);
    if (leader === undefined && clients.write && !(await this.#awaitService(clients.write)))
      return clients.outages.standIn;
    const began = now();
    const limit = clients.write && except === undefined ? Math.min(SHOWING, bound) : bound;
    for (leader ??= await this.#told(except); leader === undefined; leader = await this.#told(except)) {
      if (now() - began >= Math.min(limit, clients.outages.limit ?? limit)) {
        if (clients.outages.excuse()) return clients.server ?? clients.outages.standIn;
        throw new NeverHeld(except ? `no node took over from ${except}` : NO_LEADER);
      }
      await this.#sleep(Math.min(SECOND, Math.max(clients.patience, (now() - began) / 4)));
      if (isLeaderInferred && (await this.#told(except)) === undefined) await clients.writeEverywhere();
    }
    this.#leader = leader;
    rosterOf(this.#scene.cluster).castAsLeaders.add(leader);
    return leader;
  }

  /** Resolves to false if the script goes on without service. */
  async #awaitService(probe: Probe): Promise<boolean> {
    if (await this.#clients.awaitService(probe)) return true;
    if (this.#clients.outages.excuse()) return false;
    throw new NeverHeld(probe);
  }

  async #awaitEvent(kind: string): Promise<NodeId> {
    const { cluster, bound } = this.#scene;
    let unsubscribe: (() => void) | undefined;
    const heard = new Promise<NodeId>((resolve) => {
      unsubscribe = cluster.can.events?.subscribe([kind], ({ node }) => resolve(node));
    });
    const node = await Promise.race([heard, this.#sleep(bound)]);
    unsubscribe?.();
    if (node === undefined) throw new NeverHeld(`no node reported ${kind}`);
    return node;
  }
}
