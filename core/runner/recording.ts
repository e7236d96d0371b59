/** Plays the phases of a run on a booted cluster, from setup to the probes, and records their events. */
import { AT_CALL, type Course, isFaultlessRace } from "../case.ts";
import { Budget, type Checker, type Validity, type Verdict } from "../checker.ts";
import { checkAll, worst } from "../compose.ts";
import type { Fault, Injector } from "../fault.ts";
import { script } from "../generator/script.ts";
import { clients } from "../generator/threads.ts";
import { History } from "../history/history.ts";
import { AWAIT_MAJORITY, END_MINORITY, type Minority } from "../history/minority.ts";
import {
  type Call,
  IDLE,
  type Json,
  type Nanos,
  NEMESIS,
  type NodeId,
  type Op,
  type Process,
} from "../history/op.ts";
import { PROBE } from "../history/probed.ts";
import { UNMET } from "../history/unmet.ts";
import type { Stage } from "../place.ts";
import { concludes } from "../plan.ts";
import type { FaultSummary } from "../result.ts";
import { SECOND } from "../runtime/runtime.ts";
import { wait } from "../runtime/wait.ts";
import { lengthOfSteps, Player } from "../script/player.ts";
import type { OptionsOf, Scene } from "../script/scene.ts";
import { UsageError } from "../usage-error.ts";
import { CallEvents } from "./calls.ts";
import { CasePlayer } from "./case.ts";
import { markingContention } from "./contention.ts";
import { Driver } from "./driver.ts";
import { beginsInvalid, EarlyCheck } from "./early-check.ts";
import type { EndingScene } from "./ending.ts";
import { FinalReads } from "./final-reads.ts";
import { Injectors } from "./injectors.ts";
import type { Sink, Test } from "./interfaces.ts";
import { Load, whyFinalIsLast } from "./load.ts";
import { MemoryGuard } from "./memory.ts";
import { MinorityStage } from "./minority-stage.ts";
import { endOfBackoff, longestWaiting } from "./patience.ts";
import { probeAll } from "./probes.ts";
import { Healer } from "./recovery.ts";
import { InferredLeaders } from "./store/leaders.ts";
import { Store } from "./store/store.ts";
import { Worker, type WorkerOptions } from "./worker.ts";

/** How often a workload's setup is tried. */
const SETUPS = 30;
/** After so many attempts, the setup of a store goes to its nodes in turn, since the first may be a follower. */
const SETUPS_ON_FIRST = 5;
/** The share of the plan's budget that a check in mid-run may take. */
const MID_RUN = 1 / 20;

export class Recording<Api> {
  /** Undefined unless the system is a user's replicated store. */
  readonly store: Store | undefined;
  readonly #test: Test<Api>;
  readonly #stage: Stage<Api>;
  readonly #driver: Driver;
  readonly #healer: Healer;
  readonly #reads: FinalReads;
  readonly #minority: MinorityStage;
  readonly #injectors: Injectors;
  /** Plays the script, or this round's schedule of faults. */
  #script: Player | undefined;
  /** A violation was found during the load, and the plan has `failFast`. */
  #hasFailed = false;
  /** The position of the node that thread 0 talks to. */
  #firstNode = 0;
  #isClosed = false;
  readonly #nodes: readonly NodeId[];
  readonly #player: CasePlayer | undefined;
  /** Only a random load can end at any event: a script or a case may rely on its last steps. */
  #isLoading = false;
  memory: MemoryGuard | undefined;
  course: Course | undefined;
  readonly events: Op[] = [];
  readonly phases: { [phase: string]: Nanos } = {};
  /** The verdicts of the rounds before the present one. */
  readonly earlierRounds: Validity[] = [];

