/**
 * Handles Ctrl-C, SIGTERM and SIGHUP. Once a command has something to lose, the first signal only asks it to check and
 * report what it has. A second signal ends the process at once, and the reapers then remove its clusters.
 */
import { Cutoff } from "../../core/runtime/cutoff.ts";
import { ECHO_MS, hearCtrlCInThread } from "./ctrl-c-thread.ts";

/** Exit codes that shells report of a process which these signals ended. */
const CODES = { SIGHUP: 129, SIGINT: 130, SIGTERM: 143 } as const;
type Signal = keyof typeof CODES;
const SIGNALS = Object.keys(CODES) as Signal[];

let controller = new AbortController();
/** Set while signals are deferred. */
let deferral: { readonly cutoff: Cutoff; end(): void } | undefined;

/** Aborted by the first signal after `deferSignals`, with the signal's exit code as the reason. */
export function interruption(): AbortSignal {
  return controller.signal;
}

/** From now until the command ends, the first signal only aborts `interruption()`, and cuts the returned cutoff. */
export function deferSignals(): Cutoff {
  if (deferral !== undefined) return deferral.cutoff;
  const own = controller;
  const stopListening = (signals: readonly Signal[]): void => {
    for (const signal of signals) process.off(signal, heard);
  };
  const heard = (signal: Signal): void => {
    releaseThread();
    // A terminal that closes may send SIGHUP more than once, and nobody is waiting at that terminal.
    setTimeout(stopListening, ECHO_MS, ["SIGINT", "SIGTERM"]).unref();
    own.abort(CODES[signal]);
  };
  for (const signal of SIGNALS) process.on(signal, heard);
  const releaseThread = hearCtrlCInThread(() => heard("SIGINT"));
  deferral = { cutoff: new Cutoff(), end: () => stopListening(SIGNALS) };
  deferral.cutoff.follow(own.signal);
  return deferral.cutoff;
}

/** Resolves to whether a signal has come, also while this thread was computing. */
export async function hasBeenInterrupted(): Promise<boolean> {
  // Signals are delivered when the event loop polls, which it does between two turns.
  for (let turn = 0; turn < 2 && deferral !== undefined; turn++) await new Promise(setImmediate);
  return controller.signal.aborted;
}

/** Undoes `deferSignals` at the end of a command. Resolves to the exit code of the signal, if one has come. */
export async function deferredSignal(): Promise<number | undefined> {
  const code = (await hasBeenInterrupted()) ? controller.signal.reason : undefined;
  // The echo of a signal must not end the process before its output is written.
  if (code === undefined) deferral?.end();
  deferral = undefined;
  controller = new AbortController();
  return code;
}
