/**
 * A team's nights, study and comparison of commits, as the last commit of 0.8.0 stored them, work
 * with the packed package. How a night finds the reference for its limits may change, so no test here depends on that.
 */
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { parse, stringify } from "yaml";
import { studyFrom2 } from "../../src/store/migrations/studies.ts";
import { fieldsIn, missing } from "./testing/fields.ts";
import { expectPages, installed } from "./testing/package.ts";

const RELEASE = "0.8.0-561ac6f9";
const { open } = installed(["pg", "ioredis"]);

function expectFields(then: unknown, now: unknown): void {
  expect(missing(fieldsIn(then), [...fieldsIn(now), "cells.toothless: array"])).toEqual([]);
}

describe("four nights with limits", () => {
  const [FIRST, SLOW, , LAST] = ["091958", "092001", "092003", "092007"].map(
    (time) => `suites/nightly/2027-01-04-${time}`,
  );
  const [KNOWN, ACCEPTED, OPEN] = ["F-55108e", "F-a8fdbd", "F-ef0185"];
  const STUDY = "tunings/ticks/2027-01-04-092013";
  const COMPARISON = "comparisons/nightly/2027-01-04-092024";

  /** The project at the commit of its last night, with all the commits that its nights name. */
  function project() {
    const copy = open(`${RELEASE}/projects/nights`);
    const write = (file: string, text: string) => writeFileSync(join(copy.path, file), text);
    // The upgrade step for `compareSince`.
    write("suite.yaml", copy.text("suite.yaml").replace(/^compareSince.*/m, 'reference: "1a0dbf4"'));
    return {
      ...copy,
      plant: (...bugs: string[]) =>
        write("code.mjs", `export const [delayMs, bugs] = [20, ${JSON.stringify(bugs)}];`),
      /** Takes the limits out of the suite, and the tests of the named matrices. */
      trim(...names: string[]) {
        const { name, matrices } = parse(copy.text("suite.yaml"));
        write(
          "suite.yaml",
          stringify({ name, matrices: matrices.filter((each) => !names.includes(each.name)) }),
        );
      },
      async night() {
        const { status, stdout } = await copy.call("suite --jobs 1 --seed 5000 --shrink-budget 3 --json");
        return { status, summary: JSON.parse(stdout) };
      },
    };
  }

  it("are served with their commits, slowdown, findings, study and comparison", async () => {
    await expectPages(await project().serve(), [
      ["/suites/nightly/", "a7576bc", "1a0dbf4", "12a1c20", "d17efd7"],
      [`/${SLOW}/`, "Wait longer", "+73%"],
      [`/${LAST}/`, KNOWN, ACCEPTED, "later", OPEN],
      ["/findings/", KNOWN, ACCEPTED, OPEN],
      [`/${STUDY}/`, "Which tick replaces a leader sooner?", "tickMs=50", "1270 ms"],
      [`/runs/${COMPARISON}/index.html`, "12a1c20", OPEN, "37.4 ms"],
    ]);
  });

  it("are compared as that release compared them", async () => {
    const { call, json } = project();
    const { status, stdout } = await call(`compare store/${FIRST} store/${SLOW} --json`);
    const then = json("compared.json");
    expectFields(then, JSON.parse(stdout));
    expect([status, JSON.parse(stdout).worse]).toEqual([1, then.worse]);
  });

  it("are followed by a night of the same suite, which has the same fields and leaves them as they are", async () => {
    const { path, night, json, text } = project();
    const stored = () =>
      [FIRST, SLOW, LAST].flatMap((folder) =>
        readdirSync(join(path, "store", folder))
          .filter((file) => /\.jsonl?$/.test(file))
          .map((file) => text(`store/${folder}/${file}`)),
      );
    const before = stored();
    const { status, summary } = await night();
    const { trend, ...then } = json(`store/${LAST}/summary.json`);
    // Only the night that finds a bug says how to accept it, and where the shrunk run is.
    const tracked = then.tracked.map(({ accept, shrunk, ...kept }) => kept);
    expectFields({ ...then, tracked, trend: { nights: trend.nights, slowdowns: [] } }, summary);
    expect(summary.unreadable).toBeUndefined();
    for (const finding of [
      { id: OPEN, fails: true },
      { id: ACCEPTED, fails: false, accepted: "later" },
      { id: KNOWN, fails: false, known: true },
    ])
      expect(summary.tracked).toContainEqual(expect.objectContaining(finding));
    expect(stored()).toEqual(before);
    expect(status).toBe(1);
  });

  it("have an open bug that fails a night whose tests do not show it", async () => {
    const { trim, night } = project();
    trim("load", "leaders");
    const { status, summary } = await night();
    expect(summary.tracked).toContainEqual(expect.objectContaining({ id: OPEN, fails: true }));
    expect(status).toBe(1);
  });

  it("have an acceptance and a known signature, which excuse their bugs once the open bug is fixed", async () => {
    const { trim, plant, night } = project();
    trim("leaders");
    plant("doubles", "drops");
    const { status, summary } = await night();
    expect(summary.cells).toMatchObject([{ invalid: 0 }, { invalid: 1 }, { invalid: 1 }]);
    expect(status).toBe(0);
  });

  it("have an open bug that repro shows and accept takes, beside the earlier acceptance", async () => {
    const { call, trim, night } = project();
    expect(await call(`repro ${OPEN} --trials 1 --jobs 1`)).toMatchObject({ status: 1 });
    expect(await call(`accept ${OPEN} --reason soon`)).toMatchObject({ status: 0 });
    trim("leaders");
    expect(await night()).toMatchObject({ status: 0 });
  });

  it("have a study that runs again with the same fields, and is compared with the new result", async () => {
    const { call, json } = project();
    // The upgrade step for a study of three seeds.
    expect(await call("tune tuning.yaml --trials 4 --jobs 1 --json new.json")).toMatchObject({ status: 0 });
    const { rated, ...then } = studyFrom2(json(`store/${STUDY}/tuning.json`));
    // A build that makes other runs of the same seeds may have nothing to say in these fields.
    const kept = rated.map(
      ({ lowerBounds, reason, differences, commonestError, openLimits, ...each }) => each,
    );
    expectFields({ ...then, rated: kept }, json("new.json"));
    const { status, stdout } = await call(`compare store/${STUDY} new.json`);
    expect([status === 0 || status === 2, stdout]).toEqual([true, expect.stringContaining("tickMs=50")]);
  });

  it("have a comparison of commits that gives the same answer and fields again", async () => {
    const { call, json } = project();
    const { status, stdout } = await call("suite --against main~1 --trials 3 --seed 1 --jobs 1 --json");
    const { commits, ...then } = json(`store/${COMPARISON}/summary.json`);
    expectFields(then, JSON.parse(stdout));
    expect(JSON.parse(stdout)).toMatchObject({ commits: { a: commits.a }, tracked: [{ id: OPEN }] });
    expect(status).toBe(1);
  });
});
