/**
 * The driver executes the schedule, in virtual or in real time. It records an invocation before the request is sent,
 * and a completion after the response has arrived.
 */
import type { OpGenerator } from "../generator/generator.ts";
import { faultCall } from "../history/fault-call.ts";
import {
  type Call,
  type Json,
  type Nanos,
  NEMESIS,
  type NodeId,
  type Op,
  type Outcome,
  type Process,
  type Signature,
  type Thread,
} from "../history/op.ts";
import type { Timer } from "../runtime/runtime.ts";
import { isPlain, symptomOf } from "../timeline/symptoms.ts";
import { UsageError } from "../usage-error.ts";
import { Schedule } from "./schedule.ts";
import { describeError, Worker, type WorkerOptions } from "./worker.ts";

export interface DriverOptions extends WorkerOptions {
  readonly concurrency: number;
  /** The time of the runtime's clock from which events count; now by default. */
  readonly began?: Nanos | undefined;
  /** Performs a call of the nemesis; resolves to evidence. A start that rejects with UsageError ends the run. */
  readonly nemesis: (call: Call) => Promise<Json>;
  /** Receives each event in order, before the driver acts on it. */
  readonly record: (event: Op) => void;
}

/** An `Op` under construction. Fields that do not apply are left out, as in the journal. */
interface Event {
  readonly index: number;
  readonly time: Nanos;
  readonly process: Process;
  readonly type: Op["type"];
  readonly f: string;
  readonly value: Json;
  node?: NodeId;
  key?: string;
  error?: string;
}

const nothing: OpGenerator<Signature> = { next: () => ({ kind: "done" }), update: () => nothing };

export class Driver {
  readonly #options: DriverOptions;
  readonly #schedule: Schedule;
  readonly #workers = new Map<Thread, Worker>();
  /** The workers of the pending calls that occupy no thread. */
  readonly #aside = new Set<Worker>();
  readonly #start: Nanos;
  /** While the clients are kept connected: the nodes at which some may have lost their connections. */
  #disconnected: Set<NodeId | undefined> | undefined;
  #index = 0;
  #timer: Timer | undefined;
  #finish: (() => void) | undefined;
  #fail: ((error: unknown) => void) | undefined;
  /** The error that ended the run. Every later phase and call rejects with it. */
  #failure: { readonly error: unknown } | undefined;
  #advancing = false;
  #hasCeased = false;
  #isDraining = false;
  #closed = false;

  constructor(options: DriverOptions) {
    this.#options = options;
    this.#schedule = new Schedule(nothing, options.concurrency, options.runtime.random.fork("schedule"));
    this.#start = options.began ?? options.runtime.clock.monotonic();
  }

  /** Nanoseconds since the driver was made: the time of the history. */
  now(): Nanos {
    return this.#options.runtime.clock.monotonic() - this.#start;
  }

