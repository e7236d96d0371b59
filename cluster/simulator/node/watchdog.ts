/**
 * Ends an endless loop, and finds out where it is. Another thread samples this one's processor time, so neither a busy
 * machine nor a blocking wait counts. Once a single event has used too much, it ends the event through the inspector.
 *
 * The time may have gone into collecting the garbage of a large heap, which is not the event's doing. So the first pause
 * only starts to profile the collections, and a later pause ends the event if the time in between was its own.
 */
import { readlinkSync } from "node:fs";
import { GCProfiler } from "node:v8";
import { threadId, Worker } from "node:worker_threads";
import { unlessThrown } from "../../../core/attempt.ts";
import { sumOf } from "../../../core/statistics.ts";
import { current } from "./current.ts";

/** Milliseconds of processor time that one event may take. */
const LIMIT_MS = 6_000;
/** The same for a process that is starting, and may have to compile or initialize much. */
const STARTUP_LIMIT_MS = 30_000;
/** The processor time between two pauses. The first pause comes so much before the limit. */
const CONFIRM_MS = 1_000;
const SAMPLE_MS = 250;
const POLL_MS = 50;
const INTERRUPT = "faultline.interrupt";

/** The cells that both threads share. */
const [EVENT, LIMIT, EXCUSED] = [0, 1, 2];
const state = new Int32Array(new SharedArrayBuffer(12));

/** Runs in the other thread. */
export const WATCHER = `
const { workerData: { state, threadId, task } } = require("node:worker_threads");
function usedMs() {
  if (task === undefined) return process.cpuUsage().user / 1000;
  const fields = require("node:fs").readFileSync(task + "/stat", "utf8").replace(/.*\\) /s, "").split(" ");
  return (Number(fields[11]) + Number(fields[12])) * 10;
}

let watched = {};
setInterval(() => {
  // Read once: the end of a slice sets the limit to 0 at any moment.
  const [event, limit] = [Atomics.load(state, ${EVENT}), Atomics.load(state, ${LIMIT})];
  if (event !== watched.event || limit === 0) return void (watched = { event, spent: 0 });
  const used = usedMs();
  // After a late sample, it is unknown how much of the time was excused.
  if (state[${EXCUSED}] === 0) watched.spent += Math.min(used - (watched.used ?? used), ${2 * SAMPLE_MS});
  watched.used = used;
  if (watched.spent < (watched.due ?? limit - ${CONFIRM_MS})) return;
  watched.due = Infinity;
  if (watched.pauseAgain) watched.pauseAgain();
  else interrupt(watched);
}, ${SAMPLE_MS});

function interrupt(suspect) {
  const { event } = suspect;
  const session = new (require("node:inspector").Session)();
  session.connectToMainThread();
  const urls = new Map();
  let isOver = false;
  let post = (method, params, replied) => session.post(method, params, (_, result) => replied?.(result));
  const heard = ({ method, params }) => {
    if (method === "Debugger.scriptParsed") urls.set(params.scriptId, params.url);
    if (method !== "Debugger.paused" || isOver) return;
    const frames = params.callFrames.slice(0, 100).map(({ functionName, location: { scriptId, lineNumber, columnNumber } }) => {
      const place = urls.get(scriptId) + ":" + (lineNumber + 1) + ":" + (columnNumber + 1);
      return functionName === "" ? place : functionName + " (" + place + ")";
    });
    const expression = 'globalThis[Symbol.for("${INTERRUPT}")](...' + JSON.stringify([event, frames]) + ")";
    post("Runtime.evaluate", { expression }, (reply) => {
      if (isOver) return;
      const terminateOnResume = reply?.result.value === true;
      post("Debugger.resume", { terminateOnResume });
      if (terminateOnResume) return;
      suspect.due = suspect.spent + ${CONFIRM_MS};
      suspect.pauseAgain = () => isOver || post("Debugger.pause");
    });
  };
  const pause = () => {
    post("Debugger.enable");
    post("Debugger.setBlackboxPatterns", { patterns: ["^node:", "/cluster/simulator/(?!.*testdata)"] });
    post("Debugger.pause");
    const poll = setInterval(() => {
      if (Atomics.load(state, ${EVENT}) === event) return;
      clearInterval(poll);
      isOver = true;
      // A thread would stay paused for ever if the session ended while its pause is under way.
      post("Debugger.disable", {}, () => setImmediate(() => session.disconnect()));
    }, ${POLL_MS});
  };
  if (threadId === 0) {
    session.on("inspectorNotification", heard);
    return pause();
  }
  const awaited = [];
  session.on("NodeWorker.receivedMessageFromWorker", ({ params }) => {
    const message = JSON.parse(params.message);
    if (message.id === undefined) heard(message);
    else awaited[message.id]?.(message.result);
  });
  session.on("NodeWorker.attachedToWorker", ({ params: { sessionId, workerInfo } }) => {
    if (!workerInfo.title.startsWith("[worker " + threadId + "]")) return;
    post = (method, params, replied) => {
      const id = awaited.push(replied) - 1;
      session.post("NodeWorker.sendMessageToWorker", { sessionId, message: JSON.stringify({ id, method, params }) });
    };
    pause();
  });
  session.post("NodeWorker.enable", { waitForDebuggerOnStart: false });
}`;

