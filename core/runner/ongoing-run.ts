/** What the stages of one run share: the cluster, the recording, and what has become of the run so far. */

import { Budget, type Checker, type Validity, type Verdict } from "../checker.ts";
import type { Cluster } from "../cluster.ts";
import { NotInjectedError } from "../fault.ts";
import { faultCall } from "../history/fault-call.ts";
import type { History } from "../history/history.ts";
import { AWAIT_MAJORITY, END_MINORITY, type Minority } from "../history/minority.ts";
import { type Call, IDLE, type Json, type Nanos, type Op } from "../history/op.ts";
import { PROBE, type Probed } from "../history/probed.ts";
import { UNMET } from "../history/unmet.ts";
import type { Stage } from "../place.ts";
import type { Course } from "../plan/case.ts";
import { leastRecoveryOf } from "../plan/patience.ts";
import { extraRoundTrip } from "../plan/regions.ts";
import { checkAll, worst } from "../result/compose.ts";
import type { Cut } from "../result/cut-short.ts";
import type { MissedStep } from "../result.ts";
import { type Runtime, SECOND } from "../runtime/runtime.ts";
import { playOf } from "../script/play.ts";
import { boundOfSteps, Player } from "../script/player.ts";
import type { OptionsOf, Scene } from "../script/scene.ts";
import { UsageError } from "../usage-error.ts";
import type { Arrivals } from "./arrivals.ts";
import { beginsInvalid, EarlyCheck } from "./early-check.ts";
import type { EndingScene } from "./ending.ts";
import { unseenIn } from "./faults/counted.ts";
import type { Sink, Test } from "./interfaces.ts";
import { MemoryGuard } from "./memory.ts";
import { MinorityCalls } from "./minority-calls.ts";
import { dueAmong, probeAll, unconditionalAmong } from "./probes.ts";
import { Recording } from "./recording.ts";
import { Healer } from "./recovery.ts";
import type { Caller } from "./serving.ts";
import { failingIn, servedAgain } from "./stages/failing-functions.ts";
import { retryLateRefusals } from "./stages/late-refusals.ts";
import { InferredLeaders } from "./store/leaders.ts";
import { Store } from "./store/store.ts";
import type { RunTasks } from "./tasks.ts";

/** How long setup, recovery and final reads may take together, beyond the limits of the stages. */
const GRACE: Nanos = 900 * SECOND;
/** Extra grace, in round trips between regions: enough for two recoveries of 30 slow elections each. */
const GRACE_ROUND_TRIPS = 1_500;
/** Extra grace, in bounds that a long timeout has raised: for the heals, two recoveries, the final reads and the probes. */
const GRACE_RECOVERIES = 8;
/** The share of the plan's budget that a check in mid-run may take. */
const MID_RUN = 1 / 20;
/** With these calls, a script does what the stages after a load do. The probes end before those. */
const ENDS_OF_LOAD = ["heal-core", "heal-all", AWAIT_MAJORITY];
/** The titles of the phases that are announced, by their short names. */
const TITLES = {
  load: "running the workload",
  minority: "breaking a minority of the nodes",
  recovery: "healing the faults, and waiting for the recovery",
  "final reads": "reading the final state",
};

export class OngoingRun {
  readonly test: Test<unknown>;
  readonly sink: Sink;
  readonly booted: Stage<unknown>;
  readonly cluster: Cluster<unknown>;
  readonly runtime: Runtime;
  readonly recording: Recording<unknown>;
  /** Makes single calls of clients, which are recorded. */
  readonly caller: Caller;
  readonly healer: Healer;
  readonly minority: MinorityCalls;
  readonly memory: MemoryGuard;
  readonly early: EarlyCheck;
  /** Undefined unless the system is a user's replicated store. */
  readonly store: Store | undefined;

  /** When each phase began. */
  readonly starts: { [phase: string]: Nanos } = {};
  /** The verdicts of the rounds of load before the present one. */
  readonly earlierRounds: Validity[] = [];
  /** No further round may follow, because the memory is full or the final reads cannot be repeated. */
  isLastRound = false;
  /** Only a random load can end at any event: a script or a case may rely on its last steps. */
  isLoading = false;
  isScripting = false;
  /** For each random load that has ended, the index of its first event and the index after its last event. */
  readonly loads: { readonly from: number; readonly until: number }[] = [];
  /** A violation was found during the load, and the plan has `failFast`. */
  hasFailed = false;
  /** A person has the cluster. Nothing is checked, and a mistake in a fault's value ends nothing. */
  isHeld = false;
  /** Set once a budget or an interruption has taken a part of the run away. */
  cut: Cut | undefined;
  /** Plays the script, or this round's schedule of faults. */
  player: Player | undefined;
  #missedEarlier: readonly MissedStep[] = [];
  course: Course | undefined;
  arrivals: readonly Arrivals[] = [];

  readonly #tasks: RunTasks;
  readonly #listeners: ((event: Op) => void)[] = [];
  /** Undefined until a stage has asked in this round. */
  #looksWrong: boolean | undefined;

