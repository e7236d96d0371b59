/** A worker runs the operations of one thread, one at a time, through the client of the thread's current process. */

import type { Client } from "../client.ts";
import type { Call, Nanos, NodeId, Outcome, Process, Signature } from "../history/op.ts";
import { suggestion } from "../plan/names.ts";
import { describeAssertion } from "../result/assertions/thrown.ts";
import { connectAhead } from "../runtime/connectable.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { UsageError } from "../usage-error.ts";

export interface OpenClient {
  readonly client: Client<Signature>;
  readonly node: NodeId;
  /** The connection below the client. */
  readonly api?: unknown;
  /** For a client that moves between nodes: chooses the node of its next operation. */
  readonly route?: (() => NodeId) | undefined;
}

export interface WorkerOptions {
  readonly runtime: Runtime;
  /** Opens the client of a new process, which may call `servedBy` when it turns to another node. */
  readonly open: (process: Process, servedBy: (node: NodeId) => void) => OpenClient;
  /** How long to wait for a handler before the outcome counts as unknown. */
  readonly timeout: (f: string) => Nanos;
  /** Whether a failure closes the client too. A new one does not pause before its first call. */
  readonly renewsClients?: boolean;
  /** Is called when a request is sent to a node. The function that it returns gives the outcome to report. */
  readonly observe?: (node: NodeId) => (outcome: Outcome) => Outcome;
}

/** The message of a thrown value. The stack is left out, since its paths differ between machines. */
export function describeError(error: unknown): string {
  if (error instanceof Error)
    return error.name === "Error" ? error.message : `${error.name}: ${error.message}`;
  return String(error);
}

/** The error of a call whose outcome the tester has stopped waiting for. */
export const NO_ANSWER = "no answer in time";

/** The reason that `abort` gives by default; made once, since each captures a stack. */
const CLOSED = new DOMException("This operation was aborted", "AbortError");

export class Worker {
  readonly #options: WorkerOptions;
  #process: Process | undefined;
  #opened: OpenClient | undefined;
  #abort: AbortController | undefined;
  #expire: (() => void) | undefined;
  /** The node that the client was opened for, and the node that it last reported through `servedBy`. */
  node: NodeId | undefined;
  servedBy: NodeId | undefined;

  constructor(options: WorkerOptions) {
    this.#options = options;
  }

  /** Makes sure a client of `process` is open; a new process never inherits its predecessor's. */
  prepare(process: Process): void {
    if (this.#process !== process) this.#open(process);
    const routed = this.#opened?.route?.();
    if (routed !== undefined) [this.node, this.servedBy] = [routed, undefined];
  }

  /** Makes the connection of `process` now, so that its next operation does not wait for a handshake. Never rejects. */
  connect(process: Process): Promise<void> {
    this.prepare(process);
    return connectAhead(this.#opened?.api);
  }

  #open(process: Process): void {
    this.close();
    this.#process = process;
    this.servedBy = undefined;
    const opened = this.#options.open(process, (node) => {
      if (this.#process === process) this.servedBy = node;
    });
    this.#opened = opened;
    this.node = opened.node;
    this.#abort = new AbortController();
  }

  bind(call: Call): Call {
    return this.#opened?.client.bind?.(call) ?? call;
  }

  /**
   * Calls `done` once, or `misused` if the handler rejects with a UsageError. After `info` the client is closed, so a
   * late reply is dropped.
   */
  invoke(call: Call, done: (outcome: Outcome) => void, misused: (error: UsageError) => void): void {
    const client = this.#opened?.client;
    const abort = this.#abort;
    if (client === undefined || abort === undefined)
      throw new Error("a worker must be prepared before it is used");
    const observed = this.node === undefined ? undefined : this.#options.observe?.(this.node);
    let settled = false;
    const settle = (outcome: Outcome): void => {
      if (settled) return;
      settled = true;
      timer.cancel();
      if (outcome.type === "info" || (outcome.type === "fail" && this.#options.renewsClients)) this.close();
      done(observed?.(outcome) ?? outcome);
    };
    this.#expire = () => settle({ type: "info", error: NO_ANSWER });
    const timer = this.#options.runtime.timer(this.#options.timeout(call.f), this.#expire);
    const handler = client.invoke[call.f];
    // Generators are typed, so only a script can name an unknown function.
    if (handler === undefined)
      throw new UsageError(
        `script: the workload has no function ${call.f}; ${suggestion(call.f, Object.keys(client.invoke))}`,
      );
    handler(call.value, { key: call.key, signal: abort.signal }).then(settle, (error: unknown) =>
      error instanceof UsageError
        ? misused(error)
        : settle({ type: "info", error: describeAssertion(error) ?? describeError(error) }),
    );
  }

  /** Ends the pending call of `process` as its timeout would. */
  giveUp(process: Process): void {
    if (this.#process === process) this.#expire?.();
  }

  close(): void {
    this.#abort?.abort(CLOSED);
    this.#opened?.client.close();
    this.#opened = undefined;
    this.#process = undefined;
  }
}
