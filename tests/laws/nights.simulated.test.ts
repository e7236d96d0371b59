/**
 * The law: the verdict of a night depends on its commit, its seeds and the committed files. Other nights can only add a
 * script that really fails, and what a night says of earlier nights is true of its own line of commits. This file tests the
 * law for bugs, and `slowdowns.simulated.test.ts` tests it for limits.
 */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { expect, it } from "vitest";
import type { SuiteOutcome } from "../../src/campaign/suite/conclusion.ts";
import type { SuiteInput } from "../../src/campaign/suite/suite.ts";
import { labelOf, remarksOn } from "../../src/findings/words.ts";
import { locate } from "../../src/flags/located.ts";
import { loadProject } from "../../src/project/load.ts";
import { Gate } from "../../src/run/gate/gate.ts";
import { cases } from "./testing/cases.ts";
import { type Dice, forStories } from "./testing/drawing.ts";
import {
  type Bug,
  CONFIG_FILE,
  CORRECT,
  type Course,
  expectVerdict,
  LUCKY,
  NightlyProject,
  UNLUCKY,
  type Verdict,
} from "./testing/nightly-project.ts";
import { BUGS, type Script, Team, type Test } from "./testing/team.ts";
import { toyStore } from "./testing/toy-store.ts";

/**
 * The oracle. `found` are the runs that fail tonight. It allows both verdicts where the model cannot know what a script
 * does: after a partial fix, under a new name of the system, or under an acceptance that was given for other settings.
 */
function verdictsOf({ tree, unretired }: Team, found: readonly Script[], isHidden: boolean): Verdict[] {
  const { code, tests, saved, accepted } = tree;
  const isKnown = (bug: Bug): boolean => tests[bug].listsAsKnown && !tests[bug].isRemoved;
  const suspects = [...found, ...saved, ...unretired].filter(
    ({ bug }) => code.bugs[bug] > 0 && !isHidden && !isKnown(bug),
  );
  const fails = ({ bug, system, level }: Script): boolean =>
    system === code.system && level <= code.bugs[bug] && accepted.every((each) => each.bug !== bug);
  const isExcused = ({ id, bug, system, setting }: Script): boolean =>
    accepted.some(
      (each) =>
        each.bug === bug &&
        each.id === (id ?? each.id) &&
        each.system === system &&
        setting.startsWith(each.setting) &&
        each.level >= code.bugs[bug],
    );
  if (suspects.some(fails)) return ["invalid"];
  // The project's config is an object, so only a test of the suite can show which system has taken the place of another.
  const isOrphan = ({ system, isOfSearch }: Script): boolean => isOfSearch === true && system !== code.system;
  const passing: Verdict[] = saved.some(isOrphan) ? ["valid", "unknown"] : ["valid"];
  return suspects.every(isExcused) ? passing : [...passing, "invalid"];
}

