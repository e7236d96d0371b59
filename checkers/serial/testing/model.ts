/** A service in memory, with one write and one read, for the tests of the comparison. */

import type { Verdict } from "../../../core/checker.ts";
import type { Json } from "../../../core/history/op.ts";
import { Case, type Course, EFFECTS, type Intended, type Step } from "../../../core/plan/case.ts";
import { seededRandom } from "../../../core/runtime/random.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import type { Conditions } from "../repetitions.ts";
import type { Specification } from "../search.ts";
import { checkAgainstSerialRuns } from "../serial-runs.ts";

/** What a service gets from its surroundings. */
export class World {
  /** Since the boot. */
  ms = 0;
  readonly calls: object[] = [];
  readonly seed: number;
  readonly #conditions: Conditions;
  readonly #random: ReturnType<typeof seededRandom>;
  readonly #sequences = new Map<string, number>();

  constructor(conditions: Conditions) {
    this.#conditions = conditions;
    this.seed = conditions.reseed ?? 0;
    this.#random = seededRandom(this.seed);
  }

  now = (): number => 1_700_000_000_000 + (this.#conditions.laterMs ?? 0) + this.ms;
  iso = (laterMs = 0): string => new Date(this.now() + laterMs).toISOString();
  token = (): string => Array.from({ length: 12 }, () => "abcdefgh-_XYZ"[this.#random.below(13)]).join("");

  /** Of a sequence in SQL. */
  nextval(name = ""): number {
    const skipped = (this.#conditions.skipped ?? 0) * (this.#sequences.size + 1);
    this.#sequences.set(name, (this.#sequences.get(name) ?? skipped) + 1);
    this.calls.push({ protocol: "postgres", from: "api-1", turn: "request", text: "insert" });
    return this.#sequences.get(name) as number;
  }

  /** Makes a call, which takes a while. */
  call(request = "", reply = ""): void {
    this.ms += 2 + 2 * (this.#conditions.slowerMs ?? 0);
    this.calls.push({ from: "api-1", turn: "request", text: request });
    this.calls.push({ from: "api-1", turn: "reply", text: reply });
  }
}

export const [CONFLICT, UNKNOWN] = [new Error("POST /write: 409"), new Error("POST /write: 500")];

export interface Service {
  write(): Json | Error;
  read?(): Json | Error;
  effects?(): Json;
  /** What the writes do that meet the fault, by name. */
  readonly [fault: string]: (() => unknown) | undefined;
}

export interface Options extends Partial<Case> {
  readonly intended?: Intended;
  readonly isKnown?: Specification["isKnown"];
}

/** Checks a case with one write for each of `faults`, which name functions of the service. */
export function verdictOf(
  boot: (world: World) => Service,
  faults: readonly string[],
  { intended = {}, isKnown, ...rest }: Options = {},
): Promise<Verdict> {
  const { read, effects } = boot(new World({}));
  const given = Case.parse({
    during: faults.map(() => ({ f: "write" })),
    faults: [{ action: "lost-reply", from: "api", to: "db", operation: "" }],
    after: [{ f: "write" }],
    reads: [...(read ? [{ f: "read" }] : []), ...(effects ? [{ f: EFFECTS }] : [])],
    ...rest,
  });
  const play = (played: Case, conditions: Conditions = {}): Course => {
    const world = new World(conditions);
    const service = boot(world);
    let index = 0;
    const perform = ({ f, value, waitMs = 0 }: Step, name = f === EFFECTS ? "effects" : f) => {
      world.ms += waitMs;
      const invocation = { f, value, index: index++, time: world.ms * MILLISECOND };
      const result = service[name]?.() ?? null;
      const outcome =
        result instanceof Error
          ? { type: result === CONFLICT ? "fail" : "info", error: result.message }
          : { type: "ok", value: structuredClone(result) };
      return [{ invocation, completion: { f, index: index++, time: world.ms * MILLISECOND, ...outcome } }];
    };
    const isFaulty = played.faults.length > 0;
    const during = played.during.map((step, i) =>
      isFaulty ? perform(step, faults[i]) : perform({ waitMs: i * played.gapMs, ...step }),
    );
    world.ms += played.settleMs;
    const settled = world.ms * MILLISECOND;
    const reads = [played.reads.map((step) => perform(step))];
    const after = played.after.map((step) => perform(step));
    world.ms += played.rereadMs ?? played.settleMs;
    reads.push(played.reads.map((step) => perform(step)));
    return { before: [], during, after, reads, settled, calls: world.calls } as unknown as Course;
  };
  return checkAgainstSerialRuns(given, play(given), {
    operations: [],
    intended,
    isKnown,
    run: async (serial, conditions) => play(serial, conditions),
  });
}
