/**
 * Lets a second Ctrl-C end the process even while a checker blocks the main thread, where no signal handler can run.
 *
 * A worker thread gets no signal events, but Ctrl-C does interrupt its script if that runs with `breakOnSigint`. So a
 * thread waits for the first Ctrl-C in such a script. Once the thread has left the script, Ctrl-C ends the process.
 */
import { isMainThread, Worker } from "node:worker_threads";

/** npx passes on the Ctrl-C that its whole process group got, so one key press arrives twice within this time. */
export const ECHO_MS = 300;

/** Each Ctrl-C ends only the innermost script. The scripts are nested, so that no echo falls between two of them. */
const PROGRAM = `
const { parentPort, workerData: released } = require("node:worker_threads");
let quietAt;
globalThis.wait = (depth) => {
  try {
    if (depth === 0) Atomics.wait(released, 0, 0);
    else require("node:vm").runInThisContext("wait(" + (depth - 1) + ")", { breakOnSigint: true });
  } catch {
    parentPort.postMessage("heard");
  }
  quietAt ??= Date.now() + ${ECHO_MS};
  Atomics.wait(released, 1, 0, quietAt - Date.now());
};
wait(8);`;

let ownsProcess = false;

/** Only a command that has its process to itself may take Ctrl-C away from the process's signal handlers. */
export function allowCtrlCThread(): void {
  ownsProcess = isMainThread;
}

/** Calls `heard` after the first Ctrl-C. Call the returned function if another signal has come first. */
export function hearCtrlCInThread(heard: () => void): () => void {
  if (!ownsProcess) return () => {};
  const released = new Int32Array(new SharedArrayBuffer(8));
  new Worker(PROGRAM, { eval: true, workerData: released, execArgv: [], env: {} })
    .on("message", heard)
    // Without the thread, the main thread's own handler gets the signal.
    .on("error", () => {})
    .unref();
  return () => {
    Atomics.store(released, 0, 1);
    Atomics.notify(released, 0);
  };
}
