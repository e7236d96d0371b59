/**
 * What the runner does for a replicated store. Which of its nodes serve, and from when, is only known by trying. A store
 * that acknowledges its first write and its final reads gets no operation beyond those of its workload.
 */

import type { Verdict } from "../../checker.ts";
import type { Cluster } from "../../cluster.ts";
import type { History } from "../../history/history.ts";
import { type Nanos, NEMESIS, type NodeId, type Op } from "../../history/op.ts";
import { classify, faultStarts, isResponse, namesDefect } from "../../result/error-kinds.ts";
import { SECOND } from "../../runtime/runtime.ts";
import { wait } from "../../runtime/wait.ts";
import type { Omission, Omissions } from "../../scope.ts";
import { UsageError } from "../../usage-error.ts";
import type { Probe } from "../../workload.ts";
import type { StoreTraits, Test } from "../interfaces.ts";
import { rosterOf } from "../members.ts";
import { whyNoMinority } from "../minority.ts";
import { SOME_INJECTIONS } from "../run-scope.ts";
import { AnyNode, type Caller } from "../serving.ts";
import { aimsAtLeaders, type InferredLeaders } from "./leaders.ts";
import { byError } from "./readiness.ts";

/** How long a load that aims at the leader waits for its heartbeats. */
const LISTENING: Nanos = 5 * SECOND;

interface Setting extends Caller {
  readonly cluster: Cluster<unknown>;
  readonly leaders: InferredLeaders;
  history(): History;
}

export class Store {
  readonly traits: StoreTraits;
  readonly leaders: InferredLeaders;
  readonly anyNode: AnyNode;
  /** What goes with the verdict. */
  readonly remarks: string[] = [];
  readonly #test: Test<unknown>;
  readonly #setting: Setting;
  #writes: readonly string[] | undefined;
  /** The outcomes of the load's writes. */
  readonly #load = { acknowledged: 0, failed: 0 };
  #hasWritten = false;
  #hasWaited = false;
  #hasHadFault = false;
  #unformed: string | undefined;

  constructor(test: Test<unknown>, traits: StoreTraits, setting: Setting) {
    this.#test = test;
    this.traits = traits;
    this.#setting = setting;
    this.leaders = setting.leaders;
    this.anyNode = new AnyNode(setting);
  }

  /** A write and a read that fit into any history of the workload. They are known after its setup. */
  get probes(): { readonly write: Probe | undefined; readonly read: Probe | undefined } {
    const all = this.#test.workload.probes?.() ?? [];
    return { write: all.find(({ isRead, draw }) => !isRead && draw), read: all.find(({ isRead }) => isRead) };
  }

  record(event: Op, isLoading: boolean): void {
    const { process, f } = event;
    this.#writes ??= this.probes.write ? writesOf(this.#test.workload.probes?.() ?? []) : [];
    const isWrite = process !== NEMESIS && this.#writes.includes(f);
    this.leaders.record(event, isWrite);
    this.#hasHadFault ||= process === NEMESIS && f.startsWith("start-");
    if (!isWrite || event.type === "invoke") return;
    this.#hasWritten ||= event.type === "ok";
    if (!isLoading) return;
    if (event.type === "ok") this.#load.acknowledged++;
    else if (!namesDefect(event.error)) this.#load.failed++;
  }

  get hasWritten(): boolean {
    return this.#hasWritten;
  }

  get hasHadFault(): boolean {
    return this.#hasHadFault;
  }

  /** Whether the load has begun before the store took writes. */
  get isPremature(): boolean {
    return !this.#hasWritten && !this.#hasWaited && this.#load.failed > 0;
  }

  /** Whether the load should stop for that. Once a fault has begun, that may be the reason. */
  get isStalled(): boolean {
    return this.isPremature && !this.#hasHadFault;
  }

