/** What a run takes, and what it gives. */

import type { Anomaly, Checker, Verdict } from "../checker.ts";
import type { FileOperation } from "../cluster/call-site.ts";
import type { Coverage } from "../cluster/coverage.ts";
import type { Clocks } from "../cluster/waits.ts";
import type { Fault } from "../fault.ts";
import type { History } from "../history/history.ts";
import type { Nanos, NodeId, Op, Signature } from "../history/op.ts";
import type { Place, Stage } from "../place.ts";
import type { Course } from "../plan/case.ts";
import type { Plan } from "../plan.ts";
import type { RequestRecord } from "../result/requests.ts";
import type { RunResult } from "../result.ts";
import type { Cutoff } from "../runtime/cutoff.ts";
import type { Omissions } from "../scope.ts";
import type { Probe, ProberCalls, Workload } from "../workload.ts";
import type { Ending, EndingScene } from "./ending.ts";
import type { HeldCluster } from "./held.ts";
import type { Mover, MoverFactory } from "./mover.ts";
import type { OngoingRun } from "./ongoing-run.ts";
import type { StageFactory } from "./stage.ts";

/**
 * What a user's replicated store declares.
 *
 * @hidden
 */
export interface StoreTraits {
  readonly quorum: "all" | "majority" | undefined;
  /** Whether it says which node leads. */
  readonly hasLeads: boolean;
  /** How long it may take to acknowledge its first write. */
  readonly formsWithin: Nanos;
  /** The readiness probe notes here which node has served while all others refused. */
  readonly boot: { server?: NodeId };
}

/**
 * How the outages of a run are measured.
 *
 * @hidden
 */
export interface ProberSetup extends Pick<ProberCalls<unknown>, "open"> {
  /** The time between two probes of one kind at one node. */
  readonly interval: Nanos;
  /** One call of each kind. They are known after the workload's setup. */
  probes(): readonly Probe[];
  /** Whether the probes go on until every node is back after the last heal, and not only until the last outage has ended. */
  readonly awaitsRecovery: boolean;
  readonly networkFaults: readonly string[];
  /** True if the plan has not asked for probes. They then count towards its rate, and wait for no outage to end. */
  readonly onlyConfirms?: boolean;
}

/** The checker in whose name a defect in a function of a definition is reported. */
export const DEFINITION = "definition";

/**
 * What became of the functions of a user's definition in one run.
 *
 * @hidden
 */
export interface DeclarationsReport {
  /** An unknown one for each function that has a defect, or without which a check did not happen. */
  readonly verdicts: readonly Verdict[];
  readonly omissions: Omissions;
  readonly remarks: readonly string[];
}

/** Everything that a run needs, as {@link assemble} returns it. */
export interface Test<Api> {
  readonly plan: Plan;
  readonly place: Place<Api>;
  readonly workload: Workload<Signature, Api>;
  readonly faults: readonly Fault[];
  /** Checkers that every run gets beside the workload's own. */
  readonly checkers: readonly Checker[];
  /**
   * The checkers that run a user's code, among both the test's checkers and the workload's.
   *
   * @hidden
   */
  readonly usersCheckers?: readonly Checker[];
  /**
   * Notes that are shown with the verdict, such as a warning that a setting is safer than the server's usual default.
   */
  readonly remarks?: readonly string[];
  readonly nodeNames?: RunResult["nodeNames"];
  /** What the verdict will not cover, whatever happens in the run. */
  readonly omissions?: Omissions;
  /**
   * Is called once the run's other verdicts have been `found`.
   *
   * @hidden
   */
  reportDeclarations?(found: readonly Verdict[]): DeclarationsReport;
  /**
   * Set if the system is a user's replicated store.
   *
   * @hidden
   */
  readonly store?: StoreTraits | undefined;
  /**
   * Whether the system says that any majority of its nodes serves.
   *
   * @hidden
   */
  readonly servesByMajority?: boolean;
  /**
   * What the runner plays between the boot and the check. The public `run` chooses them for a test that was made by hand.
   *
   * @hidden
   */
  readonly stages?: readonly StageFactory[];
  /**
   * Writes the data that exists before the load, through the `nodes` that take clients, within the `limit`.
   *
   * @hidden
   */
  readonly preload?: {
    readonly limit: Nanos;
    write(scene: Pick<EndingScene, "cluster" | "runtime" | "nodes" | "isOver">): Promise<void>;
  };
  /**
   * What is done around the probes.
   *
   * @hidden
   */
  readonly ending?: Ending;
  /**
   * Validates the script's calls again, once the workload may have read the document of its API. Throws UsageError.
   *
   * @hidden
   */
  requireGeneratedCalls?(): void;
  /**
   * Asks the cluster after a failed check. Resolves to a sentence if a client outside the run has written to it.
   *
   * @hidden
   */
  outsideWrite?(booted: Stage<Api>): Promise<string | undefined>;
  /**
   * Set if the run measures outages.
   *
   * @hidden
   */
  readonly prober?: ProberSetup | undefined;
  /**
   * Makes the runs that this one builds on, such as one without faults, unless this thread has them.
   *
   * @hidden
   */
  prepare?(signal: AbortSignal | undefined): Promise<void>;
  /**
   * How many numbers the sequences of its databases skip after `setup`, by `skip`.
   *
   * @hidden
   */
  readonly skipped?: number;
  /** @hidden */
  skip?(api: Api, numbers: number): Promise<void>;
  /**
   * Set if the clients take their sessions to another node when their own node fails.
   *
   * @hidden
   */
  mover?(...given: Parameters<MoverFactory<Api>>): Mover<Api>;
  /**
   * Compares a case with serial runs, once its own cluster has stopped.
   *
   * @hidden
   */
  compare?(course: Course, sink: Pick<Sink, "signal" | "isKnown">): Promise<Verdict>;
}

