/**
 * Keeps a thread of each node for reads. A write to a node that is cut off hangs until its timeout, which may be longer
 * than the partition. Soon all of that node's threads would hang, and nobody would see what it still serves.
 */
import { REPEAT } from "../../checkers/repeats/requests.ts";
import type { Context, OpGenerator, Step } from "../../core/generator/generator.ts";
import { Wrapper } from "../../core/generator/wrappers.ts";
import type { Call, Nanos, Op, Signature } from "../../core/history/op.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import type { WorkloadOptions } from "../../core/workload.ts";

/** Up to this timeout, threads come free in time by themselves. */
const MAX_UNRESERVED_TIMEOUT: Nanos = SECOND;
/** A request hangs once it has taken this many times as long as the last acknowledged write. */
const HANGING_LATENCY_RATIO = 3;
/** A shorter wait is jitter, and no sign that a node has been without a leader. */
const MIN_INTERRUPTION: Nanos = 100 * MILLISECOND;

export type Clients = Pick<WorkloadOptions, "nodes" | "concurrency" | "timeout">;

interface NodeState {
  /** The invocations that have not completed, oldest first. */
  readonly pending: readonly Op[];
  /** What reads have shown since the last write was sent. */
  readonly reads: "served" | "failing" | "back";
}

interface Memory {
  readonly nodes: readonly NodeState[];
  readonly writeLatency: Nanos;
}

/** Turns a write of `load` into a read of its key, if all other threads of that node wait for writes. */
export function reservingReaders<S extends Signature>(
  clients: Clients,
  load: OpGenerator<S>,
): OpGenerator<S> {
  if (clients.timeout <= MAX_UNRESERVED_TIMEOUT || clients.concurrency <= clients.nodes.length) return load;
  const nodes = clients.nodes.map((): NodeState => ({ pending: [], reads: "served" }));
  return new ReservingReaders(load, clients.concurrency, { nodes, writeLatency: clients.timeout });
}

const WRITES: readonly string[] = ["write", "cas", "delete", REPEAT];
const isWrite = ({ f }: { readonly f: string }): boolean => WRITES.includes(f);

/** Its setting is the number of threads. */
class ReservingReaders<S extends Signature> extends Wrapper<S, number, Memory> {
  next(context: Context): Step<S> {
    const step = this.pass(this.inner.next(context));
    if (step.kind !== "op" || !isWrite(step.call) || !this.#isReserved(step.thread, context.time))
      return step;
    return { ...step, call: { ...step.call, f: "read", value: null } as Call<S> };
  }

  #isReserved(thread: number, now: Nanos): boolean {
    const { nodes } = this.memory;
    const position = thread % nodes.length;
    const { pending, reads } = nodes[position] as NodeState;
    const others = Math.ceil((this.settings - position) / nodes.length) - 1;
    const [oldest] = pending;
    if (oldest === undefined || pending.length < others || !pending.every(isWrite)) return false;
    // A node that is back has probably lost those writes, and no read is stale until a newer write succeeds.
    if (reads === "back") return false;
    // Two writes on one node must be able to race.
    return others > 1 || this.#hangs(now - oldest.time);
  }

  #hangs(latency: Nanos): boolean {
    return latency > HANGING_LATENCY_RATIO * this.memory.writeLatency;
  }

  override update(context: Context, typed: Op<S>): OpGenerator<S> {
    const event = typed as Op;
    let { nodes, writeLatency } = this.memory;
    const position = context.thread(event.process) % nodes.length;
    let { pending, reads } = nodes[position] as NodeState;
    if (event.type === "invoke") {
      if (isWrite(event)) reads = "served";
      pending = [...pending, event];
    } else {
      const invocation = pending.find(({ process }) => process === event.process);
      const latency = event.time - (invocation ?? event).time;
      pending = pending.filter((each) => each !== invocation);
      if (isWrite(event) && event.type === "ok") {
        writeLatency = latency;
        // It has overtaken writes that hang.
        if (this.#hangs(event.time - (pending[0] ?? event).time - MIN_INTERRUPTION)) reads = "back";
      } else if (event.f === "read" && event.type !== "ok") reads = "failing";
      else if (event.f === "read" && (reads === "failing" || this.#hangs(latency - MIN_INTERRUPTION)))
        reads = "back";
    }
    nodes = nodes.with(position, { pending, reads });
    return this.with(this.inner.update(context, typed), { nodes, writeLatency });
  }
}
