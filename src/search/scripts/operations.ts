/**
 * Scripts are written as if every store were a register, with the calls `write` and `read`. This file translates them
 * for any workload, so that a script says only when faults happen, and the workload says what the clients do.
 */
import type { Signature } from "../../../core/history/op.ts";
import type { Step } from "../../../core/script/steps.ts";
import type { Workload } from "../../../core/workload.ts";

/** What the steps of a script can call in one workload. */
export interface Operations {
  /** The functions that stand for `write` and `read`. A workload without both is driven by its random load. */
  readonly single?: { readonly write: string; readonly read: string } | undefined;
  /** The other functions that change something, such as `delete`, and that a step can call without a value. */
  readonly further: readonly string[];
  /** The functions that take a key. */
  readonly keyed: readonly string[];
  /** Whether the workload has a call with which a script can wait until the store serves. */
  readonly hasProbe: boolean;
}

/** The rate of the random load that takes the place of single calls, in operations per second. */
export const LOAD_RATE = 20;
/** How long that load runs in place of one call. Only some of its operations write. */
const SECONDS_PER_CALL = 3 / LOAD_RATE;
/** How long a script waits for a failover that it has no means to observe. */
const UNSEEN_FAILOVER_SECONDS = 3;
/** How long the load runs before the first fault and after the last step, so that watches and locks are in use. */
const MARGIN: Step = { wait: 1 };

/** The calls of a project's own workload may refer to each other, which steps cannot, so it gets no single calls. */
export function operationsOf(workload: Workload<Signature, unknown>, isBuiltIn = true): Operations {
  if (!isBuiltIn) return { further: [], keyed: [], hasProbe: workload.probes !== undefined };
  const probes = workload.singleCalls ?? workload.probes?.() ?? [];
  const forms = Object.entries(workload.functions?.() ?? {});
  const write = probes.find(({ isRead, draw }) => !isRead && draw)?.f;
  const read = probes.find(({ isRead }) => isRead)?.f;
  const callable = forms.filter(([, { argument, draw }]) => argument === undefined || draw !== undefined);
  const isCallable = (f: string | undefined): f is string => callable.some(([name]) => name === f);
  const single = isCallable(write) && isCallable(read) && write !== read ? { write, read } : undefined;
  return {
    single,
    further: callable.flatMap(([f, { isRead }]) => (single && !isRead && f !== write ? f : [])),
    keyed: forms.flatMap(([f, { key, keys }]) => ((key ?? keys) === undefined ? [] : f)),
    hasProbe: (write ?? read) !== undefined,
  };
}

/** The script for a workload with these operations. Without `hasLeader`, the script cannot wait for an election either. */
export function underWorkload(steps: readonly Step[], operations: Operations, hasLeader: boolean): Step[] {
  const { single, keyed, hasProbe } = operations;
  if (single === undefined) return underLoad(steps, hasProbe || hasLeader);
  return steps.map((step) => {
    if (step.f === undefined) return step;
    const { key: _, ...keyless } = step;
    const f = step.f === "write" || step.f === "read" ? single[step.f] : step.f;
    return { ...(keyed.includes(f) ? step : keyless), f };
  });
}

/** The load begins at the first call, and goes on to the end. */
function underLoad(steps: readonly Step[], canWait: boolean): Step[] {
  const first = steps.findIndex(({ f }) => f !== undefined);
  const loaded = steps.flatMap((step, position): Step[] => {
    const { f, load, until, times = 1 } = step;
    if (position === first) return [{ load: true }, MARGIN];
    if (load !== undefined) return [];
    if (f !== undefined) return [{ wait: Number((times * SECONDS_PER_CALL).toFixed(2)) }];
    const isForService = until === "readable" || until === "writable";
    return [isForService && !canWait ? { wait: UNSEEN_FAILOVER_SECONDS } : step];
  });
  return [...loaded, MARGIN];
}
