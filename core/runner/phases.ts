/** Orders the phases of a run on a booted cluster, from setup to the probes. */

import { Budget, type Checker, type Validity, type Verdict } from "../checker.ts";
import { clients } from "../generator/threads.ts";
import type { History } from "../history/history.ts";
import { AWAIT_MAJORITY, END_MINORITY, type Minority } from "../history/minority.ts";
import { type Call, IDLE, type Json, type Nanos, type NodeId, type Op } from "../history/op.ts";
import { PROBE } from "../history/probed.ts";
import { UNMET } from "../history/unmet.ts";
import type { Stage } from "../place.ts";
import { AT_CALL, type Course } from "../plan/case.ts";
import { concludes, type Plan, type ScriptedCall } from "../plan.ts";
import { checkAll, worst } from "../result/compose.ts";
import type { MissedStep } from "../result.ts";
import { SECOND } from "../runtime/runtime.ts";
import { wait } from "../runtime/wait.ts";
import { boundOfSteps, lengthOfSteps, Player } from "../script/player.ts";
import type { OptionsOf, Scene } from "../script/scene.ts";
import { UsageError } from "../usage-error.ts";
import type { Arrivals } from "./arrivals.ts";
import { CasePlayer } from "./case.ts";
import { beginsInvalid, EarlyCheck } from "./early-check.ts";
import type { EndingScene } from "./ending.ts";
import { FinalReads } from "./final-reads.ts";
import type { Sink, Test } from "./interfaces.ts";
import { Load, whyFinalIsLast } from "./load.ts";
import { MemoryGuard } from "./memory.ts";
import { MinorityStage } from "./minority-stage.ts";
import { endOfBackoff, longestWaiting } from "./patience.ts";
import { probeAll } from "./probes.ts";
import { Recording } from "./recording.ts";
import { Healer } from "./recovery.ts";
import { InferredLeaders } from "./store/leaders.ts";
import { Store } from "./store/store.ts";
import type { RunTasks } from "./tasks.ts";

/** How often a workload's setup is tried. */
const SETUPS = 30;
/** After so many attempts, the setup of a store goes to its nodes in turn, since the first may be a follower. */
const SETUPS_ON_FIRST = 5;
/** The share of the plan's budget that a check in mid-run may take. */
const MID_RUN = 1 / 20;
/** The titles of the phases that are announced, by their short names. */
const TITLES = {
  load: "running the workload",
  minority: "breaking a minority of the nodes",
  recovery: "healing the faults, and waiting for the recovery",
  "final reads": "reading the final state",
};

export class Phases<Api> {
  readonly recording: Recording<Api>;
  /** Undefined unless the system is a user's replicated store. */
  readonly store: Store | undefined;
  readonly #test: Test<Api>;
  readonly #stage: Stage<Api>;
  readonly #tasks: RunTasks;
  readonly #healer: Healer;
  readonly #reads: FinalReads;
  readonly #minority: MinorityStage;
  readonly #early: EarlyCheck | undefined;
  /** Plays the script, or this round's schedule of faults. */
  #script: Player | undefined;
  #case: CasePlayer | undefined;
  /** A violation was found during the load, and the plan has `failFast`. */
  #hasFailed = false;
  /** Only a random load can end at any event: a script or a case may rely on its last steps. */
  #isLoading = false;
  memory: MemoryGuard | undefined;
  course: Course | undefined;
  arrivals: readonly Arrivals[] = [];
  /** When each phase began. */
  readonly starts: { [phase: string]: Nanos } = {};
  /** The verdicts of the rounds before the present one. */
  readonly earlierRounds: Validity[] = [];

