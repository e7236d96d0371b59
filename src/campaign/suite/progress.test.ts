import { expect, it } from "vitest";
import { SuiteProgress } from "./progress.ts";
import { cellsOf, parseSuite } from "./suite.ts";

const LOST = { checker: "set", anomaly: "lost", summary: "3 was lost" };

function progressOf(matrices, { accepted = [], change = (cell) => cell, earlier = [] } = {}) {
  const suite = parseSuite({ name: "night", base: { faults: [] }, matrices }, "suite");
  const cells = cellsOf(suite, () => {}).map(change);
  const lines = [];
  const progress = new SuiteProgress(
    suite,
    cells,
    accepted,
    ({ id, state, text }) => lines.push(`${id} ${state}: ${text}`),
    (run, [{ failure }]) => (run === "too large" ? undefined : `${failure.anomaly} in ${run}: its headline`),
  );
  for (const each of earlier) progress.absorb(each);
  progress.start();
  return { progress, cells, lines };
}

function trial(cell, seed, more = {}) {
  const figures = { operations: 600, seconds: 5, faults: [], injections: 2, elapsed: 0 };
  return { cell, seed, status: "valid", summary: "fine", ...figures, ...more };
}

const failing = (cell, seed) =>
  trial(cell, seed, { status: "invalid", summary: LOST.summary, failures: [LOST] });

it("reports each cell once: at its last trial, at its first failure, or when the suite stops", () => {
  const { progress, lines } = progressOf(["a", "b", "c", "d"].map((name) => ({ name, seeds: 2 })));
  for (const each of [trial("a", 0), failing("b", 0), trial("c", 0), trial("a", 1), trial("b", 1)])
    progress.absorb(each);
  expect(lines).toEqual([
    "b invalid: Lost, with seed 0",
    "a valid:     2 runs     1,200 operations       4 faults",
  ]);
  expect(progress.cells(() => undefined)).toEqual({ total: 4, done: 2, running: [] });
  progress.stop();
  expect(lines.slice(2)).toEqual(["c valid:     1 run        600 operations       2 faults"]);
});

it("calls no failure a failure that is known or may be accepted, and no undecided cell valid", () => {
  const accepted = [{ patterns: [{ signature: "set: lost" }] }];
  const matrices = [{ name: "a", known: ["set: lost"] }, { name: "b" }, { name: "c" }];
  const { progress, lines } = progressOf(matrices, { accepted });
  for (const each of [failing("a", 0), failing("b", 0), trial("c", 0, { status: "unknown" })])
    progress.absorb(each);
  expect(lines.map((line) => line.split(":")[0])).toEqual(["a known", "b review", "c unknown"]);
});

it("lets an accepted finding, but no known signature, cover what follows from its violation", () => {
  const failures = [LOST, { checker: "durability", anomaly: "lost write", summary: "" }];
  const lost = trial("a", 0, { status: "invalid", failures, seen: [{ violations: [{ failure: LOST }] }] });
  const stateWith = (known, accepted) =>
    progressOf([{ name: "a", known, seeds: 1 }], { accepted, earlier: [lost] }).lines[0].split(":")[0];
  expect(stateWith([], [{ patterns: [{ signature: "set: lost" }] }])).toBe("a review");
  expect(stateWith(["set: lost"], [])).toBe("a invalid");
});

it("begins with the cells that are over, and runs the broken trials of a resumed suite again", () => {
  const { lines } = progressOf([{ name: "a" }, { name: "b" }, { name: "c" }], {
    change: (cell) => (cell.id === "c" ? { ...cell, impossible: "no Docker" } : cell),
    earlier: [trial("a", 0), trial("b", 0, { status: "broken" })],
  });
  expect(lines).toEqual([expect.stringMatching(/^a valid/), "c impossible: no Docker"]);
});

it("takes only cells of one kind for a basis of an estimate", () => {
  const [quick, real] = [{ name: "quick" }, { name: "real", base: { place: "docker" } }];
  expect(progressOf([quick, { name: "other" }]).progress.isUniform).toBe(true);
  expect(progressOf([quick, real]).progress.isUniform).toBe(false);
});

it("does not count a real cell as done while its failure is repeated", async () => {
  const { progress, cells } = progressOf([
    { name: "real", seeds: 1, base: { place: "docker", duration: 20 } },
  ]);
  const followed = progress.follow(cells[0], Promise.resolve());
  progress.absorb({ ...failing("real", 0), failed: { times: 1, of: 1 } });
  expect(progress.cells(() => undefined).done).toBe(0);
  await followed;
  expect(progress.cells(() => undefined).done).toBe(1);
});

function stored(cell: string, run: string, failures = [LOST]) {
  const seen = [{ violations: failures.map((failure) => ({ failure })) }];
  return { ...failing(cell, 0), run, failures, seen };
}

it("names the failure that is not known as its headline does, if the run can be read", () => {
  const { progress, lines } = progressOf([{ name: "a", known: ["set: lost"] }, { name: "b" }]);
  progress.absorb(stored("a", "r", [LOST, { ...LOST, anomaly: "stale" }]));
  progress.absorb(stored("b", "too large"));
  expect(lines).toEqual(["a invalid: stale in r, with seed 0", "b invalid: Lost, with seed 0"]);
});

it("waits for the trial that stores a failure, if a later seed fails sooner", () => {
  const { progress, cells, lines } = progressOf([{ name: "a", seeds: 9 }]);
  for (const pending of [Promise.resolve(), Promise.resolve()])
    void progress.follow(cells[0], pending, () => 0);
  progress.absorb(failing("a", 1));
  progress.absorb(stored("a", "r"));
  expect(lines).toEqual(["a invalid: lost in r, with seed 0"]);
});

it("reports a cell again if the review fails it after its runs have passed", () => {
  const { progress, lines } = progressOf(["a", "b", "c"].map((name) => ({ name })));
  for (const each of [trial("a", 0), failing("b", 0), trial("c", 0)]) progress.absorb(each);
  const cells = ["a", "b", "c"].map((id) => ({ id, state: id === "c" ? "valid" : "invalid", invalid: 0 }));
  progress.revise({ cells, broken: [] } as never);
  expect(lines.slice(3)).toEqual([expect.stringMatching(/^a invalid: .* a known bug .* still fail$/)]);
});
