/** The calls that a script makes as a client: on given nodes, and on whichever node serves them. */
import type { Delivery } from "../cluster.ts";
import type { Call, Nanos, NodeId, Op, Thread } from "../history/op.ts";
import { namesDefect } from "../result/error-kinds.ts";
import { PATIENCE, Poll } from "../runtime/poll.ts";
import type { Probe } from "../workload.ts";
import type { Calls } from "./calls.ts";
import type { Damage } from "./damage.ts";
import type { Feed } from "./feed.ts";
import { formOf } from "./functions.ts";
import { Outages } from "./outages.ts";
import type { Scene } from "./scene.ts";
import type { Step } from "./steps.ts";
import { StrandedCalls } from "./stranded.ts";
import { isUnserved } from "./unheard.ts";

/** A call that may hang is waited for so many usual latencies. */
const LATENCIES_OF_PATIENCE = 4;
/** The most calls of steps that are pending on one node. Further ones wait for a thread. */
const MOST_PENDING = 1_000;
/** The most messages between nodes that prompt reads in one wait. */
const MOST_PROMPTS = 12;

export class Clients {
  /** The node that has served last, unless it has failed since. */
  server: NodeId | undefined;
  /** Whether any call has succeeded. */
  hasServed = false;
  readonly read: Probe | undefined;
  readonly write: Probe | undefined;
  readonly calls: Calls;
  readonly outages: Outages;
  readonly stranded: StrandedCalls;
  readonly #scene: Scene;
  readonly #feed: Feed;
  readonly #damage: Damage;
  readonly #sleep: (time: Nanos) => Promise<void>;
  /** How long a store is left alone if it begins to serve only during the script. */
  readonly #settling: Nanos;
  #acknowledgedKey: string | undefined;
  /** The node whose client has last opened a session. */
  #inSession: NodeId | undefined;
  readonly #pending = new Map<NodeId, number>();
  /** The index of the event at which `server` last served. */
  #lastServed = -1;
  /** The last fault since which every node has served a write itself. */
  #allServedAfter: number | undefined;
  #latency: Nanos = 0;
  #onMessage: ((delivery: Delivery) => void) | undefined;
  #isListening = false;

  constructor(
    scene: Scene,
    feed: Feed,
    damage: Damage,
    calls: Calls,
    sleep: (time: Nanos) => Promise<void>,
    settling: Nanos,
  ) {
    this.#settling = settling;
    this.#scene = scene;
    this.#feed = feed;
    this.#damage = damage;
    this.#sleep = sleep;
    this.read = scene.probes.find(({ isRead }) => isRead);
    this.write = scene.probes.find(({ isRead, draw }) => !isRead && draw);
    this.calls = calls;
    this.outages = new Outages(scene, damage, feed);
    this.stranded = new StrandedCalls(scene, damage, sleep);
  }

