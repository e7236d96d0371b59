/** `performance` and `node:perf_hooks` of a guest. Node's keep one timeline for the process, in real time. */
import { createHistogram, type EventLoopUtilization, type RecordableHistogram } from "node:perf_hooks";
import type { Nanos } from "../../../core/history/op.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import type { Method } from "./current.ts";
import type { Guest } from "./guest.ts";

interface Entry {
  readonly name: string;
  readonly entryType: string;
  readonly startTime: number;
  readonly duration: number;
  readonly detail: unknown;
}

type Mark = string | number | undefined;

interface Span {
  readonly start?: Mark;
  readonly end?: Mark;
  readonly duration?: number;
  readonly detail?: unknown;
}

/** A factory for `guest.local`. It makes the imitated exports of `node:perf_hooks`. */
export function perfHooksOf(guest: Guest): object {
  let entries: Entry[] = [];
  const observers = new Map<PerformanceObserver, readonly string[]>();
  const now = (): number => guest.uptimeMs();
  const timeOf = (mark: Mark): number | undefined => {
    if (typeof mark !== "string") return mark;
    const time = entries.findLast(({ name }) => name === mark)?.startTime ?? Reflect.get(nodeTiming, mark);
    if (typeof time === "number") return time;
    throw new DOMException(`The "${mark}" performance mark has not been set`, "SyntaxError");
  };
  const add = (entry: Entry): Entry => {
    entries.push(entry);
    for (const [observer, types] of observers)
      if (types.includes(entry.entryType)) setImmediate(() => observer.notify(entry));
    return entry;
  };
  const clear = (type: string) => (wanted?: string) => {
    entries = entries.filter(({ name, entryType }) => entryType !== type || (wanted ?? name) !== name);
  };
  const nodeTiming = guest.adopt({
    name: "node",
    entryType: "node",
    nodeStart: 0,
    bootstrapComplete: 0,
    loopStart: 0,
  });

  class PerformanceEntry implements Entry {
    declare readonly name: string;
    declare readonly entryType: string;
    declare readonly startTime: number;
    declare readonly duration: number;
    declare readonly detail: unknown;

    constructor(fields: Entry) {
      Object.assign(this, fields);
    }

    toJSON(): object {
      return guest.adopt({ ...this });
    }
  }

  class PerformanceMark extends PerformanceEntry {
    constructor(name: string, { startTime = now(), detail = null } = {}) {
      super({ name, entryType: "mark", startTime, duration: 0, detail });
    }
  }

  class PerformanceMeasure extends PerformanceEntry {}
  class PerformanceObserverEntryList {}
  class Performance extends EventTarget {}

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
          Object.assign(
            new PerformanceObserverEntryList(),
            listOf(() => [entry]),
          ),
          this,
        );
    }

    observe({ type = "", entryTypes = [type] }: { type?: string; entryTypes?: string[] }): void {
      // The collector never runs, as far as a program can tell.
      for (const other of entryTypes.filter((each) => !["mark", "measure", "gc"].includes(each)))
        guest.ignore(`a PerformanceObserver of "${other}"`, "it got no entries");
      observers.set(this, entryTypes);
    }

    takeRecords(): Entry[] {
      return guest.adopt([]);
    }

    disconnect(): void {
      observers.delete(this);
    }
  }

  /** Code takes no time, so the loop is active only while the process blocks. */
  function eventLoopUtilization(later?: EventLoopUtilization, earlier?: EventLoopUtilization): object {
    const blocked = guest.blocked / MILLISECOND;
    const [to, from] =
      later && earlier ? [later, earlier] : [{ idle: now() - blocked, active: blocked }, later];
    const [idle, active] = [to.idle - (from?.idle ?? 0), to.active - (from?.active ?? 0)];
    return guest.adopt({ idle, active, utilization: active && active / (idle + active) });
  }

  const timerify = (timed: Method, { histogram }: { histogram?: RecordableHistogram } = {}): Method =>
    new Proxy(timed, {
      apply(...call) {
        const start = guest.monotonic();
        const record = (): void => histogram?.record(Math.max(1, Math.ceil(guest.monotonic() - start)));
        const result = Reflect.apply(...call) as Partial<Promise<unknown>> | undefined;
        if (typeof result?.finally === "function") return result.finally(record);
        record();
        return result;
      },
    });

  const timeOrigin = guest.wallMs() - now();
  const performance = Object.assign(new Performance(), {
    now,
    timeOrigin,
    mark: (name: string, options?: object) => add(new PerformanceMark(name, options)),
    measure(name: string, from?: Mark | Span, to?: Mark) {
      const span: Span = typeof from === "object" ? from : { start: from, end: to };
      const [start, end, { duration, detail = null }] = [timeOf(span.start), timeOf(span.end), span];
      const startTime = start ?? (end === undefined || duration === undefined ? 0 : end - duration);
      const fields = {
        name,
        entryType: "measure",
        startTime,
        duration: duration ?? (end ?? now()) - startTime,
        detail,
      };
      return add(new PerformanceMeasure(fields));
    },
    ...listOf(() => entries),
    clearMarks: clear("mark"),
    clearMeasures: clear("measure"),
    nodeTiming,
    markResourceTiming() {},
    setResourceTimingBufferSize() {},
    clearResourceTimings() {},
    timerify,
    eventLoopUtilization,
    toJSON: () => guest.adopt({ nodeTiming, timeOrigin, eventLoopUtilization: eventLoopUtilization() }),
  });
  return {
    Performance,
    PerformanceEntry,
    PerformanceMark,
    PerformanceMeasure,
    PerformanceObserver,
    PerformanceObserverEntryList,
    performance,
    timerify,
    eventLoopUtilization,
    monitorEventLoopDelay: (options?: object) => delayMonitor(guest, options),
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
