/** Runs whose stories once had a false sentence or lacked a link. Each plan is as `faultline hunt` had shrunk it. */
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { real, story } from "./testdata/stories.ts";

it.each([
  ["two-snapshots-under-way", /received at 2\.495 s, which brought it to revision 2/],
  ["read-given-up", /process 1's of 2\.831 s, .* had given up at 3\.831 s/],
  ["vote-requests-never-arrive", /"yes, term 6" from n2 .* a vote for an earlier term/],
  ["vote-after-the-election", /decided nothing: n3 had won term 3 without it/],
  ["checkpoint-applied-in-office", /last checkpoint, entry 21, .* does not count the renewal/],
  ["act-overtakes-setup", /up to entry 11 only, and not yet process 4's setup, entry 12/],
  ["append-sent-again", /"append 5, term 2" arrived from n2 \(which had sent that before/],
  ["two-ranges-in-a-cycle", /wrongly left out, k0\/2, had just been created/],
  ["second-wrong-vote", /elected by n\d, who had that write.* Since its restart, n2 .* So n2 answered/],
  [
    "counted-without-answers",
    /n3 counted n2 towards a majority for its entry 9 of term 3, which had not got there/,
  ],
  ["three-leaders", /n1 and n2 both led term 2.* n3 led term 2 as well/],
  ["restart-that-has-not-struck", /had read its disk\. At 1\.540 s n3 lost its power/],
  ["third-node-comes-later", /by 1\.114 s nodes had not done the same at entry 3: n1 and n2 gave/],
  [
    "dirty-read",
    /^A promise was broken: .* \(dirty read\)\..* So n2 answered process 4's read .* never committed/,
  ],
  [
    "deaf-leader",
    /n2 heard nothing from n1 and n3, beginning just as n2 was asked to hand over .* While n2 heard nothing from n1 and n3, two/,
  ],
  ["torn-write-replaces-vote", /that of entry 23, .* n7 found no damage, and kept the entry/],
  [
    "snapshots-of-an-older-term",
    /offered it a snapshot instead, .* n1 took none .* takes no snapshot from one/,
  ],
  ["written-behind-a-torn-write", /at 4\.706 s, it noticed no damage, cut nothing off, and wrote on behind/],
  ["vote-stuck-in-a-stream", /under way since 5\.152 s \(stuck behind a message of 4\.004 s/],
  ["revision-without-an-answer", /no answer accounts for revision 3.* Revision 3 was made by entry 11/],
  ["torn-end-amid-the-log", /is damaged at byte 423 of 593"\. When it had read its log at 2\.400 s/],
])("%s is told with %s", async (name, fact) => {
  const plan = readFileSync(new URL(`testdata/plans/${name}.json`, import.meta.url), "utf8");
  const { headline, chapters = [] } = story(await real(JSON.parse(plan))) ?? {};
  expect([headline, ...chapters.flatMap(({ sentences }) => sentences)].join(" ")).toMatch(fact);
});