  get patience(): Nanos {
    return Math.min(PATIENCE.most, Math.max(PATIENCE.least, LATENCIES_OF_PATIENCE * this.#latency));
  }

  /**
   * Makes the step's calls on each node. It waits only briefly for a node that a fault holds, and only the last time.
   * During a stall it waits briefly for every node, so that later calls can overtake this one. The first
   * time, a call never waits for a thread, since the whole step might then be sent only after the heal.
   */
  async callOn(nodes: readonly NodeId[], step: Step, isFirst = true, isLast = true): Promise<void> {
    const { rest } = this.#damage;
    const calls = nodes.flatMap((node) =>
      this.calls.of(step).map((call) => {
        const isHeld = !rest.includes(node) || this.#damage.isAlone(node);
        const invoked = this.#invoke(node, call, isFirst ? Infinity : MOST_PENDING);
        const completion = this.calls.noted(step, invoked, { asked: node, named: nodes, isHeld });
        if (!isHeld)
          return this.#damage.hasStall ? Promise.race([completion, this.#sleep(this.patience)]) : completion;
        this.stranded.add(step, node, completion);
        return isLast ? Promise.race([completion, this.#sleep(this.patience)]) : undefined;
      }),
    );
    await Promise.all(calls);
  }

  /** Makes the step's calls on a node that serves. Resolves to the probe that no node has served, if there is one. */
  async callAnywhere(step: Step): Promise<Probe | undefined> {
    const { now, bound, cluster } = this.#scene;
    const isRead = this.calls.isRead(step.f);
    const { session } = formOf(this.#scene.functions, step.f) ?? {};
    if (session === "continues" && this.#inSession !== undefined)
      return void (await this.#outcomesOn(this.#inSession, step));
    if (session === "opens" || session === "apart") return this.#writeWithoutProbe(step);
    if (!isRead && this.calls.expectsResults && this.write && this.write.spareKey === undefined)
      return this.#writeWithoutProbe(step);
    const probe = isRead ? this.read : this.write;
    const began = now();
    const isLate = (): boolean => now() - began >= (this.outages.limit ?? bound);
    for (let turn = 0; ; turn++) {
      if (!this.#damage.rest.some((node) => node === this.server)) this.server = undefined;
      if (this.server !== undefined && (await this.#mayLackLeader())) this.server = undefined;
      if (this.server === undefined && probe && !(await this.awaitService(probe))) return probe;
      const { rest } = this.#damage;
      const node = this.server ?? rest[turn % rest.length] ?? (this.#scene.nodes[0] as NodeId);
      // A write on the old connection of a dead node would have an unknown outcome, and could not be repeated.
      if (cluster.can.processes?.state(node) === "dead" && !isLate()) {
        await this.#sleep(this.patience);
        continue;
      }
      const outcomes = await this.#outcomesOn(node, step, turn > 0);
      // A given value may be written only once.
      const mayRepeat = isRead || step.value === undefined || outcomes.every(({ type }) => type === "fail");
      // Without a probe, only the error tells an outage from a refusal of what the call asks.
      const isOver = (outcome: Op): boolean =>
        !("error" in outcome) || namesDefect(outcome.error) || !(probe || isUnserved(outcome, turn > 0));
      if (outcomes.every(isOver) || !mayRepeat) return undefined;
      // A store with shards may serve the probe, but not the step's key.
      if (isLate()) return void this.outages.excuse();
      this.server = undefined;
      await this.#sleep(this.patience);
    }
  }

  /** A probe's write would change the results that the script expects. So the step itself goes to the nodes in turn. */
  async #writeWithoutProbe(step: Step): Promise<Probe | undefined> {
    const { now, bound, nodes, cluster } = this.#scene;
    const deadline = now() + bound;
    // A store that serves a read mostly has a leader.
    if (cluster.services === undefined && this.read && !(await this.awaitService(this.read)))
      return this.read;
    for (let turn = Math.max(0, this.#damage.rest.indexOf(this.server ?? "")); ; turn++) {
      const { rest } = this.#damage;
      const outcomes = await this.#outcomesOn(rest[turn % rest.length] ?? (nodes[0] as NodeId), step);
      const isRefused = outcomes.every((each) => each.type === "fail" && !namesDefect(each.error));
      if (!isRefused || now() >= deadline) return undefined;
      await this.#sleep(this.patience);
    }
  }

  #outcomesOn(asked: NodeId, step: Step, isRepeat = false): Promise<Op[]> {
    const { calls } = this;
    return Promise.all(
      calls.of(step).map((call) => calls.noted(step, this.#invoke(asked, call), { asked, isRepeat })),
    );
  }

  /** Repeats a probe on the nodes that the faults leave. Resolves to whether one has served it within the bound. */
  async awaitService(probe: Probe): Promise<boolean> {
    const { now, bound, cluster, runtime } = this.#scene;
    let heardAt: Nanos = cluster.onMessage === undefined || this.#damage.rest.length < 2 ? Infinity : -1;
    const poll = new Poll({
      deadline: now() + (this.outages.limit ?? bound),
      patience: this.patience,
      nodes: () =>
        this.#damage.rest.toSorted((a, b) => Number(b === this.server) - Number(a === this.server)),
      probe: (node) => this.#probe(node, probe),
      isQuietSince: (time) => heardAt < time && cluster.services === undefined,
      now,
      sleep: this.#sleep,
    });
    let prompts = probe.isRead ? MOST_PROMPTS : 0;
    // A node that has served since the last fault mostly does so again, and its messages are then no election.
    const promptsFrom = now() + (this.#lastServed >= this.#feed.lastFault ? this.patience : 0);
    let candidate: NodeId | undefined;
    const promptedAt = new Map<NodeId, Nanos>();
    // Messages between the remaining nodes are an election, and a new leader's first reads are the likeliest to be stale.
    this.#listen((from, to, sentAt) => {
      if (now() - heardAt > this.patience) candidate = from;
      heardAt = now();
      if (now() < promptsFrom || prompts-- <= 0) return;
      const isUnread = from === candidate && (promptedAt.get(from) ?? -1) < sentAt;
      for (const node of isUnread ? [from, to] : [to]) {
        promptedAt.set(node, now());
        runtime.timer(0, () => void poll.ask(node));
      }
    });
    const [began, isBooting] = [now(), !this.hasServed && this.#feed.lastFault < 0];
    const isServed = await poll.run();
    this.#onMessage = undefined;
    const waited = now() - began;
    // A long first election shows that the store's other timers are long too.
    if (isServed && isBooting && this.#settling > 0 && waited > this.patience)
      await this.#sleep(Math.max(this.#settling, waited));
    return isServed;
  }

  /** Sends a write to each node, since the refusals of followers show who leads. Followers that forward show nothing. */
  async writeEverywhere(): Promise<void> {
    const { write } = this;
    const { lastFault } = this.#feed;
    if (write === undefined || this.#allServedAfter === lastFault) return;
    let allServe = true;
    for (const node of this.#damage.rest) {
      const isServed = await Promise.race([this.#probe(node, write), this.#sleep(this.patience)]);
      allServe &&= isServed === true && this.server === node;
    }
    if (allServe) this.#allServedAfter = lastFault;
  }

  /** Reports each message between the nodes that the faults leave. */
  #listen(heard: (from: NodeId, to: NodeId, sentAt: Nanos) => void): void {
    if (!this.#isListening) this.#scene.cluster.onMessage?.((delivery) => this.#onMessage?.(delivery));
    this.#isListening = true;
    const { rest } = this.#damage;
    this.#onMessage = ({ from, to, message, sentAt, deliveredAt }) => {
      const isEndOfStream = typeof Object(message).data === "string";
      if (
        deliveredAt !== undefined &&
        !isEndOfStream &&
        from !== to &&
        rest.includes(from) &&
        rest.includes(to)
      )
        heard(from, to, this.#scene.now() - (deliveredAt - sentAt));
    };
  }

  /** A write goes to a spare key, where it hides no lost value. A node that is away may still serve after a redirect. */
  async #probe(asked: NodeId, probe: Probe): Promise<boolean> {
    const key = probe.isRead ? this.#acknowledgedKey : probe.spareKey;
    const call = { ...this.calls.drawn(probe), ...(key !== undefined && { key }) };
    const { type, node = asked } = await this.#invoke(asked, call, Infinity);
    return type === "ok" && (node === asked || !this.#isAway(node));
  }

  #isAway(node: NodeId): boolean {
    return this.#scene.nodes.includes(node) && !this.#damage.rest.includes(node);
  }

  /** Whether the node that served last may have forwarded to a leader that a later fault has taken away. */
  async #mayLackLeader(): Promise<boolean> {
    const { nodes, cluster } = this.#scene;
    const { rest } = this.#damage;
    const mayElect = cluster.services === undefined && nodes.length > 2 && 2 * rest.length > nodes.length;
    if (!mayElect || this.#lastServed > this.#feed.lastFault) return false;
    return !(await this.#scene.lookups.leaders()).some((node) => rest.includes(node));
  }

  async #invoke(node: NodeId, call: Call, mostPending = MOST_PENDING): Promise<Op> {
    const began = this.#scene.now();
    const [threads, pending] = [this.#threadsOf(node), this.#pending.get(node) ?? 0];
    this.#pending.set(node, pending + 1);
    const { session } = formOf(this.#scene.functions, call.f) ?? {};
    const completion = await (pending < mostPending || threads.length === 0
      ? (this.#feed.performNow(session === "apart" ? [] : threads, call) ??
        this.#scene.invokeAside(node, call))
      : this.#feed.perform(threads, call));
    this.#pending.set(node, (this.#pending.get(node) ?? 1) - 1);
    this.calls.noteOwn(completion);
    if (completion.type !== "ok") return completion;
    this.hasServed = true;
    if (session === "opens") this.#inSession = node;
    const server = completion.node ?? node;
    if (this.#damage.rest.includes(server)) [this.server, this.#lastServed] = [server, completion.index];
    if (call.f !== this.write?.f || call.key === undefined || !this.calls.keys.has(call.key))
      return completion;
    this.#acknowledgedKey = call.key;
    if (this.#damage.spans.length === 0) this.#latency = completion.time - began;
    return completion;
  }

  #threadsOf(node: NodeId): Thread[] {
    const { nodes, plan } = this.#scene;
    const all = Array.from({ length: plan.concurrency }, (_, thread) => thread);
    return all.filter((thread) => nodes[thread % nodes.length] === node);
  }
}
