import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { systemTest } from "../../../core/testing/thorough.ts";
import { hunt, suite } from "../../campaigns.ts";
import { FindingRecords } from "../../findings/records.ts";
import { labelOf } from "../../findings/words.ts";
import { findingsOf } from "../../serve/findings.ts";
import { nightsOf } from "../../serve/nights.ts";
import { tiny } from "../hunt/testing/tiny.ts";
import { overrideFlags } from "./overrides.ts";

const BASE = { system: "tiny", workload: "counter", faults: [], duration: 2 };
const [RIGHT, WRONG] = [{ "tiny.miscounts": false }, { "tiny.miscounts": true }];

function project() {
  const store = mkdtempSync(join(tmpdir(), "faultline-series-"));
  onTestFinished(() => rmSync(store, { recursive: true }));
  const options = { store, config: { systems: [tiny] }, shrinkBudget: 0, jobs: 1 };
  /** `written` is in the suite's file, and `settings` override it. */
  const night = async (written: object, settings = {}) => {
    const given = { name: "s", base: { ...BASE, ...written }, matrices: [{ name: "m" }] };
    const { tracked = [], directory } = await suite(given, { ...options, settings });
    return { directory, labels: tracked.map(labelOf) };
  };
  const records = new FindingRecords(store);
  return { store, options, night, records: () => records.ids().map((id) => records.read(id)) };
}

it("spells overrides in one way", () => {
  const flags = overrideFlags({ place: "docker", settings: { nodes: 5, bug: "", a: "5" } });
  expect(flags).toEqual(["--place docker", `--set 'a="5"'`, `--set 'bug=""'`, "--set nodes=5"]);
});

systemTest(
  "a passing experiment does not close the finding of the plain nights, and every output names it",
  async () => {
    const { store, night, records } = project();
    expect((await night(WRONG)).labels).toEqual(["new"]);
    expect((await night(WRONG, { duration: 3 })).labels).toEqual(["ongoing"]);
    const { labels, directory } = await night(WRONG, RIGHT);
    expect([labels, records().map((record) => record?.gone)]).toEqual([[], [undefined]]);
    for (const file of ["index.html", "summary.md", "summary.json", "junit.xml"])
      expect(readFileSync(join(directory, file), "utf8")).toContain("--set tiny.miscounts=false");
    const { series, caveats } = findingsOf(store);
    expect(series).toMatchObject([{ state: "invalid", rows: [{ label: "new" }] }]);
    expect(caveats.join()).toContain("tiny.miscounts=false");
    expect(nightsOf(store, "s").series).toHaveLength(3);
    expect((await night(WRONG)).labels).toEqual(["ongoing"]);
    expect((await night(RIGHT)).labels).toEqual(["passing"]);
  },
);

systemTest(
  "nights that all have the same overrides keep their history, also that of a release which recorded none",
  async () => {
    const { store, night } = project();
    const usual = { duration: 3 };
    const { directory } = await night(WRONG, usual);
    for (const file of ["suite.json", "summary.json"].map((name) => join(directory, name)))
      writeFileSync(
        file,
        JSON.stringify({ ...JSON.parse(readFileSync(file, "utf8")), overrides: undefined }),
      );
    expect((await night(WRONG, usual)).labels).toEqual(["ongoing"]);
    expect((await night(WRONG, { ...usual, ...RIGHT })).labels).toEqual([]);
    expect(findingsOf(store).series).toMatchObject([
      { state: "invalid", overrides: ["--set duration=3"], rows: [{ label: "ongoing" }] },
    ]);
    expect((await night(RIGHT, usual)).labels).toEqual(["passing"]);
    expect((await night(WRONG, usual)).labels).toEqual(["regressed"]);
  },
);

systemTest(
  "a hunt with other options does not close a suite's finding, even if a hunt saw it last",
  async () => {
    const { options, night } = project();
    const hunted = async (miscounts: boolean) => {
      const plan = { ...BASE, tiny: { miscounts }, seed: 1 };
      const { findings, earlier } = await hunt(plan, { ...options, trials: 1, corpus: false });
      return [...findings, ...earlier].map(labelOf);
    };
    await night(WRONG);
    expect([await hunted(true), await hunted(false), await hunted(true)]).toEqual([
      ["ongoing"],
      [],
      ["ongoing"],
    ]);
    expect((await night(WRONG)).labels).toEqual(["ongoing"]);
  },
);
