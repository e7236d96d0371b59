/** Saves this process with its heap, and puts it back in place. So it stays the tracer of its Linux programs. */
import { existsSync } from "node:fs";
import { getSystemErrorName } from "node:util";
import { getHeapCodeStatistics } from "node:v8";
import { settleHeap } from "../../../../core/runtime/heap.ts";
import { allows } from "../../../files.ts";
import { probedOnce } from "../../namespaces.ts";
import { SIG } from "../kernel/abi.ts";
import { SYS } from "../kernel/numbers.ts";
import { binary, lacksBinaries } from "../supervisor/binaries.ts";
import { theHost } from "../supervisor/host.ts";
import { unpin } from "../supervisor/processor.ts";
import { LAST_PID } from "./namespaces.ts";

/** See rewind.c. */
interface Addon {
  /** A negative error if Linux cannot track the writes of this process. */
  probe(): number;
  /** Returns 0, and then 1 after each `restore`. A process has one snapshot. */
  save(): number;
  restore(): never;
}

/** Real time goes on, and V8 would collect the garbage of an old snapshot in every branch. It would also compile again. */
export const NODE_FLAGS = ["--no-memory-reducer", "--no-flush-bytecode"];

let loaded: Addon | undefined;

function addon(): Addon {
  if (loaded !== undefined) return loaded;
  const module = { exports: {} as Addon };
  process.dlopen(module, binary("rewind.node"));
  loaded = module.exports;
  return loaded;
}

/** Why this machine cannot save a running simulation, with the remedy; undefined if it can. */
export const lacksSnapshots: () => string | undefined = probedOnce(() => {
  const lack = lacksBinaries();
  if (lack !== undefined) return lack;
  const error = addon().probe();
  const container = "docker run --privileged";
  if (error < 0)
    return `they need userfaultfd of Linux 6.7 (${getSystemErrorName(error)}); upgrade, or in a container use ${container}`;
  if (!existsSync("/proc/thread-self/children") || !allows(LAST_PID, "W_OK"))
    return `they need Linux with CONFIG_CHECKPOINT_RESTORE and a writable /proc/sys; in a container use ${container}`;
  return undefined;
});

/** From now on, this process ends with the thread that has started it, and not by a signal to their process group. */
export function endWithParent(): void {
  const [PR_SET_PDEATHSIG, IGNORE] = [1, BigUint64Array.of(1n, 0n, 0n, 0n)];
  const { call } = theHost();
  call(SYS.prctl, PR_SET_PDEATHSIG, SIG.SIGKILL);
  for (const signal of [SIG.SIGINT, SIG.SIGTERM, SIG.SIGHUP]) call(SYS.rt_sigaction, signal, IGNORE, 0, 8);
}

/** Waits until `fd` can be read, or is closed. Returns false if that takes longer than `ms`. */
export function awaitInput(fd: number, ms: number): boolean {
  for (;;) {
    const ready = theHost().call(SYS.poll, Int32Array.of(fd, 1), 1, ms);
    if (ready >= 0) return ready > 0;
  }
}

/** Returns false, and then true after each `restoreProcess`. Only the main thread may call it, and only once. */
export function saveProcess(): boolean {
  settleHeap();
  // It waits for the sweeper, which would otherwise write to the whole heap in each branch.
  getHeapCodeStatistics();
  unpin();
  return addon().save() !== 0;
}

/** Ends the process if it cannot be put back. */
export function restoreProcess(): never {
  unpin();
  return addon().restore();
}
