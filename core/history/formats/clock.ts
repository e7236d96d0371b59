/** Times as people record them: numbers in any unit, 64-bit nanoseconds since 1970, or dates in ISO 8601. */
import type { Json } from "../op.ts";
import { excerpt, FormatError } from "./text-source.ts";

const SECOND = 1e9;

/** The suffixes by which a field's name gives a unit of time, each with its length in nanoseconds. */
const UNITS: readonly (readonly [suffix: RegExp, nanos: number])[] = [
  [/(?:[\W_](?:ns|nanos)|Ns|Nanos)\W*$/, 1],
  [/(?:[\W_](?:us|µs|micros)|Us|Micros)\W*$/, 1e3],
  [/(?:[\W_](?:ms|millis)|Ms|Millis)\W*$/, 1e6],
  [/(?:[\W_](?:s|secs?|seconds)|Secs?|Seconds)\W*$/, SECOND],
];

/** The name of a field without its unit, and the nanoseconds of that unit if it has one. */
export function splitUnit(name: string): readonly [name: string, nanos: number | undefined] {
  const unit = UNITS.find(([suffix]) => suffix.test(name));
  return unit === undefined ? [name, undefined] : [name.replace(unit[0], ""), unit[1]];
}

const DATE =
  /^(\d{4})[-/](\d\d)[-/](\d\d)[T ](\d\d?):(\d\d):(\d\d)(?:[.,](\d+))? ?(?:Z|UTC|([+-])(\d\d):?(\d\d)?)?$/;

/** The greatest values of the types that times are kept in. An integer beyond 2^53 is read as a string. */
const NEVER = /^(?:\+?inf(?:inity)?|9999-12-31.*|9007199254740991)$/i;

/** Whether a time stands for the end of an operation that never returned. No real time is near 2^63 nanoseconds. */
export function isNever(time: Json | undefined): boolean {
  if (typeof time === "number") return time >= 9e18 || time === Number.MAX_SAFE_INTEGER;
  return typeof time === "string" && (NEVER.test(time) || Number(time) >= 9e18);
}

/** Turns the times of one history into ticks: numbers in the same order that are small enough to be exact. */
export class Clock {
  #origin: number | undefined;
  #exactOrigin: bigint | undefined;
  #unit: number | undefined;
  #fractional = false;

  /** The nanoseconds in a tick, if the times or the name of their field tell. */
  get unit(): number | undefined {
    return this.#unit;
  }

  /** The same once all times are read, or else a guess for display. The unit never changes the order. */
  get tick(): number {
    return this.#unit ?? (this.#fractional ? SECOND : 1);
  }

  /**
   * Returns undefined for a missing time, which Jepsen writes as -1. `unit` comes from the field's name. Throws
   * FormatError.
   */
  read(time: Json | undefined, unit?: number): number | undefined {
    if (time === undefined || time === null || time === "") return undefined;
    if (typeof time === "number") return time < 0 ? undefined : this.#ofNumber(time, unit);
    if (typeof time === "string") {
      if (/^\d+(?:\.\d+)?$/.test(time) && Number(time) < Number.MAX_SAFE_INTEGER)
        return this.#ofNumber(Number(time), unit);
      const nanos = /^\d+$/.test(time) ? BigInt(time) : nanosOfDate(time);
      if (nanos !== undefined) return this.#ofNanos(nanos);
    }
    throw new FormatError(
      `a time is a number or a date such as 2025-03-01T09:00:00.250Z, not ${excerpt(time)}${adviceOn(time)}`,
    );
  }

  /** The ticks of a duration. Throws FormatError if only one of the duration and the times has a known unit. */
  span(duration: Json, unit: number | undefined): number {
    if (typeof duration !== "number" || duration < 0)
      throw new FormatError(`a duration is a number from 0, not ${excerpt(duration)}${adviceOn(duration)}`);
    if (unit !== undefined && this.#unit !== undefined) return (duration * unit) / this.#unit;
    if (unit === undefined && this.#unit === undefined) return duration;
    throw new FormatError(
      "name the units of both the start and the duration, as in start_ms and duration_ms",
    );
  }

  #ofNumber(time: number, unit: number | undefined): number {
    if (time > Number.MAX_SAFE_INTEGER) return this.#ofNanos(BigInt(time));
    if (this.#origin === undefined) {
      const sinceEpoch = epochUnit(time);
      this.#origin = sinceEpoch === undefined ? 0 : time;
      this.#unit ??= unit ?? sinceEpoch;
    }
    this.#fractional ||= !Number.isInteger(time);
    const ticks = unit === undefined || unit === this.#unit ? time : (time * unit) / this.tick;
    return ticks - this.#origin;
  }

  #ofNanos(nanos: bigint): number {
    this.#unit = 1;
    this.#exactOrigin ??= nanos;
    return Number(nanos - this.#exactOrigin);
  }
}

/** For a number as spreadsheets write it in many countries, such as 1,100 or 1.100,5. */
function adviceOn(value: Json): string {
  return typeof value === "string" && /^\d+(?:[.,'\s]\d+)+(?:E[-+]?\d+)?$/i.test(value)
    ? "; a separator may mark decimals or thousands, so write numbers like 1100.5, with a decimal point and no other separator"
    : "";
}

/** The unit in which a number is a moment between 2008 and 2039. Whole seconds look like Jepsen's nanoseconds. */
function epochUnit(time: number): number | undefined {
  const units = Number.isInteger(time) ? [1e6, 1e3] : [SECOND, 1e6, 1e3];
  return units.find((unit) => time * unit > 1.2e18 && time * unit < 2.2e18);
}

function nanosOfDate(text: string): bigint | undefined {
  const match = DATE.exec(text);
  if (match === null) return undefined;
  const part = (at: number): number => Number(match[at] ?? 0);
  const offset = (match[8] === "-" ? -60 : 60) * (60 * part(9) + part(10));
  const seconds =
    86_400 * dayOf(part(1), part(2), part(3)) + 3600 * part(4) + 60 * part(5) + part(6) - offset;
  return BigInt(seconds) * BigInt(SECOND) + BigInt((match[7] ?? "").padEnd(9, "0").slice(0, 9));
}

/** Days since 1970. Years are counted from March, which puts the leap day last. */
function dayOf(year: number, month: number, day: number): number {
  const years = month > 2 ? year : year - 1;
  const leapDays = Math.floor(years / 4) - Math.floor(years / 100) + Math.floor(years / 400);
  return 365 * years + leapDays + Math.floor((153 * ((month + 9) % 12) + 2) / 5) + day - 719_469;
}
