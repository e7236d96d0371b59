/** `performance` and `node:perf_hooks` of a guest. Node's keep one timeline for the process, in real time. */
import { createHistogram } from "node:perf_hooks";
import type { Nanos } from "../../../core/history/op.ts";
import type { Guest } from "./guest.ts";

interface Entry {
  readonly name: string;
  readonly entryType: string;
  readonly startTime: number;
  readonly duration: number;
  readonly detail: unknown;
}

type Mark = string | number | undefined;

export interface PerfHooks {
  readonly performance: object;
  readonly PerformanceObserver: unknown;
  monitorEventLoopDelay(options?: object): object;
}

export function perfHooksOf(guest: Guest): PerfHooks {
  let entries: Entry[] = [];
  const observers = new Map<PerformanceObserver, readonly string[]>();
  const now = (): number => guest.uptimeMs();
  const timeOf = (mark: Mark): number | undefined =>
    typeof mark === "string" ? entries.findLast(({ name }) => name === mark)?.startTime : mark;
  const add = (entry: Entry): Entry => {
    entries.push(guest.adopt(entry));
    for (const [observer, types] of observers)
      if (types.includes(entry.entryType)) setImmediate(() => observer.notify(entry));
    return entry;
  };
  const clear = (type: string) => (wanted?: string) => {
    entries = entries.filter(({ name, entryType }) => entryType !== type || (wanted ?? name) !== name);
  };
  const listOf = (all: () => readonly Entry[]): object => ({
    getEntries: () => guest.adopt([...all()]),
    getEntriesByName: (wanted: string) => guest.adopt(all().filter(({ name }) => name === wanted)),
    getEntriesByType: (type: string) => guest.adopt(all().filter(({ entryType }) => entryType === type)),
  });

  /** Sees marks and measures only. */
  class PerformanceObserver {
    static readonly supportedEntryTypes = ["mark", "measure"];
    readonly notify: (entry: Entry) => void;

    constructor(callback: (list: object, observer: PerformanceObserver) => void) {
      this.notify = (entry) =>
        callback(
          listOf(() => [entry]),
          this,
        );
    }

    observe({ type = "", entryTypes = [type] }: { type?: string; entryTypes?: string[] }): void {
      // The collector never runs, as far as a program can tell.
      for (const other of entryTypes.filter((each) => !["mark", "measure", "gc"].includes(each)))
        guest.ignore(`a PerformanceObserver of "${other}"`, "it got no entries");
      observers.set(this, entryTypes);
    }

    disconnect(): void {
      observers.delete(this);
    }
  }

  const performance = {
    now,
    timeOrigin: guest.wallMs() - now(),
    mark: (name: string, { startTime = now(), detail = null } = {}) =>
      add({ name, entryType: "mark", startTime, duration: 0, detail }),
    measure(name: string, from?: Mark | { start?: Mark; end?: Mark; detail?: unknown }, to?: Mark) {
      const { start, end, detail = null } = typeof from === "object" ? from : { start: from, end: to };
      const startTime = timeOf(start) ?? 0;
      return add({
        name,
        entryType: "measure",
        startTime,
        duration: (timeOf(end) ?? now()) - startTime,
        detail,
      });
    },
    ...listOf(() => entries),
    clearMarks: clear("mark"),
    clearMeasures: clear("measure"),
    nodeTiming: guest.adopt({
      name: "node",
      entryType: "node",
      nodeStart: 0,
      bootstrapComplete: 0,
      loopStart: 0,
    }),
    markResourceTiming() {},
    setResourceTimingBufferSize() {},
    clearResourceTimings() {},
    timerify: (timed: unknown) => timed,
    eventLoopUtilization: () => guest.adopt({ idle: now(), active: 0, utilization: 0 }),
  };
  return {
    performance,
    PerformanceObserver,
    monitorEventLoopDelay: (options) => delayMonitor(guest, options),
  };
}

/** As in Node, it records the time between the turns of a timer. Servers shed load by it, and so after a pause. */
function delayMonitor(guest: Guest, { resolution = 10 } = {}): object {
  const histogram = createHistogram();
  let timer: NodeJS.Timeout | undefined;
  let last: Nanos = 0;
  const record = (): void => {
    const now = guest.monotonic();
    histogram.record(Math.max(1, Math.round(now - last)));
    last = now;
  };
  const turn = (isOn: boolean): boolean => {
    if (isOn === (timer !== undefined)) return false;
    clearInterval(timer);
    last = guest.monotonic();
    timer = isOn ? setInterval(record, resolution).unref() : undefined;
    return true;
  };
  const disable = (): boolean => turn(false);
  return Object.assign(histogram, {
    enable: () => turn(true),
    disable,
    [Symbol.dispose]: () => void disable(),
  });
}
