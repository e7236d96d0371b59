/** Handles SIGINT and SIGTERM: what a command prints and leaves when it is interrupted. */
import { stderr } from "node:process";

/** Exit codes that shells report of a process which these signals ended. */
const CODES = { SIGINT: 130, SIGTERM: 143 } as const;
/** npx passes on the Ctrl-C that its whole process group got, so one key press arrives twice within this time. */
const ECHO_MS = 300;

/**
 * Until the returned function is called, a signal prints the result of `message` and exits. Afterwards a signal ends
 * the process silently.
 */
export function onInterrupt(message: () => string): () => void {
  return listen((code) => {
    stderr.write(`${message()}\n`);
    process.exit(code);
  });
}

/**
 * The same for work that ends by itself: the first signal aborts `controller`, with its exit code as the reason.
 * The second one ends the process.
 */
export function abortOnSignal(controller: AbortController): () => void {
  const deaf = listen((code) => {
    setTimeout(deaf, ECHO_MS).unref();
    controller.abort(code);
  });
  return deaf;
}

let deferral: { readonly signal: AbortSignal; readonly deaf: () => void } | undefined;

/**
 * For a command that has printed the path of a report. From now on the first signal only aborts the returned one, so
 * that the command still writes that report.
 */
export function deferSignals(): AbortSignal {
  if (deferral === undefined) {
    const controller = new AbortController();
    deferral = { signal: controller.signal, deaf: abortOnSignal(controller) };
  }
  return deferral.signal;
}

/** Undoes `deferSignals` at the end of a command. Returns the exit code of the signal, if one has come. */
export function deferredSignal(): number | undefined {
  const ended = deferral;
  deferral = undefined;
  ended?.deaf();
  return ended?.signal.reason;
}

let repair: () => Promise<unknown> | undefined = () => undefined;

/** From now on a signal first waits for the work that `begin` returns, if any. A second signal ends the wait. */
export function repairOnSignal(begin: typeof repair): void {
  repair = begin;
}

function listen(heard: (code: number) => void): () => void {
  let firstAt: number | undefined;
  const handler = (signal: keyof typeof CODES): void => {
    firstAt ??= performance.now();
    const repairing = performance.now() - firstAt < ECHO_MS ? repair() : undefined;
    if (repairing === undefined) heard(CODES[signal]);
    else void repairing.finally(() => heard(CODES[signal]));
  };
  for (const signal of Object.keys(CODES)) process.on(signal, handler);
  return () => {
    for (const signal of Object.keys(CODES)) process.off(signal, handler);
  };
}
