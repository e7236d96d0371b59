/** A booted cluster of real members, in real time. */

import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Verdict } from "../../core/checker.ts";
import type { Usage } from "../../core/cluster/usage.ts";
import type { Ability } from "../../core/cluster.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import type { Exposed, Observed, Stage } from "../../core/place.ts";
import { asTask } from "../../core/runner/tasks.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { altered, type Omission, remarksIn } from "../../core/scope.ts";
import { declaredSecrets } from "../../core/secrets/declared.ts";
import type { ClientContext } from "../../core/system.ts";
import { undelayedSyncs } from "../disk/health.ts";
import { isDiskFull, tolerateFullDisk } from "../full-disk.ts";
import { NO_CONGESTION_CONTROL } from "../retransmission.ts";
import { RealCluster } from "./cluster.ts";
import { noteStarvation } from "./host/starvation.ts";
import { usageOf } from "./host/usage.ts";
import { Nodes, type NodesOptions } from "./nodes/nodes.ts";
import { removeUnchanged } from "./project/copy.ts";
import { copyData, LogCopies, logsIn } from "./remains.ts";
import { RealRuntime } from "./runtime.ts";
import { handicapOf, refusalsInWords } from "./storage/refusals.ts";
import { unseenSyncsOf } from "./storage/unseen-syncs.ts";
import { verdictsOf } from "./verdicts.ts";

const NARROWER_LINK: Omission = {
  ...altered(
    "the limit of the bandwidth as it was set",
    "The process that relays packets lacked CPU time, so a link may have been much narrower.",
  ),
  remedy: "Lower the limit, or use a less busy machine.",
  isRequired: true,
};

export interface BootOptions<Api> extends Omit<NodesOptions, "runtime" | "logs"> {
  readonly connect: (context: ClientContext) => Api;
  /** Returns the reason why an ability is missing here, or undefined. */
  readonly lacks: (ability: Ability) => string | undefined;
  /** The directory of what the nodes leave behind, if that is kept. */
  readonly remains: string | undefined;
}

/** Boots a cluster on machines, and takes ownership of them. */
export async function bootCluster<Api>(options: BootOptions<Api>): Promise<Stage<Api>> {
  const { plan, machines, connect, lacks, remains } = options;
  let nodes: Nodes | undefined;
  let copies: LogCopies | undefined;
  try {
    const logs = logsIn(machines.scratch);
    if (remains !== undefined) copies = new LogCopies(logs, remains);
    nodes = new Nodes({ ...options, runtime: new RealRuntime(plan.seed), logs });
    const cluster = new RealCluster(nodes, connect, lacks);
    const { length } = cluster.nodes;
    await asTask(`starting ${length} ${length === 1 ? "node" : "nodes"}`, () => cluster.boot());
    nodes.events.begin();
    noteStarvation(nodes);
    return new RealStage(cluster, nodes, remains, copies);
  } catch (error) {
    // The first error is the one to report.
    await nodes?.stop().catch(() => undefined);
    copies?.close();
    await machines.close();
    throw error;
  }
}

class RealStage<Api> implements Stage<Api> {
  readonly cluster: RealCluster<Api>;
  readonly runtime: RealRuntime;
  readonly began = 0;
  readonly #nodes: Nodes;
  readonly #remains: string | undefined;
  #copies: LogCopies | undefined;
  readonly #unreachedData: Omission[] = [];
  #states: Verdict | undefined;

  constructor(
    cluster: RealCluster<Api>,
    nodes: Nodes,
    remains: string | undefined,
    copies: LogCopies | undefined,
  ) {
    this.cluster = cluster;
    this.runtime = nodes.runtime;
    this.#nodes = nodes;
    this.#remains = remains;
    this.#copies = copies;
  }