  constructor(test: Test<Api>, stage: Stage<Api>, record: (event: Op) => void, tasks: RunTasks) {
    this.#tasks = tasks;
    this.#test = test;
    this.#stage = stage;
    const { plan, workload } = test;
    const recording = new Recording(test, stage, {
      record,
      react: (event) => this.#react(event),
      perform: (call) => this.#perform(call),
    });
    this.recording = recording;
    const { nodes, events } = recording;
    this.#healer = new Healer(stage.cluster, stage.runtime, test.faults, () => recording.injectors.all);
    this.#early = plan.failFast ? new EarlyCheck(workload.checkers, plan.budget) : undefined;
    const caller = {
      cluster: stage.cluster,
      runtime: stage.runtime,
      nodes,
      now: () => recording.now(),
      history: () => recording.history(),
      invoke: (node: NodeId, call: Call) => recording.clientDoes(node, call),
      invokeAside: (node: NodeId, call: Call) => recording.newClientDoes(node, call),
    };
    if (test.store !== undefined) {
      const leaders = InferredLeaders.of(stage.cluster, test.store);
      this.store = new Store(test as Test<unknown>, test.store, { ...caller, leaders });
    }
    this.#reads = new FinalReads(test as Test<unknown>, {
      ...caller,
      stage,
      events,
      driver: recording.driver,
      healer: this.#healer,
      check: (history) => this.#check(history),
      moveClientsTo: (firstNode) => recording.moveClientsTo(firstNode),
      isClosed: () => recording.isClosed,
    });
    this.#minority = new MinorityStage(test as Test<unknown>, {
      ...caller,
      healer: this.#healer,
      store: this.store,
      nemesis: (call) => recording.nemesisDoes(call),
      readUntil: (deadline, view) =>
        this.#reads.until(deadline, (events) => this.#check(view(events)).some(isInvalid)),
      lag: async (minority, bound) => {
        const { lag } = test.ending ?? {};
        // Nothing may have been healed yet.
        const isOver = (): boolean => recording.isClosed;
        const catchUp = lag && (await this.#inScene((scene) => lag({ ...scene, isOver }, minority, bound)));
        return catchUp && (() => this.#inScene((scene) => catchUp({ ...scene, isOver })));
      },
    });
  }

  #react(event: Op): void {
    const { driver, events } = this.recording;
    this.#case?.record(event);
    this.#script?.feed.record(event);
    this.store?.record(event, this.#isLoading);
    const { final } = this.starts;
    if (final !== undefined && (event.type === "fail" || event.type === "info"))
      this.#healer.finalFailed(event.time - final - this.recording.timeout(event.f));
    if (this.memory?.endsLoad(event, this.#isLoading)) driver.cease();
    if (this.#early === undefined || this.#hasFailed) return;
    const { recovery } = this.#stage.cluster.can;
    const hasCrashed = this.starts.recovery === undefined && recovery?.hasCrashed?.() === true;
    if (!hasCrashed && !this.#early.findsViolation(events)) return;
    this.#hasFailed = true;
    driver.cease();
  }

  playUntil(sink: Sink): Promise<void> {
    const { signal } = sink;
    if (signal === undefined) return this.#play(sink);
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      // The sockets of simulated clients may be closed only within an event.
      const abort = (): void =>
        void this.#stage.runtime.timer(0, () => {
          this.close();
          reject(signal.reason);
        });
      signal.addEventListener("abort", abort);
      this.#play(sink)
        .then(resolve, reject)
        .finally(() => signal.removeEventListener("abort", abort));
    });
  }

  /** Runs all phases, and resolves when the last operation has completed. */
  async #play(sink: Sink): Promise<void> {
    const { plan, workload, skipped, skip } = this.#test;
    const { cluster } = this.#stage;
    await cluster.ready(cluster.nodes);
    const first = this.recording.nodes[0] as NodeId;
    if (workload.setup !== undefined) await this.#setUp(workload.setup.bind(workload));
    if (skipped) await skip?.(cluster.api(first), skipped);
    this.memory = new MemoryGuard(sink.replayed, () => workload.isFull?.() === true);
    this.#enter("load");
    this.#announce("load");
    if (plan.exploredCase !== undefined) await this.#playCase(plan.exploredCase);
    else if (plan.script !== undefined) await this.#playScript(plan.script);
    else await this.#playRounds(this.#load(), sink);
    this.#enter("end");
    this.recording.driver.close();
  }

  async #playCase(explored: NonNullable<Plan["exploredCase"]>): Promise<void> {
    const { plan, workload } = this.#test;
    const { cluster, runtime } = this.#stage;
    const { driver, injectors } = this.recording;
    this.#case = new CasePlayer(explored, {
      driver,
      runtime,
      concurrency: plan.concurrency,
      traffic: cluster.can.traffic,
      operations: () => workload.operations?.() ?? [],
      hits: () => injectors.hitsOf(AT_CALL),
      ready: (node) => cluster.ready([node]),
    });
    this.course = await this.#case.play();
    await this.#settle();
  }

  async #playScript(calls: readonly ScriptedCall[]): Promise<void> {
    this.#test.requireGeneratedCalls?.();
    await this.recording.driver.phase(this.#load().scripted(this.recording.now()));
    this.#script?.stop();
    if (concludes(calls) && !this.#hasFailed && (await this.#settle(true))) await this.#end();
  }

  #load(): Load {
    const { plan, workload, faults, servesByMajority } = this.#test;
    const { cluster, runtime } = this.#stage;
    const { store } = this;
    const scene: Scene = {
      plan,
      cluster,
      runtime,
      faults,
      nodes: this.recording.nodes,
      probes: workload.singleCalls ?? workload.probes?.() ?? [],
      functions: plan.script?.length ? workload.functions?.() : undefined,
      bound: boundOfSteps(plan, this.#healer.bound),
      servesByMajority: servesByMajority === true || store?.traits.quorum === "majority",
      isLeaderInferred: store?.traits.hasLeads === false,
      now: () => this.recording.now(),
      invokeAside: (node, call) => this.recording.newClientDoes(node, call),
      hitsOf: (fault, span) => this.recording.injectors.hitsOf(fault, span),
      wake: () => this.recording.driver.wake(),
      isViolated: () =>
        beginsInvalid(this.recording.events, workload.checkers, Math.ceil(plan.budget * MID_RUN)),
    };
    const playerOf = (optionsOf: OptionsOf): Player => {
      this.#script = new Player(scene, optionsOf);
      return this.#script;
    };
    return new Load(
      plan,
      workload.generator,
      faults,
      this.#stage,
      playerOf,
      store && (() => store.isStalled),
    );
  }

  async #playRounds(load: Load, sink: Sink): Promise<void> {
    const { plan, workload } = this.#test;
    const minorities = this.#minority.drawFaults();
    for (let round = 0; ; round++) {
      await this.#playLoad(load, round);
      if (this.store?.isPremature && !this.#hasFailed) {
        for (const name of this.recording.injectors.started)
          await this.recording.nemesisDoes({ f: `heal-${name}`, value: null });
        await this.store.awaitFirstWrite();
        this.recording.moveClientsTo(0);
        await this.#playLoad(load, round);
      }
      // After a violation the verdict is known, so recovery and final reads are skipped.
      if (this.#hasFailed) return;
      if (this.memory?.outOfMemory !== undefined) {
        if (await this.#settle()) break;
        return;
      }
      // Some final reads cannot be made twice, so they wait for the end.
      if (minorities[0] && whyFinalIsLast(workload) !== undefined) {
        await this.recording.nemesisDoes({ f: "heal-all", value: null });
        if (await this.#playMinority(minorities[0])) break;
        return;
      }
      if (!(await this.#settle())) return;
      // The last round looks too, so that no round depends on how many follow it.
      if ((plan.roundsPerBoot ?? minorities[0]) !== undefined && (await this.#looksWrong())) break;
      if (round + 1 < (plan.roundsPerBoot ?? 1) && !sink.isEnough?.()) {
        const validity = this.#nextRound();
        if (validity === "invalid") break;
        this.earlierRounds.push(validity);
        this.#announce("load");
        continue;
      }
      for (const [i, fault] of minorities.slice(0, round + 1).entries()) {
        if ((i > 0 && (await this.#looksWrong())) || this.#nextRound() === "invalid") break;
        if (!(await this.#playMinority(fault))) return;
      }
      break;
    }
    await this.#end();
  }

  async #playLoad(load: Load, round: number): Promise<void> {
    const isServing = (): boolean =>
      this.#test.isServingAgain?.(this.#test.plan, this.recording.history()) ?? true;
    if (this.store?.needsLeader) await this.store.awaitLeader();
    this.#isLoading = true;
    await this.recording.driver.phase(load.of(round, this.recording.driver.now(), isServing));
    this.#isLoading = false;
    this.arrivals = load.arrivals;
    this.#script?.stop();
  }

  /** Resolves to the verdict so far. A failing round is the last, so the stored history gives the same verdict. */
  #nextRound(): Validity {
    const validity = worst(
      this.#check(this.recording.history(), this.#test.checkers).map(({ validity }) => validity),
    );
    if (validity === "invalid") return validity;
    for (const phase of ["round", "recovery", "final"]) delete this.starts[phase];
    this.recording.moveClientsTo(0);
    this.#enter("round");
    return validity;
  }

  async #looksWrong(): Promise<boolean> {
    const { isWrong } = this.#test.ending ?? {};
    return isWrong !== undefined && this.#inScene(isWrong);
  }

  /** A last round without load. Its fault lasts long enough for short leases to expire, and is left to `#settle`. */
  async #playMinority(fault: Call): Promise<boolean> {
    this.#announce("minority");
    await this.recording.nemesisDoes(fault);
    await wait(
      this.#stage.runtime,
      Math.min(this.#minority.bound, Math.round((this.#test.plan.duration / 2) * SECOND)),
    );
    return this.#settle(true);
  }

  /** A check in mid-run, by the workload's checkers and `others`. */
  #check(history: History, others: readonly Checker[] = []): readonly Verdict[] {
    const { plan, workload } = this.#test;
    return checkAll([...workload.checkers, ...others], history, new Budget(Math.ceil(plan.budget * MID_RUN)));
  }

  /** Setup is retried: no fault is active yet, but a request to a slow cluster may time out. */
  async #setUp(setup: (api: Api) => Promise<void>): Promise<void> {
    const apis: Api[] = [];
    for (let attempt = 1; ; attempt++) {
      const turn = this.store ? Math.max(0, attempt - SETUPS_ON_FIRST) % this.recording.nodes.length : 0;
      apis[turn] ??= this.#stage.cluster.api(this.recording.nodes[turn] as NodeId);
      try {
        return await setup(apis[turn]);
      } catch (error) {
        if (attempt === SETUPS || error instanceof UsageError) throw error;
        await new Promise<void>((resolve) => this.#stage.runtime.timer(SECOND, resolve));
      }
    }
  }

  /** Runs the recovery phase and the final reads. Returns whether the cluster is fit for more operations. */
  async #settle(keepsMinority = false): Promise<boolean> {
    const { workload, faults } = this.#test;
    const { cluster } = this.#stage;
    this.#enter("recovery");
    this.#announce("recovery");
    if (keepsMinority) await this.#minority.play();
    const backoff = cluster.services
      ? Math.max(0, endOfBackoff(this.recording.history(), faults) - this.recording.now())
      : 0;
    this.#healer.allow(backoff);
    if (workload.quiet !== undefined) {
      for (const { name } of faults) await this.recording.nemesisDoes({ f: `heal-${name}`, value: null });
      await this.recording.driver.phase(clients(workload.quiet));
    }
    if (cluster.can.recovery !== undefined && faults.length > 0)
      await this.recording.nemesisDoes({ f: "heal-core", value: null });
    await this.recording.nemesisDoes({ f: "heal-all", value: null });
    if (this.#healer.isHopeless) return false;
    this.#enter("final");
    this.#announce("final reads");
    if (
      (workload.final ?? workload.readBack) !== undefined &&
      !(await this.#healer.outlast(this.store ? this.#reads.ofStore(this.store) : this.#reads.ofAny(backoff)))
    )
      this.#enter("abandoned");
    return this.starts.abandoned === undefined && this.#healer.isHealthy;
  }

  /** A store that has recovered must survive the next fault. The probes come last, since the history lacks their writes. */
  async #end(): Promise<void> {
    const { plan, workload, ending } = this.#test;
    if (this.store && this.#minority.isDueForStore && this.#nextRound() !== "invalid") {
      this.#announce("minority");
      await this.#minority.playStore(this.store);
      if (!(await this.#settle())) return;
    }
    // A store's script has had each operation served by then.
    const isProbed = workload.probes?.().length && !(this.store && plan.scriptSteps);
    if (ending || isProbed) await this.recording.nemesisDoes({ f: PROBE, value: null });
  }

  #probe(): Promise<Json> {
    const { plan, workload, ending } = this.#test;
    return this.#inScene((scene) => {
      const probing = {
        ...scene,
        probes: workload.probes?.() ?? [],
        timeout: plan.timeout * SECOND,
        store: this.store?.leaders,
      };
      return ending?.play(scene, () => probeAll(probing)) ?? probeAll(probing);
    });
  }

  #inScene<T>(play: (scene: EndingScene) => T): Promise<Awaited<T>> {
    const { cluster, runtime } = this.#stage;
    const isOver = (): boolean => this.recording.isClosed || !this.#healer.isHealthy;
    return this.recording.offRecord((clients) =>
      play({
        ...clients,
        cluster,
        runtime,
        isOver,
        faults: this.#test.faults,
        history: this.recording.history(),
        bound: this.#healer.bound,
      }),
    );
  }

  /** The steps of the script, or of the last round's schedule, that did not happen. */
  get missedSteps(): MissedStep[] {
    return this.#script?.missedSteps(this.starts.recovery !== undefined) ?? [];
  }

  close(): void {
    this.#script?.stop();
    this.recording.close();
  }

  /** The most that a round may wait on purpose. A broken minority takes two more recoveries, and its own bound thrice. */
  get longestWaiting(): Nanos {
    const once =
      longestWaiting(this.#test.workload, this.#stage.cluster.services !== undefined) +
      lengthOfSteps(this.#test.plan, this.#healer.bound);
    if (this.store !== undefined) {
      // Its load may begin twice, and each minority may take a write, a read and their control.
      const twice = this.store.traits.formsWithin + Math.round(this.#test.plan.duration * SECOND);
      return (
        2 * once + twice + 4 * this.#healer.bound + 3 * this.recording.nodes.length * this.#minority.bound
      );
    }
    return this.#minority.isPossible ? 3 * (once + this.#minority.bound) : once;
  }

  #enter(phase: string): void {
    this.starts[phase] = this.recording.driver.now();
    this.#stage.runtime.trace(`phase-${phase}`);
  }

  #announce(phase: keyof typeof TITLES): void {
    const { recording, store } = this;
    // The promises of an aborted run may still go on to their next phase.
    if (recording.isClosed) return;
    const { cluster } = this.#stage;
    this.#tasks.begin(TITLES[phase], {
      phase,
      since: recording.now(),
      nodes: cluster.nodes,
      nodeNames: this.#test.nodeNames,
      events: recording.events,
      now: () => recording.now(),
      leader: async () => (await cluster.apparentLeader?.()) ?? store?.leaders.current()[0],
    });
  }

  async #perform(call: Call): Promise<Json> {
    if (call.f === IDLE || call.f === UNMET) return null;
    if (call.f === PROBE) return this.#probe();
    if (call.f === AWAIT_MAJORITY) return this.#minority.awaitMajority(call.value as Minority);
    if (call.f === END_MINORITY) return this.#minority.end();
    if (call.f === "heal-core") return this.#healer.healCore(this.store?.servesAmong);
    if (call.f === "heal-all") return this.#healer.healAll();
    return this.recording.injectors.invoke(call);
  }
}

function isInvalid({ validity }: Verdict): boolean {
  return validity === "invalid";
}