/** Does one thing that the team can do now, mostly to the bug that the story is about. */
async function work(team: Team, project: NightlyProject, dice: Dice, bug: Bug, day: number): Promise<void> {
  const { code, tests, saved } = team.tree;
  const [level, test, isNamed] = [code.bugs[bug], tests[bug], team.named(bug).length > 0];
  const isFound = [...saved, ...team.unretired].some((each) => each.bug === bug);
  const isSaved = saved.some((each) => each.bug === bug);
  const edit = (what: string, changes: () => void) => (): void => {
    const where = dice.weighted({ committed: 3, "on a new branch": 3, "not committed": 2 });
    project.note(`${what}, ${where}`);
    if (where === "on a new branch") team.branchOff();
    changes();
    if (where !== "not committed") team.commit();
  };
  const setLevel = (what: string, to: number) =>
    edit(`${what} ${bug}`, () => team.change({ code: { ...code, bugs: { ...code.bugs, [bug]: to } } }));
  const editTest = (changes: Partial<Test>) =>
    edit(`give the test of ${bug} ${JSON.stringify(changes)}`, () =>
      team.change({ tests: { ...tests, [bug]: { ...test, ...changes } } }),
    );
  const step = (what: string, action: () => unknown) => (): unknown => {
    project.note(what);
    return action();
  };
  const branch = dice.oneOf(team.otherBranches);
  const lost = dice.oneOf(["store", "store/findings", "store/suites"] as const);
  const message = dice.oneOf(['Revert "Make a change"', "Back out the change"]);
  const system = `toy-${day}`;
  const steps: [weight: number | false, action: () => unknown][] = [
    [level < 2 && (level === 0 ? 8 : 1), setLevel("break", 2)],
    [level > 0 && isFound && 8, setLevel("fix", 0)],
    [level === 2 && isFound && 5, setLevel("partly fix", 1)],
    [1, editTest({ name: `${bug}-${day}` })],
    [1, editTest({ duration: 3 - test.duration })],
    [1, editTest({ hasOption: !test.hasOption })],
    [test.listsAsKnown ? 4 : 1, editTest({ listsAsKnown: !test.listsAsKnown })],
    [
      (test.isRemoved || BUGS.every((each) => !tests[each].isRemoved)) && 2,
      editTest({ isRemoved: !test.isRemoved }),
    ],
    [isFound && 1, edit("rename the system", () => team.change({ code: { ...code, system } }))],
    [branch !== undefined && 6, step(`check out ${branch}`, () => team.checkOut(branch))],
    [team.tree !== team.commits.at(-1) && 6, step("discard the changes", () => team.checkOut())],
    [
      team.commits.length > 1 && 5,
      step(`revert the last commit as "${message}"`, () => team.revert(message)),
    ],
    [
      isSaved && team.tree === team.commits.at(-1) && 3,
      edit("delete the saved files", () => team.deleteFiles()),
    ],
    [level === 2 && (isFound ? 1 : 4), step(`sweep for ${bug}`, () => team.search("sweep", bug))],
    [level > 0 && (isFound ? 1 : 4), step(`hunt for ${bug}`, () => team.search("hunt", bug))],
    [level === 1 && isNamed && 12, step(`repro ${bug}`, () => team.search("repro", bug))],
    [isNamed && (isSaved ? 1 : 6), step(`save ${bug}`, () => team.save(bug))],
    [isSaved && 4, edit(`retire ${bug}`, () => team.retire(bug))],
    [isNamed && 2, step(`accept ${bug}`, () => team.accept(bug))],
    [isFound && (isSaved ? 6 : 2), step(`lose ${lost}`, () => team.lose(lost))],
    [day > 1 && 1, step("damage the finished nights", () => team.damageFinishedNights())],
  ];
  await dice.oneOf(steps.flatMap(([weight, action]) => Array(Number(weight)).fill(action)))();
}

/** A bug is back only where a fix has been, and a night whose seeds have missed a bug proves no commit good. */
function expectTrueHistory({ tracked = [] }: SuiteOutcome, { commits, tree }: Team): void {
  const mayHavePassed = (bug: Bug): boolean =>
    tree !== commits.at(-1) || commits.some(({ code }) => code.bugs[bug] < 2);
  for (const finding of tracked) {
    expect(remarksOn(finding).join("; ")).not.toMatch(/appeared|between commits/);
    const bug = BUGS.find((each) => finding.signature.startsWith(each));
    if (bug && !mayHavePassed(bug)) expect(labelOf(finding)).not.toBe("regressed");
  }
}

