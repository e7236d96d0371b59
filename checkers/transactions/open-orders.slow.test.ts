import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { analyseRegisters } from "./analysis.ts";
import { rwRegisterChecker } from "./checker.ts";
import { OPEN_CYCLES } from "./open-orders.ts";
import { Registers } from "./registers.ts";
import { satisfies, type Txn } from "./testdata/commit-orders.ts";
import { scripted } from "./testdata/scripted.ts";
import { simulateDatabase } from "./testdata/simulated-database.ts";
import { searchVersions } from "./version-search.ts";

/** Whichever write of x is first, its reader comes before the other write. The same holds for y, and that closes a cycle. */
const TANGLE = `
  x:=1 a:=1
  x:=2 b:=1
  y:=1 c:=1
  y:=2 d:=1
  x==1 c==1 d==1
  x==2 c==1 d==1
  y==1 a==1 b==1
  y==2 a==1 b==1`;
const check = (model: string, text = TANGLE) =>
  rwRegisterChecker({ model }).check(scripted(text), new Budget(10_000));

it("finds a violation that has another cycle in each order of the versions", () => {
  expect(analyseRegisters(scripted(TANGLE), new Budget(10_000)).anomalies).toEqual([]);
  expect(check("serializable").anomalies).toMatchObject([{ name: "G2-item", witness: { length: 8 } }]);
  expect(check("snapshot-isolation").anomalies).toMatchObject([{ name: "G-nonadjacent-item" }]);
  expect(check("view-serializable").validity).toBe("unknown");
  expect(check("serializable", TANGLE.replace("y==2 a==1 b==1", "")).validity).toBe("valid");
});

it.each([
  ["serializable", TANGLE],
  ["strict-serializable", `${TANGLE}\n z==- w:=1 \n w==- z:=1`],
  ["read-committed", TANGLE],
  ["consistent-view", TANGLE],
])("names no model that does not hold, under %s", (model, text) => {
  const { strongestModels } = Object(check(model, text).evidence);
  expect(strongestModels).not.toEqual([]);
  for (const named of strongestModels) {
    const { validity, notCompared } = check(named, text);
    expect([named, validity, notCompared]).toEqual([named, "valid", undefined]);
  }
});

it("says which models are left, and which are undecided", () => {
  expect(check("serializable").reason).toMatch(/left is .*cursor-stability; not checked: .*consistent-view/);
  expect(check("serializable", "x==- y:=1 \n y==- x:=1").reason).toMatch(
    /left is strong-snapshot-isolation$/,
  );
  expect(check("serializable", "x==- y:=1 \n y==- x:=1 \n z:=1 \n z:=1").reason).not.toContain(
    "what is left",
  );
});

it("names the cycles that it has not searched for", () => {
  expect(check("consistent-view").notCompared).toMatchObject([{ what: OPEN_CYCLES }]);
  expect(check("consistent-view", "x:=1\nx==1").notCompared).toBeUndefined();
});

it.each([
  ["strict-serializable", "strict-serializable"],
  ["snapshot-isolation", "strong-snapshot-isolation"],
  ["stale-snapshot", "snapshot-isolation"],
] as const)("leaves nothing open in a busy database that is %s", (isolation, model) => {
  const load = { transactions: 2_000, seed: 1, keys: 10, writesPerKey: 32, concurrency: 20, lost: 0.02 };
  const history = simulateDatabase({ data: "rw-register", isolation, ...load });
  const { validity, notCompared } = rwRegisterChecker({ model }).check(history, new Budget(0));
  expect([validity, notCompared]).toEqual(["valid", undefined]);
});

it("agrees with trying every order of commits", () => {
  const random = seededRandom(1);
  const answers = new Set<boolean>();
  for (let round = 0; round < 400; round++) {
    const isTimed = random.chance(0.4);
    const written = [1, 2, 3, 4, 5, 6].map(() => ["x", "y", "z"].filter(() => random.chance(0.35)));
    const lines = written.map((own, t) => {
      const reads = ["x", "y", "z"].flatMap((key) => {
        const writers = written.flatMap((keys, other) => (other !== t && keys.includes(key) ? other : []));
        return random.chance(0.3) ? `${key}==${random.pick(["-", ...writers, ...writers])}` : [];
      });
      const steps = [...reads, ...own.map((key) => `${key}:=${t}`), `own${t}:=1`];
      return [...(isTimed ? [random.below(4)] : []), ...steps].join(" ");
    });
    const history = scripted(lines.join("\n"));
    const all = history.client.map((each) => ({ ...each, ops: each.output }) as unknown as Txn);
    for (const [model, snapshots, level] of [
      ["serializable", false, 0],
      ["strong-session-serializable", false, 1],
      ["strict-serializable", false, 2],
      ["snapshot-isolation", true, 0],
      ["strong-session-snapshot-isolation", true, 1],
      ["strong-snapshot-isolation", true, 2],
    ] as const) {
      const found = searchVersions(
        new Registers(history),
        { snapshots, level, ranges: true },
        new Budget(1e6),
      );
      const holds = satisfies(all, model);
      answers.add(holds);
      expect(found.kind, `${model}\n${lines.join("\n")}`).toBe(holds ? "ordered" : "refuted");
    }
  }
  expect(answers.size).toBe(2);
});
