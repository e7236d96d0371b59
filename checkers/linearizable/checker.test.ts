import { describe, expect, it } from "vitest";
import { Budget, type Verdict } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import type { Json, Signature } from "../../core/history/op.ts";
import { type MutexCall, mutex } from "../models/mutex.ts";
import { type RegisterCall, register } from "../models/register.ts";
import { asCalled, linearizable } from "./checker.ts";

function check(text: string, steps = 100_000): Verdict {
  return linearizable(register(), asCalled<RegisterCall>).check(parseHistory(text), new Budget(steps));
}

describe("linearizable registers", () => {
  it.each<[string, string]>([
    [
      "a read that overlaps a write sees it or not",
      `
      0 invoke write(x) 1
      1 invoke read(x)
      1 ok     read(x) 1
      2 invoke read(x)
      2 ok     read(x) 1
      0 ok     write(x)`,
    ],
    [
      "a write of unknown outcome takes effect late",
      `
      0 invoke write(x) 1
      0 info   write(x) 1 ! timeout
      1 invoke write(x) 2
      1 ok     write(x)
      1 invoke read(x)
      1 ok     read(x) 2
      1 invoke read(x)
      1 ok     read(x) 1`,
    ],
    [
      "a write of unknown outcome never takes effect",
      `
      0 invoke write(x) 1
      0 info   write(x) 1 ! timeout
      1 invoke read(x)
      1 ok     read(x) null`,
    ],
    [
      "a failed write is not seen, a failed read says nothing",
      `
      0 invoke write(x) 1
      0 fail   write(x) 1 ! refused
      1 invoke read(x)
      1 fail   read(x) ! refused
      1 invoke read(x)
      1 ok     read(x) null`,
    ],
    [
      "each key is an object of its own",
      `
      0 invoke write(x) 1
      0 ok     write(x)
      0 invoke read(y)
      0 ok     read(y) null`,
    ],
    [
      "a cas that lost compared with a value that was not there",
      `
      0 invoke write(x) 1
      0 ok     write(x)
      1 invoke cas(x) [2, 3]
      1 ok     cas(x) false
      1 invoke cas(x) [1, 3]
      1 ok     cas(x) true`,
    ],
  ])("accepts: %s", (_, text) => {
    expect(check(text)).toMatchObject({ validity: "valid", anomalies: [] });
  });

  it.each<[name: string, text: string, witness: readonly number[], words: string]>([
    [
      "stale read",
      `
      0 invoke write(x) 4
      0 ok     write(x)
      1@n1 invoke write(x) 5
      1@n1 ok     write(x)
      2 invoke write(x) 6
      2 ok     write(x)
      1 invoke read(x)
      1 ok     read(x) 6
      3@n2 invoke read(x)
      3@n2 ok     read(x) 4`,
      [0, 1, 4, 5, 8, 9],
      "On x, client 3 on n2 read 4 after client 2 wrote 6",
    ],
    [
      "stale read",
      `
      0 invoke write(x) 1
      0 ok     write(x)
      1 invoke read(x)
      1 ok     read(x) null`,
      [0, 1, 2, 3],
      "On x, client 1 found it empty after client 0 wrote 1",
    ],
    [
      "stale read",
      `
      0 invoke write(x) 1
      1 invoke read(x)
      1 ok     read(x) 1
      2 invoke read(x)
      2 ok     read(x) null
      0 ok     write(x)`,
      [0, 1, 2, 3, 4, 5],
      "On x, client 2 found it empty after client 1 read 1",
    ],
    [
      "stale read",
      `
      0 invoke cas(x) [null, 1]
      0 ok     cas(x) true
      1 invoke read(x)
      1 ok     read(x) null`,
      [0, 1, 2, 3],
      "client 1 found it empty after client 0 set it from empty to 1",
    ],
    [
      "lost update",
      `
      0 invoke write(x) 1
      0 ok     write(x)
      1 invoke cas(x) [1, 2]
      2 invoke cas(x) [1, 3]
      1 ok     cas(x) true
      2 ok     cas(x) true
      0 invoke read(x)
      0 ok     read(x) 3`,
      [0, 1, 2, 3, 4, 5],
      "both found 1 there",
    ],
    [
      "value never written",
      `
      0 invoke write(x) 1
      0 ok     write(x)
      1 invoke read(x)
      1 ok     read(x) 7`,
      [2, 3],
      "read 7, but according to the history, no operation can have written 7 there",
    ],
    [
      "aborted read",
      `
      0 invoke write(x) 1
      0 fail   write(x) 1 ! refused
      1 invoke read(x)
      1 ok     read(x) 1`,
      [0, 2, 3],
      "client 0 that was to write 1 had been reported as failed",
    ],
    [
      "read from the future",
      `
      1 invoke read(x)
      1 ok     read(x) 1
      0 invoke write(x) 1
      0 ok     write(x)`,
      [0, 1],
      "before client 0 had even begun to write 1",
    ],
    [
      "cas that should have failed",
      `
      0 invoke write(x) 1
      0 ok     write(x)
      0 invoke write(x) 2
      0 ok     write(x)
      1 invoke cas(x) [1, 3]
      1 ok     cas(x) true`,
      [0, 1, 2, 3, 4, 5],
      "client 1 set it from 1 to 3",
    ],
    [
      "cas that should have succeeded",
      `
      0 invoke write(x) 9
      0 ok     write(x)
      0 invoke write(x) 1
      0 ok     write(x)
      1 invoke cas(x) [1, 3]
      2 invoke cas(x) [9, 8]
      1 ok     cas(x) false
      2 ok     cas(x) false`,
      [2, 3, 4, 6],
      "client 1 could not set it from 1 to 3",
    ],
  ])("names a %s", (name, text, witness, words) => {
    const { validity, anomalies } = check(text);
    expect(validity).toBe("invalid");
    expect(anomalies).toHaveLength(1);
    expect(anomalies[0]).toMatchObject({ name, witness, guarantee: "linearizability" });
    expect(anomalies[0]?.explanation).toContain(words);
  });

  it("finds the two keys of many that are broken", () => {
    const lines: string[] = [];
    for (let key = 0; key < 30; key++) {
      const seen = key % 15 === 7 ? 0 : key + 1;
      lines.push(`0 invoke write(k${key}) ${key + 1}`, `0 ok write(k${key})`);
      lines.push(`1 invoke read(k${key})`, `1 ok read(k${key}) ${seen}`);
    }
    const { validity, reason, anomalies, checked } = check(lines.join("\n"));
    expect({ validity, reason, checked }).toEqual({
      validity: "invalid",
      reason: "2 of 30 objects are not linearizable; decided by unique values",
      checked: 60,
    });
    expect(anomalies.map(({ name }) => name)).toEqual(["value never written", "value never written"]);
  });

  it("names the key it gave up on, and how far it came", () => {
    const text = `
      0 invoke write(easy) 1
      0 ok     write(easy)
      0 invoke write(hard) 1
      1 invoke write(hard) 1
      2 invoke read(hard)
      0 ok     write(hard)
      1 ok     write(hard)
      2 ok     read(hard) 1`;
    expect(check(text, 2)).toMatchObject({
      validity: "unknown",
      reason:
        "the search was cut short: key hard gave up after 2 steps, with 2 of 3 operations placed at most; check again with a larger --budget, or use fewer clients",
    });
    expect(check(text, 3)).toMatchObject({
      validity: "valid",
      checked: 4,
      reason: "2 objects with 4 operations are linearizable: decided 1 by unique values, 1 by search",
    });
  });

  it("sees all calls of an operation, though another one made none", () => {
    const checker = linearizable<Signature, Json, RegisterCall, Json>(register(), {
      calls: ({ f }) =>
        f === "idle"
          ? []
          : [
              { object: "x", input: { f: "write", value: 1 }, output: null },
              { object: "x", input: { f: "read", value: null }, output: 2 },
            ],
    });
    const history = parseHistory(`
      0 invoke both
      0 ok     both
      0 invoke idle
      0 ok     idle`);
    expect(checker.check(history, new Budget(1000)).validity).toBe("invalid");
  });

  it("does not call an empty history valid", () => {
    expect(check("").validity).toBe("unknown");
    expect(check("0 invoke read(x)\n0 info read(x) ! timeout").validity).toBe("unknown");
  });
});