async function night(team: Team, project: NightlyProject, dice: Dice, day: number): Promise<void> {
  const { code, tests, saved } = team.tree;
  // The option `isCareful` hides every bug, for one night.
  const flag = dice.weighted({ none: 24, "--place simulated": 1, "--set latency": 4, "--set isCareful": 3 });
  const settings = {
    ...(flag === "--set latency" && { "network.latencyMs": 2 }),
    ...(flag === "--set isCareful" && { [`${code.system}.isCareful`]: true }),
  };
  // A merge starts no real cluster, so only the shards can run the scripts of real backends.
  const hasRealScript = team.stored.some(({ setting }) => setting.startsWith("processes"));
  const course = flag.startsWith("--place")
    ? "whole"
    : dice.weighted<Course>({
        whole: 16,
        sharded: 1,
        "sharded, with no store for the shards": !hasRealScript && 1,
        "sharded, with no store for the merge": 2,
        interrupted: 1,
        resumed: 1,
        killed: 2,
        "resumed and killed": 1,
      });
  // Most seeds miss a bug that has been found, so that only its script can fail the night.
  const isNew = (bug: Bug): boolean => [...saved, ...team.unretired].every((each) => each.bug !== bug);
  const whole = BUGS.filter((bug) => code.bugs[bug] === 2 && !tests[bug].isRemoved);
  const isUnlucky = whole.some(isNew) ? !dice.oneIn(4) : dice.oneIn(8);
  const [first, isHidden] = [(isUnlucky ? UNLUCKY : LUCKY) + 10 * day, flag === "--set isCareful"];
  const found = (isUnlucky && !isHidden ? whole : []).map((bug) => {
    const { place, hasOption } = tests[bug];
    return team.scriptOf(bug, hasOption || flag === "--set latency" ? `${place} with an option` : place);
  });
  const allowed = verdictsOf(team, found, isHidden);
  project.note(`night ${day}: ${course}, seed ${first}, flag ${flag}; expecting ${allowed.join(" or ")}`);
  const line = `suite --jobs 1 --shrink-budget ${project.options.shrinkBudget} --json --seed ${first} ${flag}`;
  const outcome: SuiteOutcome | undefined = flag.startsWith("--place")
    ? JSON.parse((await project.command(line, 0, 1, 2)).out)
    : await project.night(course, { first, settings });
  if (!course.endsWith("no store for the merge")) team.learn(outcome?.tracked ?? [], found);
  if (outcome === undefined) return;
  expectTrueHistory(outcome, team);
  // An interrupted night never passes, and need not have run any script.
  const possible: Verdict[] =
    course === "interrupted" ? ["unknown", ...allowed.filter((each) => each !== "valid")] : allowed;
  expectVerdict(outcome, possible.find((each) => each === outcome.state) ?? (possible[0] as Verdict));
}

// CI ends a file in which no test finishes for five minutes, so the stories come in batches.
const BATCHES = Array.from({ length: cases({ quick: 1, long: 9 }) }, (_, i) =>
  i === 0 ? "bugs" : `bugs ${i + 1}`,
);

it.each(BATCHES)(
  "the verdict on %s depends on the commit and the seeds, and other nights only add scripts that fail",
  (batch) =>
    forStories(4, batch, (dice) =>
      NightlyProject.open(async (project) => {
        const testOf = (name: string): Test => ({
          name,
          place: dice.oneIn(4) ? "processes" : "simulated",
          duration: 1,
          hasOption: dice.oneIn(3),
          isRemoved: false,
          listsAsKnown: false,
        });
        // A night that is red for one bug could not show that the other is overlooked, so the other bug seldom appears.
        const main = dice.oneOf(BUGS);
        const code = { ...CORRECT, bugs: { ...CORRECT.bugs, [main]: 2 }, isRare: dice.oneIn(3) };
        const team = new Team(project, code, { counter: testOf("counter"), set: testOf("set") });
        // The shrinker never reaches this budget, so it takes the same steps on a slow machine.
        const shrinkBudget = dice.oneIn(4) ? 600 : 0;
        project.options = { ...project.options, shrinkBudget };
        project.note(`begin with ${JSON.stringify({ code, shrinkBudget, tests: team.tree.tests })}`);
        for (let day = 1; day <= cases({ quick: 8, long: 10 }); day++) {
          for (let steps = dice.oneOf(day === 1 ? [0, 0, 1] : [0, 1, 1, 1, 2, 2, 3]); steps > 0; steps--)
            await work(team, project, dice, dice.oneIn(6) ? dice.oneOf(BUGS) : main, day);
          await night(team, project, dice, day);
        }
      }),
    ),
);

/** Each removes the file of a saved bug, which the last commit has brought together with the fix. */
const REMOVALS: Record<string, (project: NightlyProject) => void> = {
  "a reworded revert"(project) {
    project.git("revert", "--no-commit", "HEAD");
    project.commit("Back out the change");
  },
  "a revert that is not committed": (project) => project.git("revert", "--no-commit", "HEAD"),
  "a merge that drops the fix"(project) {
    const fix = project.git("rev-parse", "HEAD");
    project.git("checkout", "-q", "-b", "other", "HEAD~1");
    project.commit();
    project.git("merge", "-q", "--no-edit", "--strategy=ours", fix);
  },
  "a rewritten history"(project) {
    project.git("reset", "-q", "--hard", "HEAD~1");
    project.git("reflog", "expire", "--expire=now", "--all");
  },
};