  /** Whether the first fault of a load would have to guess who leads, although heartbeats may soon tell. */
  get needsLeader(): boolean {
    const { cluster, nodes } = this.#setting;
    const mayHear = cluster.onMessage !== undefined && nodes.length > 2 && !this.traits.hasLeads;
    return mayHear && this.leaders.leader === undefined && aimsAtLeaders(this.#test.plan);
  }

  async awaitLeader(): Promise<void> {
    const { now, runtime } = this.#setting;
    for (const end = now() + LISTENING; this.needsLeader && now() < end;) await wait(runtime, SECOND / 4);
  }

  /** Repeats a write until a node acknowledges it. Rejects with UsageError if the cluster serves nothing at all. */
  async awaitFirstWrite(): Promise<void> {
    const { nodes, now, history, cluster } = this.#setting;
    const { formsWithin } = this.traits;
    const { write, read } = this.probes;
    this.#hasWaited = true;
    if (await this.anyNode.serves(write as Probe, nodes, now() + formsWithin)) return;
    const errors = new Map<NodeId, { readonly error: string }>();
    for (const { f, node, error, completeIndex } of history().client) {
      if (f !== write?.f || node === undefined || error === undefined) continue;
      // A pending call says less than a node's last error.
      if (completeIndex < Infinity || !errors.has(node)) errors.set(node, { error });
    }
    this.#unformed = `no node acknowledged a write within ${formsWithin / SECOND} s (${byError(errors)})`;
    const logs = nodes.flatMap((node) => logOf(node, cluster));
    const servesReads =
      history().succeeded > 0 || (read && (await this.anyNode.serves(read, nodes, now() + SECOND)));
    if (servesReads || this.#hasHadFault) return void this.remarks.push(...logs);
    const advice = "Check the addresses of the peers, and the client. bootTimeoutMs sets the limit.";
    const what = `the cluster of system ${this.#test.plan.system} never formed: ${this.#unformed}`;
    throw new UsageError([what, ...logs, advice].join("\n"));
  }

  /** Whether the final reads are known to need a leader: followers refuse them, or serve them from an old state. */
  get readsNeedLeader(): boolean {
    return this.leaders.followersRefuse || this.#test.workload.allowsStaleReads === true;
  }

  /** After the faults. It waits for a read if the write would replace what the final reads look for. */
  async awaitService(deadline: Nanos): Promise<boolean> {
    const { write, read } = this.probes;
    const probe = write?.overwrites || !this.#hasWritten ? read : write;
    return probe !== undefined && this.anyNode.serves(probe, this.#setting.nodes, deadline);
  }

  /** Whether a majority serves a read while the other nodes stay away, or has not promised to. */
  readonly servesAmong = async (majority: readonly NodeId[], within: Nanos): Promise<boolean> => {
    const { nodes, now, history } = this.#setting;
    const { read } = this.probes;
    const isOwed =
      this.traits.quorum === "majority" && this.exemption === undefined && majority.length < nodes.length;
    const probe = isOwed && read ? provenRead(read, history()) : undefined;
    return probe === undefined || this.anyNode.serves(probe, majority, now() + within);
  };

  /** Whether it says that a majority suffices, or says nothing of that and has shown a leader. */
  get shouldServeByMajority(): boolean {
    const { quorum, hasLeads } = this.traits;
    const hasShownLeader = !hasLeads && this.leaders.leader !== undefined;
    return this.#setting.nodes.length > 2 && (quorum === undefined ? hasShownLeader : quorum === "majority");
  }

  /** Why its minorities are not cut off at the end, if they are not. */
  get exemption(): string | undefined {
    const { plan, workload } = this.#test;
    const { write, read } = this.probes;
    const refusal = whyNoMinority(plan);
    if (refusal !== undefined) return refusal;
    if (plan.place === "attached") return "an attached cluster gets only the faults that you name";
    if (!write || !read) return `workload ${workload.name} has no single write and read`;
    const { nodes, cluster } = this.#setting;
    const standings = nodes
      .map((node) => rosterOf(cluster).standing(node))
      .filter((each) => each !== "removed");
    if (standings.some((each) => each !== "member")) return "a change of members has no known outcome";
    if (standings.length < Math.min(3, nodes.length)) return "too few members are left";
    const { links, processes } = this.#setting.cluster.can;
    return (links && !links.onlyClients) || processes ? undefined : "this backend cannot cut a node off";
  }

  /** The writes with which the runner waits are no test of the store. */
  verdicts(): Verdict[] {
    const { acknowledged, failed } = this.#load;
    if (acknowledged > 0 || failed === 0) return [];
    const reason =
      this.#unformed === undefined
        ? `none of its ${failed} writes succeeded`
        : `the cluster never formed, or the client's write is wrong: ${this.#unformed}`;
    return [{ checker: "load", validity: "unknown", reason, checked: 0, anomalies: [] }];
  }

  omissions(history: History): Omissions {
    const misaimed = this.#setting.cluster.nodes.length > 1 ? this.leaders.misaimedFaults : [];
    const notTried = misaimed.map((fault) => ({
      what: SOME_INJECTIONS + fault,
      why: "the node that was taken for the leader only refused requests",
      remedy: "Give the system a function `leads` that is true for its leader.",
    }));
    return { notCompared: this.#undeclaredRefusals(history), ...(notTried.length > 0 && { notTried }) };
  }

  /** Offers the declaration that makes a follower's refusal a definite failure. */
  #undeclaredRefusals(history: History): Omission[] {
    const firstFault = faultStarts(history)[0]?.index ?? Infinity;
    const refusal = history.client.find(
      (each) =>
        each.type === "info" &&
        each.completeIndex < firstFault &&
        isResponse(each) &&
        !classify(each, false).isDeclared,
    );
    if (refusal === undefined || !(this.leaders.followersRefuse || this.#hasWaited)) return [];
    const { status } = classify(refusal, false);
    const remedy = status
      ? `If a refused write is never applied, add \`{ fail: [${status}] }\` to the request of \`${refusal.f}\`.`
      : `If a refused write is never applied, let the client's \`${refusal.f}\` throw a \`DefiniteError\`.`;
    return [{ what: "refused writes", why: "Faultline assumes that they may still take effect", remedy }];
  }
}

/**
 * The read on a key that the client is known to handle, since it may throw for one that was never written. Undefined if
 * no read has succeeded, which may be a mistake of the client.
 */
function provenRead(read: Probe, history: History): Probe | undefined {
  const served = history.client.filter(({ type }) => type === "ok");
  const last = served.findLast(({ f }) => f === read.f);
  if (last === undefined) return undefined;
  const isProven = served.some(
    ({ f, key, output }) => key === read.spareKey || (f === read.f && output === null),
  );
  return isProven || last.key === undefined ? read : { ...read, spareKey: last.key };
}

function writesOf(probes: readonly Probe[]): string[] {
  return probes.flatMap(({ f, isRead }) => (isRead ? [] : f));
}

function logOf(node: NodeId, cluster: Cluster<unknown>): string[] {
  const lines = cluster.logOf?.(node);
  if (lines === undefined) return [];
  return lines.length === 0
    ? [`${node} logged nothing.`]
    : [`The log of ${node} ends:`, ...lines.map((line) => `  ${line}`)];
}
