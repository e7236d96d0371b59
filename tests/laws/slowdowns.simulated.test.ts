/**
 * The law of `nights.simulated.test.ts`, for limits: a night is compared with its reference, whatever other nights have
 * measured. A night that is needlessly unknown breaks the law too.
 *
 * Only a project with a config file can have its reference measured in a checkout, and then each night costs seconds. A
 * project whose config is in memory is compared with a file of figures.
 */
import { rmSync } from "node:fs";
import { expect, it } from "vitest";
import { seededRandom } from "../../core/runtime/random.ts";
import { drawnNight, type Version } from "../../src/campaign/suite/limits/testing/drawn.ts";
import { parseSuite } from "../../src/campaign/suite/suite.ts";
import { cases } from "./testing/cases.ts";
import { forStory } from "./testing/drawing.ts";
import { CONFIG_FILE, type Course, expectVerdict, LUCKY, NightlyProject } from "./testing/nightly-project.ts";

/** One step of this factor stays well within the limit, and two steps exceed it by far. */
const [STEP, LIMIT] = [1.3, 50];
const FILE = "reference.json";

interface Tree {
  /** How many steps slower than at first the store is. */
  readonly slowness: number;
  readonly name: string;
  readonly duration: number;
  /** The line of the suite, and the code and the test that it stands for. */
  readonly reference: { readonly line: string } & Omit<Tree, "reference">;
}

interface Commit {
  readonly hash: string;
  readonly tree: Tree;
}

// CI ends a file in which no test finishes for five minutes, so each story is a test of its own.
const STORIES = [
  { config: "in memory", stories: cases({ quick: 1, long: 8 }), days: 7 },
  { config: "in a file", stories: cases({ quick: 1, long: 3 }), days: cases({ quick: 2, long: 7 }) },
].flatMap(({ config, stories, days }) =>
  Array.from({ length: stories }, (_, story) => ({ config, days, story })),
);

it.each(STORIES)(
  "the verdict on a limit depends on the commit and its reference, with a config $config (story $story)",
  ({ config, story, days }) =>
    forStory(story, config, (dice) =>
      NightlyProject.open(async (project) => {
        const hasFile = config === "in a file";
        const commit = (tree: Tree): Commit => {
          project.writeCode({ ms: 50 * STEP ** tree.slowness });
          project.writeSuite({
            maxSlowdown: { latency: LIMIT },
            reference: tree.reference.line,
            matrices: [{ name: tree.name, seeds: 4, base: { duration: tree.duration, rate: 5 } }],
          });
          return { hash: project.commit(), tree };
        };
        /** The reference that stands for the code of this commit. A file is committed with the next change. */
        const referenceAt = async ({ hash, tree }: Commit): Promise<Tree["reference"]> => {
          if (!hasFile) await project.night("whole", { saveReference: FILE });
          return { ...tree, line: hasFile ? hash : FILE };
        };
        const original = { slowness: 0, name: "load", duration: 2 };
        const first = commit({ ...original, reference: { ...original, line: FILE } });
        let head = commit({ ...first.tree, reference: await referenceAt(first) });
        const commits = [head];
        for (let day = 1; day <= days; day++) {
          const { tree } = head;
          const slowness = dice.oneOf([-2, 0, 1, 2, 3].filter((each) => each !== tree.slowness));
          const changes = {
            "change the speed": () => commit({ ...tree, slowness }),
            "change the speed, and edit the test": () =>
              commit({ ...tree, slowness, duration: 5 - tree.duration }),
            "change the speed, and rename the test": () => commit({ ...tree, slowness, name: `load-${day}` }),
            "change the speed, and name a reference": async () =>
              commit({
                ...tree,
                slowness,
                reference: await referenceAt(hasFile ? dice.oneOf(commits) : head),
              }),
            "branch off an earlier commit"() {
              const start = dice.oneOf(commits);
              project.git("checkout", "-q", "-b", `topic-${day}`, start.hash);
              return start;
            },
            "lose the store"() {
              rmSync("store", { recursive: true });
              return head;
            },
          };
          const change = dice.weighted<keyof typeof changes>({
            "change the speed": hasFile ? 1 : 4,
            "change the speed, and edit the test": 2,
            "change the speed, and rename the test": 1,
            "change the speed, and name a reference": hasFile ? 3 : 1,
            "branch off an earlier commit": commits.length > 2 && 3,
            "lose the store": 1,
          });
          if (day > 1) {
            project.note(change);
            head = await changes[change]();
          }
          commits.push(head);
          const steps = head.tree.slowness - head.tree.reference.slowness;
          const course = dice.weighted<Course>({ whole: 6, sharded: 1, resumed: !hasFile && 1 });
          project.note(`night ${day}: ${course}, ${steps} steps slower than its reference`);
          const options = { first: LUCKY + 100 * day, ...(hasFile && { configFile: CONFIG_FILE }) };
          const outcome = await project.night(course, options);
          const { name, duration, reference } = head.tree;
          // A file cannot tell which of its tests has become one with another name and other settings.
          const isLost = !hasFile && name !== reference.name && duration !== reference.duration;
          if (outcome) expectVerdict(outcome, isLost ? "unknown" : steps > 1 ? "invalid" : "valid");
        }
        if (!hasFile) return;
        // An uncommitted change is never a part of its reference, even if Git is told to overlook the change.
        const mark = dice.oneOf(["--assume-unchanged", "--skip-worktree"]);
        project.note(`slow the store down after git update-index ${mark}`);
        project.writeSuite({
          maxSlowdown: { latency: LIMIT },
          reference: "current",
          matrices: [{ name: head.tree.name, seeds: 4, base: { duration: head.tree.duration, rate: 5 } }],
        });
        project.git("tag", "current", project.commit());
        project.git("update-index", mark, "code.yaml");
        project.writeCode({ ms: 50 * STEP ** (head.tree.slowness + 3) });
        const options = { first: LUCKY + 100 * (days + 1), configFile: CONFIG_FILE };
        expectVerdict(await project.night("whole", options), "invalid");
      }),
    ),
);