it.each(Object.entries(REMOVALS))("%s retires no bug", (name, remove) =>
  NightlyProject.open(async (project) => {
    project.writeCode({ bugs: { counter: 2, set: 0 }, isRare: true });
    project.writeSuite({ matrices: [{ name: "m", seeds: 2, reruns: 0 }] });
    project.commit();
    const [{ id }] = (await project.night("whole", { first: UNLUCKY })).tracked;
    await project.command("save", 0);
    project.writeCode({});
    project.commit();
    remove(project);
    if (name !== "a rewritten history") rmSync("store", { recursive: true });
    expectVerdict(await project.night("whole", { first: LUCKY }), "invalid");
    await project.command(`retire ${id}`, 0);
    expectVerdict(await project.night("whole", { first: LUCKY }), "valid");
    project.commit();
    rmSync("faultline.bugs", { recursive: true });
    expectVerdict(await project.night("whole", { first: LUCKY }), "valid");
  }),
);

/** Finds and saves a rare bug of the test `m`. Returns its id. */
async function savedBug(
  project: NightlyProject,
  base = {},
  others: SuiteInput["matrices"] = [],
): Promise<string> {
  project.writeCode({ bugs: { counter: 2, set: 0 }, isRare: true });
  project.writeSuite({ matrices: [{ name: "m", seeds: 2, reruns: 0, base }, ...others] });
  project.commit();
  const [{ id }] = (await project.night("whole", { first: UNLUCKY })).tracked;
  await project.command("save", 0);
  project.commit();
  return id;
}

it("every command that reads a saved bug works in a clone without a store", () =>
  NightlyProject.open(async (project) => {
    const id = await savedBug(project);
    for (const [line, code] of [
      [`repro ${id} --no-hunt`, 1],
      [`repro ${id} --jobs 1`, 1],
      [`save ${id}`, 0],
      ["save", 0],
      [`report ${id}`, 254],
      [`bisect ${id}`, 2],
      [`accept ${id} --reason later`, 0],
    ] as const) {
      rmSync("store", { recursive: true, force: true });
      await project.command(line, code);
    }
  }));

it("repro follows a suite's file that was moved, and says so if it cannot", () =>
  NightlyProject.open(async (project) => {
    const id = await savedBug(project);
    const repro = () => project.command(`repro ${id} --no-hunt --json`, 1);
    const { suite } = JSON.parse((await repro()).out);
    mkdirSync("ci");
    project.git("mv", suite, "ci/moved.yaml");
    expect(JSON.parse((await repro()).out).suite).toBe("ci/moved.yaml");
    rmSync("ci", { recursive: true });
    expect((await repro()).err).toContain(`${suite}, the suite that found ${id}, is gone`);
  }));

it.each(["--no-hunt", "--jobs 1"])("runs the seed with which repro %s has seen a script fail", (flags) =>
  NightlyProject.open(async (project) => {
    const id = await savedBug(project);
    // Only the seeds that repro draws show what is left of the bug.
    project.writeCode({ bugs: { counter: 2, set: 0 }, isRare: true, seeds: [100_000, 200_000] });
    expectVerdict(await project.night("whole", { first: LUCKY }), "valid");
    await project.command(`repro ${id} ${flags}`, 1);
    await project.command(`repro ${id} ${flags} --seed 5`, 1);
    expectVerdict(await project.night("whole", { first: LUCKY }), "invalid");
    project.writeCode({});
    expectVerdict(await project.night("whole", { first: LUCKY }), "valid");
    // A limit that leaves no room for the kept plan allows no pass.
    const { out } = await project.command(`repro ${id} --no-hunt --json`, 0);
    await project.command(`repro ${id} --no-hunt --trials ${JSON.parse(out).counted}`, 2);
  }),
);