  async drive(work: Promise<void>, limit: Nanos, hurry?: AbortSignal): Promise<string | undefined> {
    try {
      const stuck = await this.#within(work, limit);
      // A run that ended before its final reads may have left nodes broken.
      if (this.#nodes.hasReached("final")) this.#states = await this.cluster.compareStates(hurry);
      for (const node of this.#nodes.hasReached("final") ? this.#nodes.names : [])
        this.#unreachedData.push(...((await this.#nodes.machines.unreachedData?.(node)) ?? []));
      return stuck;
    } finally {
      await Promise.all(this.#nodes.names.map((node) => this.#nodes.collectAssertions(node)));
      await this.#nodes.journals?.collect();
    }
  }

  #within(work: Promise<void>, limit: Nanos): Promise<string | undefined> {
    return new Promise((resolve, reject) => {
      const timer = this.runtime.timer(limit, () =>
        resolve(`the run did not finish: no progress after ${Math.round(limit / SECOND)} seconds`),
      );
      work.then(
        () => {
          timer.cancel();
          resolve(undefined);
        },
        (error: unknown) => {
          timer.cancel();
          reject(error);
        },
      );
    });
  }

  /** A node may stop serving if it cannot write its data, and may crash if it cannot write its log. */
  #fullDisk(): string | undefined {
    const hasCrash = this.#nodes.ends.some(({ kind }) => kind === "crash");
    const hasLocalData = this.#nodes.plan.place === "processes";
    const full = (hasLocalData || hasCrash) && isDiskFull(tmpdir()) ? tmpdir() : undefined;
    return (
      full && `the disk of ${full} is full, so crashes and outages of the nodes do not count; free some space`
    );
  }

  usage(node: NodeId): Promise<Usage | undefined> {
    return usageOf(this.#nodes.get(node).member);
  }

  observedSoFar(): Pick<Observed, "trace" | "nodeEnds" | "hindrance" | "handicap"> {
    const fullDisk = this.#fullDisk();
    const handicaps = [unseenSyncsOf(this.#nodes), handicapOf(this.#nodes)].flatMap((each) => each ?? []);
    const handicap = handicaps[0] && {
      ...handicaps[0],
      since: Math.min(...handicaps.map(({ since }) => since)),
    };
    const { ends } = this.#nodes;
    const excused = ends.filter(
      ({ kind, time }) => kind === "crash" && time >= (handicap?.since ?? Infinity),
    );
    return {
      nodeEnds: ends.map((end) => (fullDisk || excused.includes(end) ? { ...end, kind: "exit" } : end)),
      hindrance: fullDisk ?? this.#nodes.refusal ?? (excused.length > 0 ? handicap?.reason : undefined),
      handicap,
      trace: this.runtime.events,
    };
  }

  observed(): Observed {
    const soFar = this.observedSoFar();
    const { search } = this.cluster;
    const states = this.#states === undefined ? [] : [this.#states];
    // A node that crashes usually logs a fatal entry too.
    const isExcused = this.#fullDisk() || (soFar.handicap && soFar.hindrance === soFar.handicap.reason);
    const { verdicts = [], events = [] } = this.#nodes.journals?.check(this.#nodes.now()) ?? {};
    return {
      verdicts: [...(isExcused ? [] : verdictsOf(this.#nodes)), ...verdicts, ...states, ...search.verdicts()],
      omissions: {
        notCompared: this.#nodes.names.flatMap((node) => this.#nodes.get(node).disk.omissions(node)),
        notTried: [
          ...search.notTried(this.#nodes.plan),
          ...undelayedSyncs(this.#nodes.names.map((node) => this.#nodes.get(node).disk)),
          ...this.#alterations(),
        ],
      },
      ...soFar,
      trace: [...soFar.trace, ...events].sort((a, b) => a.time - b.time),
      messages: [],
      reached: this.#nodes.events.counts,
      assertions: this.#nodes.assertions,
      events: 0,
      traceHash: "",
    };
  }

  remarks(): readonly string[] {
    return remarksIn({ notTried: this.#alterations() });
  }

  /** Machines and clocks may be in other processes, from which they send sentences. */
  #alterations(): Omission[] {
    const { machines, clocks, wasRelayOverloaded, wasBeyondWindow, roundedCpuLimits } = this.#nodes;
    return [
      ...this.#unreachedData,
      ...(machines.omissions?.() ?? []),
      ...this.#nodes.unreadAssertions.values(),
      ...this.#nodes.unusualShutdowns.values(),
      ...(wasRelayOverloaded ? [NARROWER_LINK] : []),
      ...(wasBeyondWindow ? [NO_CONGESTION_CONTROL] : []),
      ...[...roundedCpuLimits].map((text) => altered("the CPU limit as it was set", text)),
      ...(machines.remarks?.() ?? []).map((text) => altered("the project's files as they are", text)),
      ...refusalsInWords(this.#nodes).map((text) => altered("some operations on files", text)),
      ...(clocks.remarks?.() ?? []).map((text) => altered("a part of the clock faults", text)),
    ];
  }

  async expose(): Promise<Exposed> {
    const { names, machines } = this.#nodes;
    this.#copies?.close();
    this.#copies = undefined;
    const urls = new Map<NodeId, string>();
    for (const node of names) {
      const url = this.cluster.urlOf(node);
      if (url !== undefined) urls.set(node, (await machines.reachFrom?.([url]))?.[0] ?? url);
    }
    return { urls, scratch: machines.scratch, logs: logsIn(machines.scratch) };
  }

  async close(failed: boolean): Promise<void> {
    const { names, machines } = this.#nodes;
    try {
      await this.cluster.stop().finally(() => this.#copies?.close());
      if (!failed || this.#remains === undefined) return;
      for (const node of names) {
        const kept = join(machines.scratch, `kept-${node}`);
        await machines.storage(node).keep(kept);
        const { project } = this.#nodes.launch(node);
        if (project !== undefined) removeUnchanged(kept, project.folder);
        copyData(kept, join(this.#remains, node), declaredSecrets().values());
      }
    } catch (error) {
      tolerateFullDisk(error);
    } finally {
      await machines.close();
    }
  }
}