  constructor(
    test: Test<unknown>,
    booted: Stage<unknown>,
    sink: Sink,
    record: Sink["record"],
    tasks: RunTasks,
  ) {
    const { workload } = test;
    const { cluster, runtime } = booted;
    const recording = new Recording(test, booted, {
      record,
      react: (event) => this.#react(event),
      perform: (call) => this.#perform(call),
    });
    this.test = test;
    this.sink = sink;
    this.booted = booted;
    this.cluster = cluster;
    this.runtime = runtime;
    this.recording = recording;
    this.#tasks = tasks;
    this.caller = {
      runtime,
      nodes: recording.nodes,
      now: () => recording.now(),
      invoke: (node, call) => recording.clientDoes(node, call),
      invokeAside: (node, call) => recording.newClientDoes(node, call),
    };
    this.healer = new Healer(
      cluster,
      runtime,
      test.faults,
      () => recording.injectors.all,
      test.plan.availability.outage !== undefined,
      extraRoundTrip(test.plan),
      leastRecoveryOf(test.plan),
    );
    this.minority = new MinorityCalls(test, cluster, recording, this.healer);
    this.memory = new MemoryGuard(sink.replayed, () => workload.isFull?.() === true);
    this.early = new EarlyCheck(test, recording.events, () => booted.observedSoFar?.());
    if (test.store !== undefined) {
      const leaders = InferredLeaders.of(cluster, test.store, workload.converges);
      const history = (): History => recording.history();
      this.store = new Store(test, test.store, { ...this.caller, cluster, leaders, history });
    }
  }

  /** The time that each round gets beyond the limits of its stages. */
  get grace(): Nanos {
    const { plan } = this.test;
    return GRACE + GRACE_ROUND_TRIPS * extraRoundTrip(plan) + GRACE_RECOVERIES * leastRecoveryOf(plan);
  }

  /** The steps of the script, or the entries of the schedule, that did not happen in some round. */
  missedSteps(history: History, unseen: ReadonlySet<number>): MissedStep[] {
    const latest = this.player?.missedSteps(history, this.starts.recovery !== undefined, unseen) ?? [];
    return [...new Map([...latest, ...this.#missedEarlier].map((each) => [each.step, each])).values()];
  }

  /** Passes each later event to the listener, once the event is in the history. */
  onEvent(listener: (event: Op) => void): void {
    this.#listeners.push(listener);
  }

  /** Notes the start of a phase in the result and in the trace. */
  enter(phase: string): void {
    this.starts[phase] = this.recording.now();
    this.runtime.trace(`phase-${phase}`);
  }

  /** Tells the command line what the run is doing. */
  announce(phase: keyof typeof TITLES): void {
    const { recording, cluster, store } = this;
    // The promises of an aborted run may still go on to their next stage.
    if (recording.isClosed) return;
    this.#tasks.begin(TITLES[phase], {
      phase,
      since: recording.now(),
      nodes: cluster.nodes,
      nodeNames: this.test.nodeNames,
      events: recording.events,
      early: this.early,
      now: () => recording.now(),
      leader: async () => (await cluster.apparentLeader?.()) ?? store?.leaders.current()[0],
    });
  }

  /** Checks a history in mid-run, with the workload's checkers and `others`. */
  check(history: History, others: readonly Checker[] = []): readonly Verdict[] {
    const { plan, workload } = this.test;
    return checkAll([...workload.checkers, ...others], history, new Budget(Math.ceil(plan.budget * MID_RUN)));
  }

  /**
   * Returns the verdict so far, and begins another round unless that verdict is invalid. A failing round is the last, so
   * the stored history gives the same verdict.
   */
  nextRound(): Validity {
    const history = this.recording.history();
    const verdicts = this.check(history, this.test.checkers);
    const validity = worst(verdicts.map((verdict) => verdict.validity));
    if (validity === "invalid") return validity;
    this.#missedEarlier = this.missedSteps(history, unseenIn(this.test, history, []));
    for (const phase of ["round", "recovery", "final"]) delete this.starts[phase];
    this.#looksWrong = undefined;
    this.recording.moveClientsTo(0);
    this.enter("round");
    return validity;
  }

  /** Whether this round has left a wrong state, which the writes of another round might repair before it is reported. */
  async looksWrong(): Promise<boolean> {
    const { isWrong } = this.test.ending ?? {};
    this.#looksWrong ??= isWrong !== undefined && (await this.offRecord(isWrong));
    return this.#looksWrong;
  }

  /** Lets `play` use the cluster with clients whose calls stay out of the history. */
  offRecord<T>(play: (scene: EndingScene) => T): Promise<Awaited<T>> {
    const { cluster, runtime, recording, healer } = this;
    const { faults } = this.test;
    const isOver = (): boolean => recording.isClosed || !healer.isHealthy;
    return recording.offRecord((clients) =>
      play({
        ...clients,
        cluster,
        runtime,
        isOver,
        faults,
        history: recording.history(),
        bound: healer.bound,
      }),
    );
  }

  /** Returns a function that gives the run a new `player`. Call it after the workload's setup. */
  playerFactory(changes: Partial<Scene> = {}): (optionsOf: OptionsOf) => Player {
    const { plan, workload, faults, servesByMajority, store } = this.test;
    const { cluster, recording } = this;
    const scene: Scene = {
      ...this.caller,
      plan,
      cluster,
      faults,
      probes: workload.singleCalls ?? workload.probes?.() ?? [],
      functions: plan.script?.length ? workload.functions?.() : undefined,
      bound: boundOfSteps(plan, this.healer.bound),
      servesByMajority: servesByMajority === true || store?.quorum === "majority",
      mayDemote: store !== undefined,
      isLeaderInferred: store?.hasLeads === false,
      lookups: recording.lookups,
      hitsOf: (fault, span) => recording.injectors.hitsOf(fault, span),
      unfinishedOf: (fault, span) => recording.injectors.unfinishedOf(fault, span),
      wake: () => recording.driver.wake(),
      isViolated: () => this.#isViolated(),
      ...changes,
    };
    return (optionsOf) => {
      this.player = new Player(scene, optionsOf);
      return this.player;
    };
  }

  close(): void {
    this.player?.stop();
    this.recording.close();
  }

  #isViolated(): boolean {
    const { plan, workload } = this.test;
    return beginsInvalid(this.recording.events, workload.checkers, Math.ceil(plan.budget * MID_RUN));
  }