it("the repro that a night prints runs the seed with which the night has seen a script fail", () =>
  NightlyProject.open(async (project) => {
    const id = await savedBug(project);
    // Only the seeds that this night draws show what is left of the bug.
    project.writeCode({ bugs: { counter: 2, set: 0 }, isRare: true, seeds: [1e9, 2e9] });
    const printed = expectVerdict(await project.night("whole", { first: LUCKY }), "invalid");
    const [line] = new RegExp(`repro ${id}.*`).exec(printed) ?? [];
    await project.command(`${line} --no-hunt`, 1);
  }));

it.each([
  ["simulated", "processes", false],
  ["processes", "processes", false],
  ["processes", "simulated", true],
])("a failure that repro sees for a bug of %s on %s fails the night, or repro warns", (place, on, isKept) =>
  NightlyProject.open(async (project) => {
    const id = await savedBug(project, { place });
    project.writeCode({ bugs: { counter: 2, set: 0 }, isRare: true, seeds: [100_000, 200_000] });
    const { out } = await project.command(`repro ${id} --no-hunt --place ${on}`, 1);
    expect(out.includes(`nights will not repeat this run on the backend ${on}`), out).toBe(!isKept);
    expectVerdict(await project.night("whole", { first: LUCKY }), isKept ? "invalid" : "valid");
  }),
);

it("known holds only in its own matrix, and the night prints the line that another matrix lacks", () =>
  NightlyProject.open(async (project) => {
    await savedBug(project);
    const known = (await project.night("whole", { first: LUCKY })).tracked.map(({ signature }) => signature);
    const night = async (verdict: Verdict, ...matrices: SuiteInput["matrices"]): Promise<string> => {
      project.writeSuite({ matrices });
      return expectVerdict(await project.night("whole", { first: LUCKY }), verdict).replace(/\s+/g, " ");
    };
    writeFileSync("other.yaml", JSON.stringify({ name: "other", matrices: [{ name: "m", known }] }));
    await night("invalid", { name: "quick" });
    const sets = { name: "sets", base: { workload: "set" }, known };
    await night("invalid", sets);
    const [, line] =
      /add to quick: known: (\[.*?\])/.exec(await night("invalid", sets, { name: "quick" })) ?? [];
    await night("valid", sets, { name: "quick", known: JSON.parse(line) });
  }));

it("a failed run fails later nights only once it is saved, and until it is retired", () =>
  NightlyProject.open(async (project) => {
    const night = async (verdict: Verdict) =>
      expectVerdict(await project.night("whole", { first: LUCKY }), verdict);
    const bug = { bugs: { counter: 2, set: 0 }, isRare: true };
    project.writeCode(bug);
    project.writeSuite({ matrices: [{ name: "m" }] });
    await project.command(`run --workload counter --faults none --duration 1 --seed ${LUCKY}`, 0);
    await project.command("save latest", 254);
    const { out } = await project.command(
      `run --workload counter --faults none --duration 1 --seed ${UNLUCKY}`,
      1,
    );
    await night("valid");
    const [, line] = /npx faultline (save .*)/.exec(out) ?? [];
    const [id] = /F-\w+/.exec((await project.command(line, 0)).out) ?? [];
    rmSync("store", { recursive: true });
    await night("invalid");
    project.writeCode({});
    await night("valid");
    project.writeCode(bug);
    await project.command(`retire ${id}`, 0);
    await night("valid");
  }));

it("a deleted test is no fix, even if the test beside it gets a new name", () =>
  NightlyProject.open(async (project) => {
    const careful = { base: { toy: { isCareful: true } } };
    const id = await savedBug(project, { toy: { isCareful: false } }, [{ name: "careful", ...careful }]);
    project.writeSuite({ matrices: [{ name: "renamed", ...careful }] });
    const night = await project.night("whole", { first: LUCKY });
    const { out } = await project.command(`repro ${id} --no-hunt`, 1);
    expect(night.cells.map(({ state }) => state)).toEqual(["valid"]);
    for (const printed of [expectVerdict(night, "invalid"), out])
      expect(printed.replace(/\s+/g, " ")).toMatch(/keeps toy.isCareful=false.*faultline retire F-/);
  }));