  constructor(test: Test<Api>, stage: Stage<Api>, record: (event: Op) => void) {
    this.#test = test;
    this.#stage = stage;
    const { plan, workload } = test;
    const nodes = stage.cluster.entry ?? stage.cluster.nodes;
    this.#nodes = nodes;
    const calls = new CallEvents();
    const { traffic } = stage.cluster.can;
    const isRace = plan.exploredCase !== undefined && isFaultlessRace(plan.exploredCase);
    const marked = traffic && plan.failOn?.length ? markingContention(traffic, isRace) : (event: Op) => event;
    const open = (fault: Fault): Injector => fault.open(stage.cluster, stage.runtime, calls);
    this.#injectors = new Injectors(test.faults, open);
    this.#healer = new Healer(stage.cluster, stage.runtime, test.faults, () => this.#injectors.all);
    const { recovery } = stage.cluster.can;
    const early = plan.failFast ? new EarlyCheck(workload.checkers, plan.budget) : undefined;
    const { events } = this;
    this.#driver = new Driver({
      ...this.#clientsOf(
        (process) => nodes[((process % plan.concurrency) + this.#firstNode) % nodes.length] as NodeId,
      ),
      concurrency: plan.concurrency,
      // The player paces its own attempts, and a client's pause would make them miss their moments.
      renewsClients: plan.workload === "register" && plan.scriptSteps?.every(({ load }) => !load) === true,
      began: stage.began,
      nemesis: (call) => this.#perform(call),
      record: (happened) => {
        const event = this.#injectors.announced(marked(stage.redact?.(happened) ?? happened));
        record(event);
        events.push(event);
        calls.record(event);
        this.#player?.record(event);
        this.#script?.feed.record(event);
        this.store?.record(event, this.#isLoading);
        const { final } = this.phases;
        if (final !== undefined && (event.type === "fail" || event.type === "info"))
          this.#healer.finalFailed(event.time - final - this.#timeout(event.f));
        if (this.memory?.endsLoad(event, this.#isLoading)) this.#driver.cease();
        if (early === undefined || this.#hasFailed) return;
        const hasCrashed = this.phases.recovery === undefined && recovery?.hasCrashed?.() === true;
        if (!hasCrashed && !early.findsViolation(events)) return;
        this.#hasFailed = true;
        this.#driver.cease();
      },
    });
    const caller = {
      cluster: stage.cluster,
      runtime: stage.runtime,
      nodes,
      now: () => this.now(),
      history: () => this.#history(),
      invoke: (node: NodeId, call: Call) => this.#clientDoes(node, call),
    };
    if (test.store !== undefined) {
      const leaders = InferredLeaders.of(stage.cluster, test.store);
      this.store = new Store(test as Test<unknown>, test.store, { ...caller, leaders });
    }
    this.#reads = new FinalReads(test as Test<unknown>, {
      ...caller,
      stage,
      events,
      driver: this.#driver,
      healer: this.#healer,
      check: (history) => this.#check(history),
      moveClientsTo: (firstNode) => this.#moveClientsTo(firstNode),
      isClosed: () => this.#isClosed,
    });
    this.#minority = new MinorityStage(test as Test<unknown>, {
      ...caller,
      healer: this.#healer,
      store: this.store,
      nemesis: (call) => this.#nemesisDoes(call),
      readUntil: (deadline, view) =>
        this.#reads.until(deadline, (events) => this.#check(view(events)).some(isInvalid)),
      lag: async (minority, bound) => {
        const { lag } = test.ending ?? {};
        // Nothing may have been healed yet.
        const isOver = (): boolean => this.#isClosed;
        const catchUp = lag && (await this.#inScene((scene) => lag({ ...scene, isOver }, minority, bound)));
        return catchUp && (() => this.#inScene((scene) => catchUp({ ...scene, isOver })));
      },
    });
    this.#player =
      plan.exploredCase &&
      new CasePlayer(plan.exploredCase, {
        driver: this.#driver,
        runtime: stage.runtime,
        concurrency: plan.concurrency,
        traffic,
        operations: () => workload.operations?.() ?? [],
        hits: () => this.#injectors.hitsOf(AT_CALL),
        ready: (node) => stage.cluster.ready([node]),
      });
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
    const first = this.#nodes[0] as NodeId;
    if (workload.setup !== undefined) await this.#setUp(workload.setup.bind(workload));
    if (skipped) await skip?.(cluster.api(first), skipped);
    this.memory = new MemoryGuard(sink.replayed, () => workload.isFull?.() === true);
    this.#enter("load");
    if (this.#player !== undefined) {
      this.course = await this.#player.play();
      await this.#settle();
    } else if (plan.script !== undefined) {
      await this.#driver.phase(this.#load().scripted(this.now()));
      this.#script?.stop();
      if (concludes(plan.script) && !this.#hasFailed && (await this.#settle(true))) await this.#end();
    } else await this.#playRounds(this.#load(), sink);
    this.#enter("end");
    this.#driver.close();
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
      nodes: this.#nodes,
      probes: workload.singleCalls ?? workload.probes?.() ?? [],
      bound: this.#healer.bound,
      servesByMajority: servesByMajority === true || store?.traits.quorum === "majority",
      isLeaderInferred: store?.traits.hasLeads === false,
      now: () => this.now(),
      wake: () => this.#driver.wake(),
      isViolated: () => beginsInvalid(this.events, workload.checkers, Math.ceil(plan.budget * MID_RUN)),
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
        for (const name of this.#injectors.started)
          await this.#nemesisDoes({ f: `heal-${name}`, value: null });
        await this.store.awaitFirstWrite();
        this.#moveClientsTo(0);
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
        await this.#nemesisDoes({ f: "heal-all", value: null });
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
    const isServing = (): boolean => this.#test.isServingAgain?.(this.#test.plan, this.#history()) ?? true;
    if (this.store?.needsLeader) await this.store.awaitLeader();
    this.#isLoading = true;
    await this.#driver.phase(load.of(round, this.#driver.now(), isServing));
    this.#isLoading = false;
    this.#script?.stop();
  }

  /** Resolves to the verdict so far. A failing round is the last, so the stored history gives the same verdict. */
  #nextRound(): Validity {
    const validity = worst(this.#check(this.#history(), this.#test.checkers).map(({ validity }) => validity));
    if (validity === "invalid") return validity;
    for (const phase of ["round", "recovery", "final"]) delete this.phases[phase];
    this.#moveClientsTo(0);
    this.#enter("round");
    return validity;
  }

  async #looksWrong(): Promise<boolean> {
    const { isWrong } = this.#test.ending ?? {};
    return isWrong !== undefined && this.#inScene(isWrong);
  }

  /** A last round without load. Its fault lasts long enough for short leases to expire, and is left to `#settle`. */
  async #playMinority(fault: Call): Promise<boolean> {
    await this.#nemesisDoes(fault);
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

  #history(): History {
    return new History(this.events.slice());
  }

  /** Setup is retried: no fault is active yet, but a request to a slow cluster may time out. */
  async #setUp(setup: (api: Api) => Promise<void>): Promise<void> {
    const apis: Api[] = [];
    for (let attempt = 1; ; attempt++) {
      const turn = this.store ? Math.max(0, attempt - SETUPS_ON_FIRST) % this.#nodes.length : 0;
      apis[turn] ??= this.#stage.cluster.api(this.#nodes[turn] as NodeId);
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
    if (keepsMinority) await this.#minority.play();
    const backoff = cluster.services ? Math.max(0, endOfBackoff(this.#history()) - this.now()) : 0;
    this.#healer.allow(backoff);
    if (workload.quiet !== undefined) {
      for (const { name } of faults) await this.#nemesisDoes({ f: `heal-${name}`, value: null });
      await this.#driver.phase(clients(workload.quiet));
    }
    if (cluster.can.recovery !== undefined && faults.length > 0)
      await this.#nemesisDoes({ f: "heal-core", value: null });
    await this.#nemesisDoes({ f: "heal-all", value: null });
    if (this.#healer.isHopeless) return false;
    this.#enter("final");
    if (
      (workload.final ?? workload.readBack) !== undefined &&
      !(await this.#healer.outlast(this.store ? this.#reads.ofStore(this.store) : this.#reads.ofAny(backoff)))
    )
      this.#enter("abandoned");
    return this.phases.abandoned === undefined && this.#healer.isHealthy;
  }

  /** A store that has recovered must survive the next fault. The probes come last, since the history lacks their writes. */
  async #end(): Promise<void> {
    const { plan, workload, ending } = this.#test;
    if (this.store && this.#minority.isDueForStore && this.#nextRound() !== "invalid") {
      await this.#minority.playStore(this.store);
      if (!(await this.#settle())) return;
    }
    // A store's script has had each operation served by then.
    const isProbed = workload.probes?.().length && !(this.store && plan.scriptSteps);
    if (ending || isProbed) await this.#nemesisDoes({ f: PROBE, value: null });
  }

  #moveClientsTo(firstNode: number): void {
    if (firstNode !== this.#firstNode) this.#driver.retireClients();
    this.#firstNode = firstNode;
  }

  /** Resolves to the completion. */
  async #clientDoes(node: NodeId, call: Call): Promise<Op> {
    const position = this.#nodes.indexOf(node);
    const thread = position % this.#test.plan.concurrency;
    this.#moveClientsTo(position - thread);
    await this.#driver.phase(script([{ at: 0, thread, call }]));
    return this.events.at(-1) as Op;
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

  /** The clients of a scene are its own, and their calls stay out of the history. */
  async #inScene<T>(play: (scene: EndingScene) => T): Promise<Awaited<T>> {
    const nodes = this.#nodes;
    this.#driver.retireClients();
    const unused = this.events.reduce((most, { process }) => Math.max(most, process), 0) + 1;
    const workers = nodes.map((node) => new Worker(this.#clientsOf(() => node)));
    const workerOf = (node: NodeId): Worker => {
      const worker = workers[nodes.indexOf(node)] as Worker;
      worker.prepare(unused + nodes.indexOf(node));
      return worker;
    };
    try {
      return await play({
        nodes,
        history: this.#history(),
        runtime: this.#stage.runtime,
        bound: this.#healer.bound,
        cluster: this.#stage.cluster,
        invoke: (node, call) =>
          new Promise((resolve, reject) => workerOf(node).invoke(call, resolve, reject)),
        isOver: () => this.#isClosed || !this.#healer.isHealthy,
        bind: (node, call) => workerOf(node).bind(call),
        reconnect: (node) => workers[nodes.indexOf(node)]?.close(),
      });
    } finally {
      for (const worker of workers) worker.close();
    }
  }

  #clientsOf(nodeOf: (process: Process) => NodeId): WorkerOptions {
    const { cluster, runtime } = this.#stage;
    return {
      runtime,
      timeout: (f) => this.#timeout(f),
      open: (process, servedBy) => {
        const node = nodeOf(process);
        return {
          client: this.#test.workload.open(cluster.api(node, process, servedBy), process, runtime),
          node,
        };
      },
    };
  }

  /** The runner waits a second longer than a client, whose own error says more. */
  #timeout(f: string): Nanos {
    const { plan, workload } = this.#test;
    return Math.max(Math.round(plan.timeout * SECOND), Number(workload.timeouts?.[f]) || 0) + SECOND;
  }

  /** Stops recording. Operations that complete after an aborted run are not part of its history. */
  close(): void {
    this.#isClosed = true;
    this.#script?.stop();
    this.#driver.close();
  }

  /** The most that a round may wait on purpose. A broken minority takes two more recoveries, and its own bound thrice. */
  get longestWaiting(): Nanos {
    const once =
      longestWaiting(this.#test.workload, this.#stage.cluster.services !== undefined) +
      lengthOfSteps(this.#test.plan, this.#healer.bound);
    if (this.store !== undefined) {
      // Its load may begin twice, and each minority may take a write, a read and their control.
      const twice = this.store.traits.formsWithin + Math.round(this.#test.plan.duration * SECOND);
      return 2 * once + twice + 4 * this.#healer.bound + 3 * this.#nodes.length * this.#minority.bound;
    }
    return this.#minority.isPossible ? 3 * (once + this.#minority.bound) : once;
  }

  /** The current time on the history's clock. */
  now(): Nanos {
    return this.#driver.now();
  }

  faults(): FaultSummary[] {
    return this.#injectors.summaries(this.events);
  }

  #enter(phase: string): void {
    this.phases[phase] = this.#driver.now();
    this.#stage.runtime.trace(`phase-${phase}`);
  }

  /** Resolves to the completion. */
  async #nemesisDoes(call: Call): Promise<Op> {
    await this.#driver.phase(script([{ at: 0, thread: NEMESIS, call }]));
    return this.events.at(-1) as Op;
  }

  async #perform(call: Call): Promise<Json> {
    if (call.f === IDLE || call.f === UNMET) return null;
    if (call.f === PROBE) return this.#probe();
    if (call.f === AWAIT_MAJORITY) return this.#minority.awaitMajority(call.value as Minority);
    if (call.f === END_MINORITY) return this.#minority.end();
    if (call.f === "heal-core") return this.#healer.healCore();
    if (call.f === "heal-all") return this.#healer.healAll();
    return this.#injectors.invoke(call);
  }
}

function isInvalid({ validity }: Verdict): boolean {
  return validity === "invalid";
}