let watcher: Worker | undefined;
/** The garbage collections since the last pause, and the event that was paused. */
let profiled: { readonly event: number; readonly profiler: GCProfiler } | undefined;

/**
 * Watches events until `unwatch`. `interrupted` gets the stack of one that does not end, innermost frame first. No code
 * of that stack runs afterwards, not even `finally`, down to the promise or the callback of Node's that began it.
 */
export function watch(interrupted: (stack: readonly string[]) => void): void {
  if (watcher === undefined) watcher = startWatcher();
  const value = (event: number, stack: readonly string[]): boolean => {
    if (state[EVENT] !== event || !hasRunOn(event)) return false;
    interrupted(stack);
    clearAsyncStack();
    return true;
  };
  Object.defineProperty(globalThis, Symbol.for(INTERRUPT), { value, configurable: true });
  nextEvent();
}

/** Whether the event was paused before, and full garbage collections have taken less than half of the time since. */
function hasRunOn(event: number): boolean {
  const [before, profile] = [profiled?.event, profiled?.profiler.stop()];
  profiled = { event, profiler: new GCProfiler() };
  profiled.profiler.start();
  if (before !== event || profile === undefined) return false;
  const full = profile.statistics.filter(({ gcType }) => gcType === "MarkSweepCompact");
  const collectingMs = sumOf(full.map(({ cost }) => cost)) / 1_000;
  return 2 * collectingMs <= profile.endTime - profile.startTime;
}

/** A listener that was made within `watch` would keep the first run alive, and through Node's pools the later ones. */
function startWatcher(): Worker {
  const workerData = { state, threadId, task: ownTask() };
  // Without the inspector, only the limit on real time is left.
  const worker = new Worker(WATCHER, { eval: true, execArgv: [], workerData }).on("error", () => {});
  worker.unref();
  return worker;
}

export function nextEvent(): void {
  Atomics.add(state, EVENT, 1);
  state[LIMIT] = LIMIT_MS;
}

/** The present event runs a process that is starting. */
export function allowStartup(): void {
  state[LIMIT] = STARTUP_LIMIT_MS;
}

export function unwatch(): void {
  nextEvent();
  state[LIMIT] = state[EXCUSED] = 0;
  profiled?.profiler.stop();
  profiled = undefined;
  Object.defineProperty(globalThis, Symbol.for(INTERRUPT), { value: () => false });
}

/** Runs work of the simulator's own, whose time does not count. */
export function unwatched<Result>(work: () => Result): Result {
  const before = state[EXCUSED] as number;
  state[EXCUSED] = 1;
  try {
    return work();
  } finally {
    state[EXCUSED] = before;
  }
}

/** The same for work that must not draw on a guest's clock and randomness either, such as what is done once for all runs. */
export function asTester<Result>(work: () => Result): Result {
  const { loop, loading } = current;
  current.loop = current.loading = undefined;
  try {
    return unwatched(work);
  } finally {
    current.loop = loop;
    current.loading = loading;
  }
}

/** Only Linux reports the time of a single thread. */
function ownTask(): string | undefined {
  return unlessThrown(() => `/proc/${readlinkSync("/proc/thread-self")}`);
}

/** Node aborts if a scope of AsyncResource is never left. It forgets all scopes after an uncaught exception that was handled. */
function clearAsyncStack(): void {
  const { emit } = process;
  Object.assign(process, { emit: () => true });
  Reflect.get(process, "_fatalException")(new Error("interrupted"));
  Object.assign(process, { emit });
}