it("a saved bug is neither hunted nor tolerated by a test that has not found it, nor missed in another folder", () =>
  NightlyProject.open(async (project) => {
    const id = await savedBug(project, { duration: 7 }, []);
    const { tracked } = await project.night("whole", { first: LUCKY });
    const known = tracked.map(({ signature }) => signature);
    const other = { name: "other", base: { duration: 2, rate: 7 }, known };
    project.writeSuite({ matrices: [other, { name: "renamed", base: { duration: 7 } }] });
    expectVerdict(await project.night("whole", { first: LUCKY }), "invalid");
    project.writeSuite({ matrices: [other] });
    const loaded = await loadProject({ configFile: CONFIG_FILE });
    const { given } = locate(id, "store", [], { project: loaded, gate: new Gate(loaded, []), warn() {} });
    expect([given.duration, given.rate]).toEqual([7, undefined]);
    mkdirSync("sub");
    process.chdir("sub");
    await project.command(`suite ../suite.yaml --config ../${CONFIG_FILE}`, 254);
    process.chdir("..");
  }));

it("a shallow clone says that it cannot see the files that earlier commits have removed", () =>
  NightlyProject.open(async (project) => {
    project.writeSuite({ matrices: [{ name: "m" }] });
    project.commit();
    writeFileSync(".git/shallow", `${project.commit()}\n`);
    expect(expectVerdict(await project.night("whole", {}), "valid")).toContain("shallow");
  }));

it.each(["on another branch", "not committed", "merged and reverted"])(
  "the history of a bug says only what nights have seen on its own commits, with a fix that is %s",
  (fix) =>
    NightlyProject.open(async (project) => {
      const wordsOf = async (first: number): Promise<string> =>
        (await project.night("whole", { first })).tracked
          .flatMap((each) => [labelOf(each), ...remarksOn(each)])
          .join("; ");
      project.writeCode({ bugs: { counter: 2, set: 0 }, isRare: true });
      project.writeSuite({ matrices: [{ name: "m", seeds: 2, reruns: 0 }] });
      const missed = project.commit();
      expect(await wordsOf(LUCKY)).toBe("");
      project.commit("Change nothing");
      expect(await wordsOf(UNLUCKY)).not.toContain(missed.slice(0, 7));
      project.git("checkout", "-q", "-b", "fix");
      project.writeCode({});
      if (fix !== "not committed") project.commit();
      expect(await wordsOf(LUCKY)).toMatch(/^passing/);
      if (fix === "merged and reverted") {
        project.git("revert", "--no-edit", "HEAD");
        expect(await wordsOf(LUCKY)).toMatch(/^regressed/);
      }
      project.git("checkout", "-q", "-f", "main");
      expect(await wordsOf(LUCKY)).toMatch(/^ongoing(?!.*is back)/);
    }),
);

it.each(["left alone", "merged"])("a branch that is older than a bug has not fixed it, if it is %s", (fate) =>
  NightlyProject.open(async (project) => {
    const labelsOf = async (first: number): Promise<string[]> =>
      (await project.night("whole", { first })).tracked.map((each) => labelOf(each));
    project.writeCode({});
    project.writeSuite({ matrices: [{ name: "m", seeds: 2, reruns: 0 }] });
    project.commit();
    project.git("branch", "older");
    project.writeCode({ bugs: { counter: 2, set: 0 }, isRare: true });
    project.commit();
    expect(await labelsOf(UNLUCKY)).toEqual(["new"]);
    project.git("checkout", "-q", "older");
    if (fate === "merged") project.commit("Change nothing");
    expect(await labelsOf(LUCKY)).toEqual(["passing"]);
    project.git("checkout", "-q", "main");
    project.git("merge", "-q", "--no-edit", "older");
    expect(await labelsOf(LUCKY)).toEqual(["ongoing"]);
  }),
);

it.each<Course>(["sharded", "interrupted", "resumed", "killed", "resumed and killed"])(
  "a rare bug of a night that was %s also fails the next night",
  (course) =>
    NightlyProject.open(async (project) => {
      project.writeCode({ bugs: { counter: 2, set: 0 }, isRare: true });
      project.writeSuite({ matrices: [{ name: "m", seeds: 2, reruns: 0 }] });
      await project.night(course, { first: UNLUCKY });
      expectVerdict(await project.night("whole", { first: LUCKY }), "invalid");
    }),
);

