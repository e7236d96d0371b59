/** The search on real histories, in which a table says how often each commit fails. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { Repository } from "../checkout/repository.ts";
import { History } from "../checkout/testing/history.ts";
import { passesNeeded, rarer, trustedShareOf } from "../findings/reproducer.ts";
import { type Answer, type Question, search } from "./search.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-search-"));
afterAll(() => rmSync(home, { recursive: true }));
const history = new History(home);
const repository = new Repository(home);
const RATE = { failed: 8, runs: 8 };
const MOST_RUNS = 20_000;
/** In which run a commit fails, by its sign: "#" at once, "r" rarely, "R" very rarely, "." never. "?" is untestable. */
const FAILING_RUN = { "#": 1, r: 40, R: 600, ".": Infinity };

const line = Array.from({ length: 40 }, (_, i) => history.commit(`${i}`));

/** `signs` has one for each of `commits`. Returns the positions of the commits that may have brought the bug. */
async function blamed(signs: string, good?: number, commits = line, mostRuns = MOST_RUNS) {
  const asked: Question[] = [];
  const ask = async (question: Question): Promise<Answer> => {
    asked.push(question);
    const [sign, needed] = [
      signs[commits.indexOf(question.commit)],
      passesNeeded(rarer(RATE, question.rarity)),
    ];
    if (sign === "?") return { state: "unknown", runs: 0, counted: 0, needed };
    const runs = Math.min(FAILING_RUN[sign], needed, mostRuns);
    const state = runs === FAILING_RUN[sign] ? "there" : runs === needed ? "gone" : "unknown";
    return { state, runs, counted: runs, needed };
  };
  const start = { bad: [commits[signs.length - 1]], good: commits[good], share: trustedShareOf(RATE) };
  const bounds = await search(start, repository, ask);
  const positions = bounds && [...bounds.between, bounds.bad.commit].map((each) => commits.indexOf(each));
  return { result: positions && `${bounds.open ? "up to " : ""}${positions.sort((a, b) => a - b)}`, asked };
}

it.each([
  ["between two nights", "........########", 0, "8"],
  ["right after the good commit", ".###############", 0, "1"],
  ["at the bad commit", "...............#", 0, "15"],
  ["before the good commit", "...#############", 12, "3"],
  ["without a good commit", ".....###########", undefined, "5"],
  ["with a good commit that is the bad one", ".....###########", 15, "5"],
  ["with a good commit that is untestable", ".......?...#####", 7, "11"],
  ["past untestable commits", "..???..##????###", 0, "7"],
  ["that was much rarer at first", "....rrrrrr######", 0, "4"],
  ["that was rarer already at the good commit", "..rrrrrrrr######", 6, "2"],
  ["that was rarer twice", "...RRRrrrr######", 0, "3"],
  ["among untestable neighbours, as a range", ".....???########", 0, "5,6,7,8"],
  ["that is rare beside an untestable commit, as a range", "...?rrrrrr######", 0, "3,4"],
  ["in the first commit, without blaming it", "################", 8, "up to 0"],
  ["after commits of which none is testable, without blaming one", "??????##########", 8, "up to 6"],
  ["nowhere if the bad commit lacks it", "........######..", 0, undefined],
])("finds a bug %s", async (_, signs, good, wanted) => {
  expect((await blamed(signs, good)).result).toBe(wanted);
});

it("blames no commit if its parent cannot get the runs that a rarer bug needs", async () => {
  expect((await blamed("....rrrrrr######", 0, line, 30)).result).toBe("up to 10");
});

it("needs few tests, and only one long one", async () => {
  const { asked } = await blamed(".".repeat(21) + "#".repeat(12), 0);
  expect(asked.length).toBeLessThanOrEqual(8);
  // A test of a commit with the bug ends at its first failure.
  expect(asked.filter(({ commit, isFinal }) => isFinal && line.indexOf(commit) < 21)).toHaveLength(1);
});

it("gives up on a long stretch of untestable commits", async () => {
  const { result, asked } = await blamed(`.${"?".repeat(38)}#`, 0);
  expect([result.split(",").length, asked.length]).toEqual([39, 23]);
});

/** 0 - 1 - 2 - 5 - 6, with a branch 0 - 3 - 4 that 5 merges. */
const branch = (parents: readonly string[], subject: string): string =>
  history.git("commit-tree", "HEAD^{tree}", ...parents.flatMap((each) => ["-p", each]), "-m", subject);
const merged = [...line.slice(0, 3), branch([line[0]], "side")];
merged.push(branch([merged[3]], "side again"));
merged.push(branch([merged[2], merged[4]], "merge"));
merged.push(branch([merged[5]], "after"));

it.each([
  ["on a merged branch", "...####", 2, "3"],
  ["on the main line", "..#..##", 0, "2"],
  ["in the merge itself", ".....##", 1, "5"],
  ["that is rare on a branch", "....r##", 2, "4"],
  ["in a merge or its untestable branch", "....?##", 2, "4,5"],
  ["before a good commit on the other branch", ".##..##", 4, "1"],
])("finds a bug %s", async (_, signs, good, wanted) => {
  expect((await blamed(signs, good, merged)).result).toBe(wanted);
});

it("blames the return of a bug on a branch, and not its first time", async () => {
  const commits = [...line.slice(0, 11), branch([line[4]], "side")];
  commits.push(branch([commits[10], commits[11]], "merge"));
  expect((await blamed(".###.......##", 0, commits)).result).toBe("11");
});
