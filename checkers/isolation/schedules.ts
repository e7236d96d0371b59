/**
 * For each phenomenon, an interleaving of two transactions that shows it unless the database intervenes. A *probe* is
 * one run of a schedule, on rows of its own. The idea is that of Kleppmann's Hermitage.
 */
import type { Call } from "../../core/history/op.ts";
import { PHENOMENA, type Phenomenon } from "./phenomena.ts";
import type { StatementSignature } from "./statements.ts";

/**
 * In the notation of Berenson et al.: r1[x] is a read of x by transaction 1, w a write, c a commit, a a rollback; b
 * begins, s scans all rows. What stands after a bar waits until everything before it has ended. A question mark follows a
 * statement that the histories of earlier releases lack.
 */
const SETUP = "b0 w0[x] w0[y] c0 | b1 b2";
const SCHEDULES: { readonly [name in Phenomenon]: string } = {
  "dirty write": "w1[x] w2[x] w2[y] c2 w1[y] c1 | b3 r3[x] r3[y] c3",
  "dirty read": "w1[x] r2[x] s2? a1 c2",
  "non-repeatable read": "r1[x] w2[x] c2 r1[x] s1? c1",
  phantom: "s1 w2[z] c2 s1 c1",
  "lost update": "r1[x] r2[x] w2[x] c2 w1[x] c1",
  "read skew": "r1[x] w2[x] w2[y] c2 r1[y] c1",
  "write skew": "r1[x] r2[y] w1[y] w2[x] c1 c2",
  "predicate write skew": "s1 s2 w1[z] w2[u] c1 c2",
};

const ROWS = "xyzu";
const KEYS_PER_PROBE = 10;

export interface ScheduledStatement {
  /** Counted in the order in which they begin. */
  readonly transaction: number;
  readonly call: Call<StatementSignature>;
  /** Whether a probe counts without it. */
  readonly isOptional?: boolean;
}

/** The stages of the probe with this number. Its statements share a key of the history, which names the phenomenon. */
export function probe(phenomenon: Phenomenon, number: number): ScheduledStatement[][] {
  return `${SETUP} ${SCHEDULES[phenomenon]}`.split(" | ").map((stage) =>
    stage.split(" ").map((word) => {
      const { transaction, call } = parseStatement(word, number * KEYS_PER_PROBE);
      const key = `${dashed(phenomenon)}#${number}`;
      return { transaction, call: { ...call, key }, isOptional: word.endsWith("?") };
    }),
  );
}

/** The inverse of the key that `probe` gives. */
export function probeOf(
  key: string,
): { readonly phenomenon: Phenomenon; readonly number: number } | undefined {
  const [, name, number] = /^(.+)#(\d+)$/.exec(key) ?? [];
  const phenomenon = PHENOMENA.find((each) => dashed(each) === name);
  return phenomenon === undefined ? undefined : { phenomenon, number: Number(number) };
}

function dashed(phenomenon: Phenomenon): string {
  return phenomenon.replaceAll(" ", "-");
}

/** The rows follow `base`. A transaction writes its own number. */
export function parseStatement(word: string, base: number): ScheduledStatement {
  const transaction = Number(word[1]);
  const key = base + 1 + ROWS.indexOf(word[3] ?? "");
  const calls: { readonly [letter: string]: Call<StatementSignature> } = {
    b: { f: "begin", value: null },
    r: { f: "read", value: key },
    w: { f: "write", value: [key, transaction] },
    s: { f: "scan", value: [base, base + KEYS_PER_PROBE] },
    c: { f: "commit", value: null },
    a: { f: "rollback", value: null },
  };
  return { transaction, call: calls[word[0] as string] as Call<StatementSignature> };
}