it.each([2, 0])(
  "tests the bug of a killed night under its system's new name (level of the bug: %i)",
  (counter) =>
    NightlyProject.open(async (project) => {
      for (const [system, level, course, first] of [
        ["toy", 2, "killed", UNLUCKY],
        ["new", counter, "whole", LUCKY],
      ] as const) {
        project.writeCode({ system, bugs: { counter: level, set: 0 }, isRare: true });
        project.writeSuite({
          matrices: [{ name: "m", seeds: 2, reruns: 0, base: { system, [system]: { isCareful: false } } }],
        });
        const outcome = await project.night(course, { first });
        if (course === "whole") expectVerdict(outcome, counter > 0 ? "invalid" : "valid");
      }
    }),
);

it.each([2, 0])("checks the real run that a killed night had under way (level of its bug: %i)", (counter) =>
  NightlyProject.open(async (project) => {
    project.writeCode({ bugs: { counter, set: 0 } });
    project.writeSuite({ matrices: [{ name: "m", reruns: 0, base: { place: "processes" } }] });
    await project.night("killed", { first: UNLUCKY });
    writeFileSync(`store/suites/nightly/${readdirSync("store/suites/nightly")[0]}/trials.jsonl`, "");
    rmSync(`store/counter/${readdirSync("store/counter")[0]}/result.json`);
    expectVerdict(await project.night("whole", { first: LUCKY }), counter > 0 ? "invalid" : "valid");
  }),
);

it("takes no removed bound for a fix, and says that a raised bound may be the only change", () =>
  NightlyProject.open(async (project) => {
    const night = (availability: object): Promise<SuiteOutcome> => {
      const faultSchedule = [{ at: 1, fault: "pause", target: "n1", duration: 3 }];
      const base = { duration: 5, rate: 5, timeout: 0.2, faultSchedule, availability };
      project.writeSuite({ matrices: [{ name: "m", seeds: 2, base }] });
      return project.night("whole", {});
    };
    expectVerdict(await night({ outage: 1 }), "invalid");
    expectVerdict(await night({}), "invalid");
    expect(expectVerdict(await night({ outage: 30 }), "valid")).toContain("after a limit was raised");
  }));

it("does not pass if a fix swaps a bug for another, which only the script of the first bug shows", () =>
  NightlyProject.open(async (project) => {
    project.writeSuite({ matrices: [{ name: "m", base: { workload: "set" }, reruns: 0 }] });
    const night = (first: number, code: Parameters<typeof toyStore>[0]): Promise<SuiteOutcome> =>
      project.night("whole", { first, config: { systems: [toyStore(code)] } });
    expectVerdict(await night(UNLUCKY, () => ({ isWrong: true })), "invalid");
    expectVerdict(await night(LUCKY, ({ seed }) => ({ isForgetful: seed === UNLUCKY })), "invalid");
  }));

it.each([
  ["in the simulator", false],
  ["on real nodes", true],
])("runs the script by which repro has shown, %s, that the fix of a real bug is partial", (_, isOnlyReal) =>
  NightlyProject.open(async (project) => {
    project.writeCode({ bugs: { counter: 2, set: 0 }, isOnlyReal });
    project.writeSuite({ matrices: [{ name: "m", seeds: 2, reruns: 0, base: { place: "processes" } }] });
    const [{ id }] = (await project.night("whole", { first: UNLUCKY })).tracked;
    project.writeCode({ bugs: { counter: 1, set: 0 }, isOnlyReal });
    await project.command(`repro ${id} --jobs 1 --trials 40`, 1);
    expect((await project.command(`repro ${id} --jobs 1`, 1)).out).toContain("an earlier repro has kept");
    expectVerdict(await project.night("whole", { first: LUCKY }), "invalid");
    project.writeCode({ isOnlyReal });
    expectVerdict(await project.night("whole", { first: LUCKY }), "valid");
    // The real script is still the bug's own.
    expect(readFileSync(`store/findings/${id}.json`, "utf8")).not.toContain('"place":"simulated"');
  }),
);
