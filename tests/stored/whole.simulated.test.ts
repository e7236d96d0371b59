/**
 * What each release has stored opens whole, and gives a night the same bugs as it always has. These tests make no run, so
 * they can cover every file. The other tests of this folder run nights on the same data.
 */
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { afterAll, expect, it, onTestFinished } from "vitest";
import { digestOf } from "../../cluster/digest.ts";
import { canonicalJson } from "../../src/campaign/suite/readings.ts";
import { briefly } from "../../src/findings/pattern.ts";
import { reproducersIn } from "../../src/findings/records.ts";
import { readBugs } from "../../src/findings/set/bug-set.ts";
import { dataFilesIn, dataOf, readBack } from "../laws/testing/stored-files.ts";
import { TESTDATA, unpack } from "./testing/unpacked.ts";

const PROJECTS = readdirSync(TESTDATA, { recursive: true, encoding: "utf8" })
  .filter((path) => basename(path) === "store")
  .map(dirname)
  .sort();

const home = mkdtempSync(join(tmpdir(), "faultline-whole-"));
afterAll(() => rmSync(home, { recursive: true }));
for (const project of PROJECTS) unpack(project, join(home, project));

/** These files hold no result, or belong to a campaign that can be neither resumed nor merged, or to a nested store. */
const UNREAD =
  /\/begun\.jsonl$|\/(baselines|reference-figures)\.json$|^campaigns\/hunt-.*\/trials\.jsonl$|\/found\//;

/** Where a stored field is today. A field is named by its file and its path, as in "result.json/faults/0/bites". */
const MOVED: readonly (readonly [RegExp, string])[] = [
  [/bites$/, "hits"],
  [/\/samples(\/[^/]+)\/isLowerBound$/, "/figures$1/isUnfinished"],
  [/\/samples\//, "/figures/"],
  [/\/toothless\//, "/ineffectiveFaults/"],
  [/^(trials.jsonl\/\d+)\/failure\//, "$1/failures/0/"],
];

/** The stored fields that get another value, or none. src/store/migrations says why. */
const CHANGED: readonly RegExp[] = [
  // These runs are not in testdata.
  /^related\.json\//,
  // A verdict no longer rests on what each suite has seen of a bug.
  /^F-\w+\.json\/suites\//,
  // Only the former search for a similar test used the names of the other tests.
  /^F-\w+\.json\/suite\/beside\//,
  // A fault's count of effects becomes its count of injections.
  /^result\.json\/scope\/checked\/\d+\/count$/,
  /^suite\.json\/suite\/compareSince$/,
  // The figures are stored run by run, which the test below checks.
  /^readings\.json\//,
  // These become remarks, unless they say nothing.
  /^tuning\.json\/.*\/(misdirected|interruptions)$/,
  // Only the former statistics of studies used these. A configuration's `reason` still has the interval of its ratio.
  /^tuning\.json\/.*\/(pareto|missedShare|comparison\/(?!verdict).*)$/,
];

/** The plain values of `stored` that `opened` does not have in the same place, each with its path. */
function* differencesOf(stored: unknown, opened: unknown, path: string): Generator<[string, unknown]> {
  if (isDeepStrictEqual(stored, opened)) return;
  if (typeof stored !== "object" || stored === null) yield [path, stored];
  else
    for (const [key, each] of Object.entries(stored))
      yield* differencesOf(each, Object(opened)[key], `${path}/${key}`);
}

it.each(PROJECTS)("every field that %s has stored is read", (project) => {
  const store = join(home, project, "store");
  const files = dataFilesIn(store).filter((path) => !UNREAD.test(path));
  expect(files).not.toEqual([]);
  for (const path of files) {
    const opened = JSON.parse(JSON.stringify(readBack(store, path) ?? null));
    const valueAt = (field: string): unknown =>
      field
        .split("/")
        .slice(1)
        .reduce((value, key) => value?.[key], opened);
    const lost = [...differencesOf(dataOf(join(store, path)), opened, basename(path))].filter(
      ([field, value]) =>
        !CHANGED.some((each) => each.test(field)) &&
        !MOVED.some(([from, to]) => valueAt(field.replace(from, to)) === value),
    );
    expect.soft(lost.slice(0, 5), path).toEqual([]);
  }
});

it.each(PROJECTS)("every reading that %s has stored is read", (project) => {
  const store = join(home, project, "store");
  for (const path of dataFilesIn(store).filter((each) => basename(each) === "readings.json")) {
    const [stored, { tests }] = [dataOf(join(store, path)), readBack(store, path)];
    for (const [i, { id, figures, lowerBounds }] of Array.isArray(stored) ? stored.entries() : [])
      for (const [metric, readings] of Object.entries(figures))
        for (const [seed, value] of readings)
          expect([tests[i].id, tests[i].runs.find((run) => run.seed === seed).figures[metric]]).toEqual([
            id,
            { value, ...(lowerBounds?.[metric]?.includes(seed) && { isUnfinished: true }) },
          ]);
  }
});

/** All that a night takes from the known bugs: how each is recognized, what runs for it, and what excuses it. */
function bugsIn(store: string): string[] {
  const digest = (plan: unknown): string => digestOf(canonicalJson(plan ?? null), 8);
  return readBugs(store).bugs.map(({ record, further, acceptance, lapsed, source }) =>
    canonicalJson({
      bug: [record.id, record.system, record.backend, source],
      patterns: record.patterns.map(briefly),
      plans: record.plans.map(digest),
      scripts: reproducersIn(record).map(({ plan, ...rate }) => ({ ...rate, plan: digest(plan) })),
      further: further.map(digest),
      suite: record.suite,
      gone: record.gone,
      accepted: acceptance && [
        acceptance.reason,
        acceptance.severity,
        digest(acceptance.plan),
        acceptance.rate,
      ],
      lapsed: lapsed?.reason,
    }),
  );
}

it("the findings, saved bugs and acceptances of every release are the same bugs", async () => {
  const start = process.cwd();
  onTestFinished(() => process.chdir(start));
  const lines = PROJECTS.flatMap((project) => {
    process.chdir(join(home, project));
    return [
      ...bugsIn("store").map((bug) => `${project} ${bug}\n`),
      ...bugsIn("no-store").map((bug) => `${project} in a fresh checkout ${bug}\n`),
    ];
  });
  // A new release adds lines to this file. A changed line means that a user's bug has become another one.
  await expect(lines.join("")).toMatchFileSnapshot("known-bugs.txt");
});
