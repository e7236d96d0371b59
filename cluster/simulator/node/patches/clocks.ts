/** Every clock that a program can read is its host's. */
import { createHistogram, type RecordableHistogram } from "node:perf_hooks";
import type { Nanos } from "../../../../core/history/op.ts";
import { MICROSECOND, MILLISECOND, SECOND } from "../../../../core/runtime/runtime.ts";
import { current, type Inputs, intercept, interceptGetter, interceptInput, type Method } from "../current.ts";
import type { EventLoop } from "../event-loop.ts";
import { validate } from "../internals.ts";
import { zoneOf } from "../locale.ts";

const lastRead = new WeakMap<Inputs, Nanos>();

/** Code takes no virtual time, but no two readings of a real clock with nanoseconds are equal. */
function nextNanosecond(loop: Inputs): Nanos {
  const time = Math.max(loop.monotonic(), (lastRead.get(loop) ?? -1) + 1);
  lastRead.set(loop, time);
  return time;
}

export function patchClocks(): void {
  patchRealmClocks(globalThis);
  interceptInput(process, "uptime", (loop) => loop.uptimeMs() / 1_000);
  interceptInput(process.hrtime, "bigint", (loop) => BigInt(nextNanosecond(loop)));
  interceptInput(process, "hrtime", (loop, [since]) => {
    if (since !== undefined) validate("Array", since, "time");
    const [seconds = 0, nanos = 0] = (since ?? []) as number[];
    const time = nextNanosecond(loop) - seconds * SECOND - nanos;
    return loop.adopt([Math.floor(time / SECOND), ((time % SECOND) + SECOND) % SECOND]);
  });
  const prototype = Object.getPrototypeOf(performance) as object;
  interceptInput(prototype, "now", (loop) => loop.uptimeMs());
  interceptGetter(prototype, "timeOrigin", (loop) => loop.wallMs() - loop.uptimeMs());
  // One buffer for the whole process would carry state from run to run.
  intercept(prototype, "markResourceTiming", () => {});
  const deltas = new WeakMap<RecordableHistogram, Nanos>();
  intercept(Object.getPrototypeOf(createHistogram()) as RecordableHistogram, "recordDelta", function (loop) {
    const [last, now] = [deltas.get(this), nextNanosecond(loop)];
    if (last !== undefined) this.record(Math.ceil(now - last));
    deltas.set(this, now);
  });
  const stamps = new WeakMap<Event, number>();
  interceptGetter(Event.prototype, "timeStamp", function (loop) {
    if (!stamps.has(this)) stamps.set(this, loop.uptimeMs());
    return stamps.get(this);
  });
}

/** The clocks that belong to the language, of which each realm has its own. */
export function patchRealmClocks(realm: typeof globalThis): void {
  const { Date: RealDate, Atomics: atomics } = realm;
  interceptInput(RealDate, "now", (loop) => Math.floor(loop.wallMs()));
  realm.Date = new Proxy(RealDate, {
    apply: () => String(new RealDate(RealDate.now())),
    construct: (target, args, as) => Reflect.construct(target, args.length > 0 ? args : [RealDate.now()], as),
  });
  RealDate.prototype.constructor = realm.Date;
  // V8 makes Temporal at its first use, and takes that of the realm that asks. Patches on the tester's would keep every realm alive.
  if ("Temporal" in realm)
    patchTemporal(realm.Reflect.get(realm, "Temporal") as Temporal, () => zoneOf(realm));
  intercept(atomics, "wait", (loop, [array, index, value, ms = Infinity], real) => {
    const outcome = real.call(atomics, array, index, value, 0);
    if (outcome !== "timed-out") return outcome;
    if (ms === Infinity) loop.refuse("Atomics.wait without a timeout", "no other thread could end it");
    loop.block(Math.max(0, Number(ms)) * MILLISECOND);
    return outcome;
  });
  intercept(atomics, "waitAsync", (loop) => loop.refuse("Atomics.waitAsync", "use a timer"));
  const format = realm.Intl.DateTimeFormat.prototype;
  intercept(format, "formatToParts", function (_, [date = RealDate.now()], real) {
    return real.call(this, date);
  });
  const formatter = Object.getOwnPropertyDescriptor(format, "format")?.get;
  Object.defineProperty(format, "format", {
    get(this: Intl.DateTimeFormat) {
      const real = formatter?.call(this) as (date: unknown) => string;
      return current.loop === undefined ? real : (date: unknown = RealDate.now()) => real(date);
    },
  });
}

interface Temporal {
  readonly Now: object;
  readonly Instant: {
    fromEpochNanoseconds(nanoseconds: bigint): {
      toZonedDateTimeISO(zone: unknown): { readonly [name: string]: Method };
    };
  };
}

function patchTemporal({ Now, Instant }: Temporal, ownZone: () => string): void {
  // Node's clock counts microseconds, and reading it takes one.
  const instant = (loop: EventLoop) => {
    loop.block(MICROSECOND);
    return Instant.fromEpochNanoseconds(BigInt(Math.round(loop.wallMs() * 1_000)) * 1_000n);
  };
  const zoned = (loop: EventLoop, zone: unknown = ownZone()) => instant(loop).toZonedDateTimeISO(zone);
  intercept(Now, "instant", instant);
  intercept(Now, "timeZoneId", ownZone);
  intercept(Now, "zonedDateTimeISO", (loop, [zone]) => zoned(loop, zone));
  for (const part of ["DateTime", "Date", "Time"])
    intercept(Now, `plain${part}ISO`, (loop, [zone]) => zoned(loop, zone)[`toPlain${part}`]?.());
}