describe("linearizable mutexes", () => {
  const checker = linearizable(mutex, asCalled<MutexCall>);

  it("rejects two holders at once", () => {
    const history = parseHistory(`
      0 invoke acquire
      0 ok     acquire
      1 invoke acquire
      1 ok     acquire
      0 invoke release
      0 ok     release`);
    const verdict = checker.check(history, new Budget(1000));
    expect(verdict).toMatchObject({ validity: "invalid" });
    expect(verdict.anomalies[0]?.witness).toEqual([0, 1, 2, 3]);
  });

  it("says nothing of what came before the lock was held twice", () => {
    const turn = "0 invoke acquire\n0 ok acquire\n0 invoke release\n0 ok release\n";
    const twice = "1 invoke acquire\n1 ok acquire\n2 invoke acquire\n2 ok acquire";
    const { anomalies, reason } = checker.check(parseHistory(turn.repeat(10) + twice), new Budget(1000));
    expect(reason).toMatch(/by rules of their kind/);
    expect(anomalies[0]?.witness).toEqual([40, 41, 42, 43]);
  });

  it("counts who can have released it while others got it", () => {
    const concurrent = Array.from({ length: 30 }, (_, process) => `${process} invoke acquire\n`).join("");
    const got = Array.from({ length: 30 }, (_, process) => `${process} ok acquire\n`).join("");
    const releases = (count: number) =>
      Array.from(
        { length: count },
        (_, i) => `${30 + i} invoke release\n${30 + i} info release ! timeout\n`,
      ).join("");
    expect(checker.check(parseHistory(concurrent + releases(29) + got), new Budget(1000)).validity).toBe(
      "valid",
    );
    const { anomalies } = checker.check(parseHistory(concurrent + releases(28) + got), new Budget(1000));
    expect(anomalies[0]?.explanation).toMatch(
      /these 58 operations .* the first that cannot be linearized is that/,
    );
  });

  it("accepts a second holder once the first may have released it", () => {
    const history = parseHistory(`
      0 invoke acquire
      0 ok     acquire
      0 invoke release
      0 info   release ! timeout
      1 invoke acquire
      1 ok     acquire`);
    expect(checker.check(history, new Budget(1000)).validity).toBe("valid");
  });
});