/** Receives a run's events, and says what else is recorded. */
export interface Sink {
  /** Gets each event before it has any consequence. */
  record(event: Op): void;
  readonly messages: boolean;
  readonly callSites?: boolean;
  /** A directory for the files that nodes leave behind, such as logs. */
  readonly remains?: string;
  /** Ends the run without a verdict: it stops its cluster, and rejects. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Cuts the run short. Unlike `signal`, it leaves a verdict on the history so far.
   *
   * @hidden
   */
  readonly cutoff?: Cutoff | undefined;
  /** Called between two rounds. If it returns true, the run ends as if its plan had no more. */
  isEnough?(): boolean;
  /**
   * The result of the run that this one repeats.
   *
   * @hidden
   */
  readonly replayed?: Pick<RunResult, "outOfMemory"> | undefined;
  /**
   * Gets each cluster before it is driven.
   *
   * @hidden
   */
  onStage?(
    stage: Pick<Stage<unknown>, "bootProgress"> & Partial<Pick<Stage<unknown>, "cluster" | "runtime">>,
  ): void;
  /**
   * Whether another case has shown this difference from serial runs, and it has outlasted all their repetitions.
   *
   * @hidden
   */
  readonly isKnown?: ((anomaly: Anomaly) => boolean) | undefined;
  /**
   * Gets the run before its first event. The returned function is called after its last event.
   *
   * @hidden
   */
  monitor?(run: OngoingRun): () => void;
  /**
   * Gets the cluster of a run that has failed, and has to close it.
   *
   * @hidden
   */
  readonly keep?: ((held: HeldCluster) => void) | undefined;
  /**
   * Whether the run ends in place of the first heal that follows a violation, so that the faults stay in force.
   *
   * @hidden
   */
  readonly keepsFaults?: boolean | undefined;
  /** Called when all events are recorded and checking begins, which may take long without a pause. */
  onChecking?(): void;
}

/** A finished run: its history and its verdict. */
export interface Run {
  readonly plan: Plan;
  readonly history: History;
  readonly result: RunResult;
  readonly trace: ReturnType<Stage<unknown>["observed"]>["trace"];
  readonly messages: ReturnType<Stage<unknown>["observed"]>["messages"];
  /** The file operations of guests, if call sites were recorded. */
  readonly files?: readonly FileOperation[];
  /**
   * What came of each step, if the plan is a case.
   *
   * @hidden
   */
  readonly course?: Course;
  /**
   * The requests with the times at which they were due, if the plan has a steady `arrivalProcess`.
   *
   * @hidden
   */
  readonly requests?: readonly RequestRecord[];
  /**
   * How often a request of that load was due, and the workload had none to make.
   *
   * @hidden
   */
  readonly heldBack?: number;
  /**
   * What the simulator has seen of the clocks of the programs.
   *
   * @hidden
   */
  readonly clocks?: Clocks;
  /** The code coverage of guests in the simulator. */
  readonly coverage?: Coverage;
  /** In the simulator: the cluster's time at which each coverage point, `sometimes` and block of code was first reached. */
  readonly firstReached?: ReadonlyMap<string, Nanos>;
}