  #react(event: Op): void {
    const { driver } = this.recording;
    for (const listener of this.#listeners) listener(event);
    this.player?.feed.record(event);
    this.store?.record(event, this.isLoading);
    if (this.starts.final !== undefined && event.type !== "invoke") this.healer.noteFinal(event);
    if (this.memory.endsLoad(event, this.isLoading)) {
      this.isLastRound = true;
      driver.cease();
    }
    if (this.hasFailed || this.isHeld) return;
    this.early.advance();
    // Once the recovery has begun, the run is about to be checked as a whole, which needs all its final reads.
    if (!this.test.plan.failFast || this.starts.recovery !== undefined) return;
    if (this.early.violation === undefined && !this.cluster.can.recovery?.hasCrashed?.()) return;
    this.hasFailed = true;
    driver.cease();
  }

  /** Performs a call of the nemesis. A script that was made from a history may have the calls of any stage. */
  async #perform(call: Call): Promise<Json> {
    if (call.f === IDLE || call.f === UNMET) return null;
    const { prober } = this.recording;
    if (prober && ENDS_OF_LOAD.includes(call.f)) await prober.finish();
    if (call.f === PROBE) return this.offRecord((scene) => this.#probe(scene));
    if (call.f === AWAIT_MAJORITY) return this.minority.awaitMajority(call.value as Minority);
    if (call.f === END_MINORITY) return this.minority.end();
    if (call.f === "heal-core") return this.healer.healCore(this.store?.servesAmong);
    if (call.f !== "heal-all") return this.#invoke(call);
    this.recording.ownership.clear();
    return { ...(await this.healer.healAll()), ...this.#unconditionalWrites() };
  }

  /** Starts or heals one fault. */
  #invoke(call: Call): Promise<Json> {
    const { injectors, driver } = this.recording;
    if (this.isHeld)
      return injectors.invoke(call).catch((error: unknown) => {
        throw error instanceof UsageError ? new NotInjectedError(error.message) : error;
      });
    const mayEnd = this.sink.keepsFaults && (this.isLoading || this.isScripting);
    if (!mayEnd || faultCall(call.f).verb !== "heal" || !this.#isViolated()) return injectors.invoke(call);
    this.hasFailed = true;
    driver.cease();
    throw new Error("the fault is left in force");
  }

  /** Liveness has only the history, so the heal records which functions are unconditional writes. */
  #unconditionalWrites(): { readonly unconditional?: string[] } {
    const unconditional = unconditionalAmong(this.test.workload.probes?.());
    return unconditional.length > 0 ? { unconditional } : {};
  }

  #probe(scene: EndingScene): Promise<Json> {
    const { plan, workload, ending } = this.test;
    const probing = {
      ...scene,
      // A store's script has had each single operation served by now.
      probes: this.store && playOf(plan).kind === "steps" && !ending ? [] : (workload.probes?.() ?? []),
      sessionProbes: dueAmong(workload.sessionProbes, () => scene.history),
      timeout: plan.timeout * SECOND,
      store: this.store?.leaders,
    };
    const probe = async (): Promise<Probed> => {
      if (workload.probes) return probeAll(probing);
      const probed = await (probing.sessionProbes.length > 0 ? probeAll(probing) : retryLateRefusals(scene));
      const served = probed.unserved.length > 0 ? [] : await servedAgain(failingIn(scene.history), scene);
      return served.length > 0 ? { ...probed, servedAgain: served } : probed;
    };
    return ending?.play(scene, probe) ?? probe();
  }
}
