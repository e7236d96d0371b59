import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { Budget, type Verdict } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { type EntryChange, type RegistrySignature, registryChecker } from "./registry.ts";

function check(text: string): Verdict {
  const checker = registryChecker({ clockSlack: 0, expirySlack: 1_000_000_000 });
  return checker.check(parseHistory<RegistrySignature>(text), new Budget(0));
}

const found = (verdict: Verdict) => verdict.anomalies.map(({ name, witness }) => [name, witness]);

function call(at: number, process: number, f: string, input: unknown, output: unknown, type = "ok"): string {
  const ending = type === "ok" ? JSON.stringify(output) : `${JSON.stringify(input)} ! no`;
  return `
    ${at}ms      ${process} invoke ${f} ${JSON.stringify(input)}
    ${at + 10}ms ${process} ${type} ${f} ${ending}`;
}

/** Entry `id` of the process with that number, on a lease of two seconds. */
const register = (at: number, id: number, revision: number, type = "ok") =>
  call(at, id, "register", { id, ttl: 2 }, { revision, ttl: 2, term: 1 }, type);
const keepalive = (at: number, id: number, ttl = 2) => call(at, id, "keepalive", null, { ttl });
const deregister = (at: number, id: number, revision: number, type = "ok") =>
  call(at, id, "deregister", null, { revision }, type);
const list = (at: number, revision: number, ids: readonly number[], settled = false, term = 1) =>
  call(at, 99, "list", { settled }, { revision, term, ids });
const follow = (at: number, revision: number, ids: readonly number[], ...changes: readonly EntryChange[]) =>
  call(
    at,
    98,
    "follow",
    { lifetime: 1 },
    { revision, ids, changes, reached: changes.at(-1)?.revision ?? revision },
  );
const went = (revision: number, id: number): EntryChange => ({ revision, id, present: false });