// The p99 of such short runs needs five rounds in a checkout, so with a file only the days with an edit have a night.
const CALENDARS = [
  { config: "in memory", every: 1 },
  { config: "in a file", every: 4 },
];

it.each(CALENDARS.slice(0, cases({ quick: 1, long: 2 })))(
  "the nights of a correct store pass for twenty days, through edits and a lost store, with a config $config",
  ({ config, every }) =>
    NightlyProject.open(async (project) => {
      const hasFile = config === "in a file";
      const maxSlowdown = { latency: 20, "latency-p99": 50 };
      const matrices = [{ name: "counter", seeds: 2, base: { workload: "counter", duration: 1 } }];
      project.writeSuite({ matrices });
      const reference = hasFile ? project.commit() : FILE;
      for (let day = 1; day <= 20; day += every) {
        if (day === 5) matrices[0].name = "renamed";
        if (day === 9) matrices[0].base.duration = 2;
        if (day === 13) rmSync("store", { recursive: true });
        if (day === 17) matrices.push({ name: "set", seeds: 2, base: { workload: "set", duration: 1 } });
        project.writeSuite({ maxSlowdown, matrices, reference });
        project.commit();
        project.note(`night ${day}`);
        const options = { first: LUCKY + 100 * day, ...(hasFile && { configFile: CONFIG_FILE }) };
        // A file has to be saved again for a new test, and for one that has both another name and other settings.
        const saving = !hasFile && [1, 9, 17].includes(day) && { saveReference: FILE };
        expectVerdict(await project.night("whole", { ...options, ...saving }), "valid");
      }
    }),
);

it.each([50, 9, 6, 3])(
  "a limit is checked on the runs that measure its metric, if %i in 100 do",
  async (share) => {
    const suite = parseSuite({ name: "s", maxSlowdown: { failover: 20 }, matrices: [{ name: "m" }] }, "test");
    for (let i = 0; i < cases({ quick: 10, long: 50 }); i++) {
      const store =
        (change: string, factor: number): Version =>
        (seed) => {
          const random = seededRandom(seed).fork(`${change} ${i}`);
          const isMeasured = seed === 5 || random.below(100) < share;
          return {
            figures: isMeasured ? { failover: factor * (1 + random.below(70) / 100) } : { latency: 1 },
          };
        };
      const night = (factor: number) => drawnNight(suite, store("before", 1), store("after", factor));
      expect(await night(3)).toMatchObject({ result: "broken" });
      const { result, why } = await night(1);
      // A harmless change keeps the limit, or else the limit counts as not checked.
      if (result !== "held")
        expect([result, why]).toEqual(["not checked", expect.stringContaining("cannot show")]);
    }
  },
);
