/** The watching thread's own source, on timers, counters and an inspector that the test moves step by step. */
import { EventEmitter } from "node:events";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, it, onTestFinished } from "vitest";
import { unwatch, WATCHER, watch } from "./watchdog.ts";

/** The next event's number, and no limit. */
const endEvent = (state) => state.set([2, 0]);

/** `onSample` runs while the watcher reads the processor time, which is when the watched thread may move on. */
function watcher(onSample = (_state) => {}) {
  const state = Int32Array.of(1, 6_000, 0);
  const intervals = new Set<() => void>();
  const replies = new Map();
  const calls = [];
  const sessions = [];
  let usedMs = 0;
  class Session extends EventEmitter {
    connectToMainThread = () => sessions.push(this);
    disconnect = () => calls.push("disconnect");
    post(method, _, reply) {
      calls.push(method);
      replies.set(method, reply);
    }
  }
  const cpuUsage = () => {
    onSample(state);
    usedMs += 500;
    return { user: 1_000 * usedMs };
  };
  runInNewContext(WATCHER, {
    require: () => ({ workerData: { state, threadId: 0 }, Session }),
    process: { cpuUsage },
    setInterval: (body) => intervals.add(body) && body,
    clearInterval: (body) => intervals.delete(body),
    setImmediate: (body) => body(),
  });
  const tick = (times) => {
    for (let i = 0; i < times; i++) for (const body of [...intervals]) body();
  };
  /** The thread pauses, and says whether its event is to end. */
  const pauseWith = (value) => {
    sessions[0].emit("inspectorNotification", { method: "Debugger.paused", params: { callFrames: [] } });
    replies.get("Runtime.evaluate")(null, { result: { value } });
  };
  return { state, calls, replies, tick, pauseWith };
}

it("does not pause a thread whose event ends during a sample", () => {
  const { calls, tick } = watcher(endEvent);
  tick(20);
  expect(calls).toEqual([]);
});

it("keeps its session until a pause that is under way has been called off", () => {
  const { state, calls, replies, tick } = watcher();
  tick(20);
  expect(calls.at(-1)).toBe("Debugger.pause");
  endEvent(state);
  tick(2);
  expect(calls.slice(-2)).toEqual(["Debugger.pause", "Debugger.disable"]);
  replies.get("Debugger.disable")();
  expect(calls.at(-1)).toBe("disconnect");
});

it("pauses an event again after it has used more time, until the event is ended", () => {
  const { calls, tick, pauseWith } = watcher();
  const pauses = () => calls.filter((method) => method === "Debugger.pause").length;
  // A collection keeps the thread from pausing, and its time does not bring the second pause nearer.
  tick(60);
  pauseWith(false);
  tick(1);
  expect(pauses()).toBe(1);
  tick(1);
  expect(pauses()).toBe(2);
  pauseWith(true);
  tick(20);
  expect(pauses()).toBe(2);
});

it("blames an event only for time that did not go into garbage collections", () => {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc");
  const stacks = [];
  onTestFinished(unwatch);
  watch((stack) => stacks.push(stack));
  const pause = () => globalThis[Symbol.for("faultline.interrupt")](1, ["spin"]);
  expect(pause()).toBe(false);
  for (let i = 0; i < 10; i++) collect();
  expect([pause(), stacks]).toEqual([false, []]);
  expect([pause(), stacks]).toEqual([true, [["spin"]]]);
});