describe("registry checker", () => {
  it("accepts entries that come, are renewed, and go", () => {
    const verdict = check(
      register(0, 1, 2) +
        list(100, 2, [1]) +
        register(200, 2, 3) +
        follow(300, 3, [1, 2]) +
        keepalive(1_500, 1) +
        deregister(1_600, 2, 4) +
        follow(1_700, 4, [1]) +
        list(3_600, 5, []) +
        list(9_000, 5, [], true),
    );
    expect(verdict).toMatchObject({ validity: "valid", checked: 2, evidence: { seenToEnd: 2 } });
  });

  it("names an entry that vanished, but not one whose lease may have expired", () => {
    expect(found(check(register(0, 1, 2) + list(1_900, 3, [])))).toEqual([["vanished entry", [0, 1, 3]]]);
    expect(check(register(0, 1, 2) + list(1_990, 3, [])).validity).toBe("valid");
    const followed = register(0, 1, 2) + follow(1_900, 2, [1], went(3, 1));
    expect(found(check(followed))).toEqual([["vanished entry", [0, 1, 3]]]);
    const renewed = register(0, 1, 2) + keepalive(1_500, 1) + list(2_500, 3, []);
    expect(found(check(renewed))).toEqual([["vanished entry", [1, 2, 3, 5]]]);
    expect(check(register(0, 1, 2) + keepalive(1_500, 1, 0) + list(2_500, 3, [])).validity).toBe("valid");
    for (const type of ["ok", "info"])
      expect(check(register(0, 1, 2) + deregister(100, 1, 3, type) + list(200, 3, [])).validity).toBe(
        "valid",
      );
  });

  it("checks by who learnt first, whatever the revisions", () => {
    const late = `
      ${register(0, 1, 2)}
      1500ms 97 invoke follow {"lifetime":1}
      1600ms 97 ok follow {"revision":2,"ids":[1],"changes":[{"revision":4,"id":7,"present":false}],"reached":9}
      ${list(1_700, 9, [])}
      ${list(5_000, 3, [])}`;
    expect(check(late).anomalies.map(({ name }) => name)).toContain("vanished entry");
  });

  it("names an entry that lingers after its end was acknowledged, or in peace", () => {
    const ended = register(0, 1, 2) + deregister(100, 1, 3);
    expect(found(check(ended + list(200, 3, [1])))).toEqual([["lingering entry", [3, 5]]]);
    expect(found(check(ended + follow(200, 2, [1], went(3, 1))))).toEqual([["stale read", [3, 4, 5]]]);
    expect(found(check(register(0, 1, 2) + list(4_400, 2, [1], true)))).toEqual([
      ["lingering entry", [1, 3]],
    ]);
    expect(check(register(0, 1, 2) + list(4_300, 2, [1], true)).validity).toBe("valid");
    const newLeader = register(0, 1, 2) + list(4_400, 2, [1], true, 2);
    expect(check(newLeader).validity).toBe("valid");
  });

  it("says that nothing was deleted where the end of an entry made no revision", () => {
    const { anomalies } = check(register(0, 1, 2) + deregister(100, 1, 2));
    expect(anomalies[0]?.explanation).toContain(
      "deregistered instance 1 and returned revision 2, but it had been registered at revision 2: its key was not deleted, or the revision would have grown.",
    );
    const seen = check(register(0, 1, 2) + deregister(100, 1, 3) + list(200, 3, [1]));
    expect(seen.anomalies[0]?.explanation).toContain("still saw it at revision 3.");
  });

  it("names views that diverge", () => {
    const base = register(0, 1, 2) + register(100, 2, 3) + list(2_200, 4, [2]);
    expect(check(base + follow(2_300, 4, [2], went(5, 2))).validity).toBe("valid");
    expect(found(check(base + list(2_300, 4, [1, 2])))).toEqual([["diverging views", [5, 7]]]);
  });

  it("blames the watch, and not the lease, for a change that a follower lacks", () => {
    const both = register(0, 1, 2) + register(100, 2, 3);
    const names = (text: string) => check(text).anomalies.map(({ name }) => name);
    const expired = `${both}
      2100ms 98 invoke follow {"lifetime":1}${list(2_200, 4, [2])}
      2300ms 98 ok follow ${JSON.stringify({ revision: 3, ids: [1, 2], changes: [went(5, 2)], reached: 5 })}`;
    expect(found(check(expired))).toEqual([["missed event", [6, 7]]]);
    const following = (changes: readonly EntryChange[], between: string) => `
      0ms 98 invoke follow {"lifetime":1}${between}
      900ms 98 ok follow ${JSON.stringify({ revision: 1, ids: [], changes, reached: changes.at(-1)?.revision })}`;
    const came = (revision: number, id: number): EntryChange => ({ revision, id, present: true });
    expect(names(following([came(2, 1), came(3, 2)], both))).toEqual([]);
    expect(names(following([came(3, 2)], both))).toEqual(["missed event"]);
    const left = register(0, 1, 2) + deregister(50, 1, 3) + register(100, 2, 4);
    expect(names(following([came(2, 1), came(4, 2)], left))).toEqual(["missed event"]);
    expect(names(following([came(3, 1)], register(0, 1, 2)))).toEqual(["phantom event"]);
  });

  it("counts no later renewal towards the time that was left", () => {
    const factsOf = (text: string) => check(text).anomalies[0]?.facts;
    expect(factsOf(register(0, 1, 2) + list(990, 3, []) + keepalive(1_500, 1))?.leftNs).toBe(1e9);
    const late = factsOf(register(0, 1, 2) + list(2_100, 3, []) + keepalive(2_200, 1));
    expect([late?.instance, late?.leftNs]).toEqual([1, undefined]);
  });

  it("names an entry nobody registered", () => {
    expect(found(check(register(0, 1, 2) + list(100, 3, [1, 7])))).toEqual([["entry from nowhere", [3]]]);
    expect(found(check(register(0, 1, 2, "fail") + list(100, 3, [1])))).toEqual([
      ["entry from nowhere", [3]],
    ]);
    expect(check(register(0, 1, 2, "info") + list(100, 3, [1]) + list(200, 4, [])).validity).toBe("valid");
  });

  it("does not know without an entry, or without a look", () => {
    expect(check(register(0, 1, 2)).validity).toBe("unknown");
    expect(check(list(0, 1, [])).validity).toBe("unknown");
  });

  it("says the same as trying all lives of every entry", async () => {
    // Entries are registered at revisions 2, 3 and 4; nothing is known of their ends but what is seen.
    const look = fc.record({ revision: fc.integer({ min: 5, max: 7 }), ids: fc.subarray([1, 2, 3]) });
    let wrong = 0;
    await fc.assert(
      fc.property(fc.array(look, { minLength: 1, maxLength: 5 }), (looks) => {
        const possible = [1, 2, 3].every((id) =>
          [3, 4, 5, 6, 7, 8].some(
            (end) => end > id + 1 && looks.every(({ revision, ids }) => ids.includes(id) === revision < end),
          ),
        );
        if (!possible) wrong++;
        // By then, each lease may have expired, and none is overdue.
        const text = looks
          .toSorted((a, b) => a.revision - b.revision)
          .map(({ revision, ids }, i) => list(2_500 + i * 20, revision, ids))
          .join("");
        const verdict = check(register(0, 1, 2) + register(20, 2, 3) + register(40, 3, 4) + text);
        expect(verdict.validity).toBe(possible ? "valid" : "invalid");
      }),
      { seed: 1, numRuns: 300 },
    );
    expect(wrong).toBeGreaterThan(50);
  });
});