  /** Runs one phase: resolves when the generator is done and every operation has ended. Rejects on an internal error. */
  phase(generator: OpGenerator<Signature>): Promise<void> {
    this.#schedule.follow(generator);
    this.#hasCeased = false;
    return new Promise((resolve, reject) => {
      if (this.#failure) throw this.#failure.error;
      // The stages of a run that was cut short may still go on, but must start nothing.
      if (this.#closed) return;
      this.#finish = resolve;
      this.#fail = reject;
      this.#advance();
    });
  }

  /** Whether the phase starts no more operations, and waits only for the pending ones. */
  get isDraining(): boolean {
    return this.#isDraining && this.#finish !== undefined;
  }

  /** Ends the pending call of a thread's process with an unknown outcome. */
  giveUp(process: Process): void {
    this.#workers.get(this.#schedule.thread(process))?.giveUp(process);
  }

  /** Resolves when every operation has ended. */
  drain(): Promise<void> {
    return this.phase(nothing);
  }

  /**
   * Makes one call as a new process beside `thread`, so that it neither waits for that thread nor holds it up. No
   * generator hears of it, but a phase ends only after it. Resolves to the completion.
   */
  aside(thread: Thread, worker: Worker, call: Call): Promise<Op> {
    return new Promise((resolve) => {
      if (this.#failure) throw this.#failure.error;
      if (this.#closed || (this.#hasCeased && this.#finish !== undefined)) return;
      this.#aside.add(worker);
      this.#invoke(worker, this.#schedule.newProcess(thread), call, (event) => {
        this.#options.record(event as Op);
        if (event.type === "invoke") return;
        this.#aside.delete(worker);
        worker.close();
        resolve(event as Op);
      });
    });
  }

  /** A process of `thread` that has never been used. */
  newProcess(thread: Thread): Process {
    return this.#schedule.newProcess(thread);
  }

  /**
   * Makes one call of such a process, which no generator hears of and no phase waits for. If the call `isRecorded`, it
   * returns the index of the invocation.
   */
  beside(
    worker: Worker,
    process: Process,
    call: Call,
    isRecorded: boolean,
    done: (outcome: Outcome) => void,
  ): number | undefined {
    if (this.#closed) return undefined;
    const index = this.#index;
    try {
      if (isRecorded)
        this.#invoke(worker, process, call, (event) => {
          this.#options.record(event as Op);
          if (event.type !== "invoke") done(event as Outcome);
        });
      else {
        worker.prepare(process);
        worker.invoke(worker.bind(call), done, this.#abandon);
      }
    } catch (error) {
      this.#abandon(error);
    }
    return isRecorded ? index : undefined;
  }

  /**
   * Connects the clients of all threads. Until `leaveConnections`, idle clients also connect again as soon as a node
   * serves after a failure, as the connections of an application do. Never rejects for a node that cannot be reached.
   */
  async keepConnected(): Promise<void> {
    this.#disconnected ??= new Set();
    if (!this.#closed) await Promise.all(this.#schedule.freeClients.map((thread) => this.#connect(thread)));
  }

  /** While it keeps clients connected: replaces the idle clients of these nodes, whose connections have died unnoticed. */
  replaceIdleClients(nodes: readonly NodeId[]): void {
    if (this.#disconnected === undefined) return;
    const idle = this.#schedule.freeClients.filter((each) => nodes.includes(this.#workerOf(each).node ?? ""));
    this.#schedule.retire(idle);
    for (const thread of idle) void this.#connect(thread);
    for (const node of nodes) this.#disconnected.add(node);
  }

  leaveConnections(): void {
    this.#disconnected = undefined;
  }

  /** Asks the generator again, since it has changed by itself. */
  wake(): void {
    this.#advance();
  }

  /** Starts no more operations in this phase. The phase resolves when the pending ones have completed. */
  cease(): void {
    this.#schedule.follow(nothing);
    this.#hasCeased = true;
  }

  /** Between two phases: closes the clients, so that each thread opens a new one. */
  retireClients(): void {
    this.#schedule.retire();
    for (const worker of this.#workers.values()) worker.close();
  }

  /** Stops starting and recording operations, even if some are pending. */
  close(): void {
    this.#closed = true;
    this.#finish = undefined;
    this.#timer?.cancel();
    for (const worker of [...this.#workers.values(), ...this.#aside]) worker.close();
  }

  readonly #advance = (): void => {
    if (this.#advancing || this.#finish === undefined) return;
    this.#advancing = true;
    try {
      this.#timer?.cancel();
      this.#timer = undefined;
      for (;;) {
        const now = this.now();
        const decision = this.#schedule.next(now);
        this.#isDraining = decision.kind === "done";
        if (decision.kind === "start") {
          this.#begin(decision.thread, decision.process, decision.call);
          continue;
        }
        if (decision.kind === "wait") {
          if (decision.until !== undefined) {
            this.#timer = this.#options.runtime.timer(Math.max(0, decision.until - now), this.#advance);
          } else if (this.#schedule.idle) {
            throw new Error("the generator waits for an event, but no operation is under way");
          }
        } else if (this.#schedule.idle && this.#aside.size === 0) {
          const finish = this.#finish;
          this.#finish = undefined;
          finish();
        }
        return;
      }
    } catch (error) {
      this.#finish = undefined;
      this.#fail?.(error);
    } finally {
      this.#advancing = false;
    }
  };

  #begin(thread: Thread, process: Process, call: Call): void {
    if (thread === NEMESIS) {
      this.#record(this.#event(process, undefined, call, "invoke", call.value));
      this.#options.nemesis(call).then(
        (value) => this.#complete(process, call, { type: "ok", value }),
        (error: unknown) =>
          error instanceof UsageError && faultCall(call.f).verb === "start"
            ? this.#abandon(new UsageError(`${call.f}: ${error.message}`))
            : this.#complete(process, call, { type: "info", error: describeError(error) }),
      );
      return;
    }
    this.#invoke(this.#workerOf(thread), process, call, this.#record);
  }

  #connect(thread: Thread): Promise<void> {
    return this.#workerOf(thread).connect(this.#schedule.process(thread));
  }

  #reconnectAfter({ type, process, node, error = "" }: Event, disconnected: Set<NodeId | undefined>): void {
    if (type === "info") void this.#connect(this.#schedule.thread(process));
    if (type === "info" || (type === "fail" && isPlain(symptomOf(type, error) ?? "refused")))
      disconnected.add(node);
    else if (type === "ok" && disconnected.delete(node))
      for (const thread of this.#schedule.freeClients)
        if (this.#workerOf(thread).node === node) void this.#connect(thread);
  }

  #workerOf(thread: Thread): Worker {
    let worker = this.#workers.get(thread);
    if (worker === undefined) {
      worker = new Worker(this.#options);
      this.#workers.set(thread, worker);
    }
    return worker;
  }

  #invoke(worker: Worker, process: Process, call: Call, record: (event: Event) => void): void {
    worker.prepare(process);
    const { node } = worker;
    const bound = worker.bind(call);
    record(this.#event(process, node, bound, "invoke", bound.value));
    worker.invoke(
      bound,
      (outcome) => this.#complete(process, bound, outcome, worker.servedBy ?? node, record),
      this.#abandon,
    );
  }

  #complete(process: Process, call: Call, outcome: Outcome, node?: NodeId, record = this.#record): void {
    if (this.#closed) return;
    const value = outcome.type === "ok" ? outcome.value : call.value;
    const event = this.#event(process, node, call, outcome.type, value);
    if (outcome.type !== "ok") event.error = outcome.error;
    try {
      record(event);
    } catch (error) {
      this.#abandon(error);
    }
    this.#advance();
  }

  /** Rejects the phase, and records nothing more. */
  readonly #abandon = (error: unknown): void => {
    this.close();
    this.#failure ??= { error };
    this.#fail?.(error);
  };

  #event(process: Process, node: NodeId | undefined, call: Call, type: Op["type"], value: Json): Event {
    const { f, key } = call;
    // A literal has room for its own fields only: one that is added later costs an allocation.
    if (node !== undefined && key !== undefined)
      return { index: this.#index++, time: this.now(), process, type, f, value, node, key };
    const event: Event = { index: this.#index++, time: this.now(), process, type, f, value };
    if (node !== undefined) event.node = node;
    if (key !== undefined) event.key = key;
    return event;
  }

  readonly #record = (event: Event): void => {
    this.#options.record(event as Op);
    this.#schedule.record(event as Op);
    if (this.#disconnected && event.process !== NEMESIS && !this.#closed)
      this.#reconnectAfter(event, this.#disconnected);
  };
}
