/**
 * The law: what was written is read again, whole. What cannot be read, and may be the only copy of a failure, is named
 * and keeps a night from passing.
 * `tests/stored-files.setup.ts` adds that a schema knows every field that was written.
 */

import fs from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, relative } from "node:path";
import * as fc from "fast-check";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { plain } from "../../src/campaign/output/table.ts";
import { terminalLines } from "../../src/campaign/output/terminal.ts";
import type { SuiteOutcome } from "../../src/campaign/suite/conclusion.ts";
import { SUITES, summaryOfSuite } from "../../src/campaign/suite/output.ts";
import {
  type CampaignOptions,
  hunt,
  merge,
  type SuiteOptions,
  suite,
  sweep,
  tune,
} from "../../src/campaigns.ts";
import { findingsOf } from "../../src/serve/findings.ts";
import { CampaignFiles } from "../../src/store/campaign-files.ts";
import { cases } from "./testing/cases.ts";
import {
  addLaterFields,
  contentOf,
  damage,
  damages,
  dataFilesIn,
  dataOf,
  readBack,
} from "./testing/stored-files.ts";
import { type ToyBehaviour, toyStore } from "./testing/toy-store.ts";

const home = fs.mkdtempSync(join(tmpdir(), "faultline-stored-"));
afterAll(() => fs.rmSync(home, { recursive: true }));

const newStore = (): string => fs.mkdtempSync(join(home, "store-"));
const asJson = (value: unknown): unknown => JSON.parse(JSON.stringify(value ?? null));
const base = { system: "toy", faults: [] };
const reference = join(home, "reference.json");
let nights = 0;

beforeAll(() => night({ ...optionsFor(newStore()), saveReference: reference }));

function optionsFor(store: string, behaviour: ToyBehaviour = {}): CampaignOptions {
  return { store, config: { systems: [toyStore(() => behaviour)] }, shrinkBudget: 0, onEvent: () => {} };
}

/** Each night has seeds of its own, as in a real project. */
function night(options: SuiteOptions, seeds = 2, hasLimit = true): Promise<SuiteOutcome> {
  const matrices = [{ name: "toy", base, seeds }];
  return suite(
    { name: "nightly", ...(hasLimit && { maxSlowdown: { latency: 50 }, reference }), matrices },
    { ...options, seed: 100 * nights++ },
  );
}

function interruptedNight(options: CampaignOptions): Promise<SuiteOutcome> {
  const interruption = new AbortController();
  let runs = 0;
  const system = toyStore(() => {
    if (++runs === 5) interruption.abort();
    return {};
  });
  const interrupted = { ...options, config: { systems: [system] }, signal: interruption.signal };
  return night(interrupted, 20).catch((error) => error.outcome ?? Promise.reject(error));
}

const COMMANDS: Record<string, (options: CampaignOptions, seed: number) => Promise<unknown>> = {
  interruptedNight,
  async shards(options) {
    const { directory } = await night({ ...options, shard: "1/1" });
    return merge([directory], options);
  },
  hunt: (options, seed) => hunt({ ...base, seed }, { ...options, trials: 3, shard: "1/1", shrinkBudget: 1 }),
  sweep: (options, first) =>
    sweep({ ...base, faults: ["pause"] }, { ...options, first, seeds: 2, shard: "1/1" }),
  tune: (options, first) =>
    tune(
      {
        name: "rates",
        question: "Which?",
        base,
        vary: { rate: [20, 30] },
        metrics: ["latency"],
        goal: "latency",
      },
      { ...options, first, seeds: 2 },
    ),
};

const behaviours = fc.record({ isWrong: fc.boolean(), ms: fc.integer({ min: 1, max: 40 }) });

function expectWhole(store: string): void {
  const files = dataFilesIn(store);
  expect(files).not.toEqual([]);
  for (const path of files)
    expect(asJson(readBack(store, path)), path).toMatchObject(dataOf(join(store, path)) as object);
}

it.each(Object.entries(COMMANDS))("every file of the command %s is read again", (_, command) =>
  fc.assert(
    fc.property(behaviours, fc.nat(1_000), async ({ isWrong, ms }, seed) => {
      const store = newStore();
      // A bug arrives, or is fixed.
      for (const each of [isWrong, !isWrong]) {
        await command(optionsFor(store, { isWrong: each, ms }), seed);
        expectWhole(store);
      }
    }),
    { numRuns: cases({ quick: 1, long: 5 }), endOnFailure: true },
  ),
);

it("every night of a project is read again, as the night reported it", async () => {
  let compared = 0;
  const changes = fc.record({
    isWrong: fc.constantFrom(false, false, false, true),
    ms: fc.constantFrom(5, 30),
  });
  await fc.assert(
    fc.property(fc.array(changes, { minLength: 4, maxLength: 5 }), async (life) => {
      const store = newStore();
      for (const behaviour of life) {
        const {
          directory,
          page: _page,
          markdown: _markdown,
          resume: _resume,
          ...summary
        } = await night(optionsFor(store, behaviour), 8);
        expect(summary.unreadable).toBeUndefined();
        expect(new CampaignFiles(directory).read(SUITES)).toEqual(summary);
        expectWhole(store);
        compared += summary.trend?.compared.length ?? 0;
      }
    }),
    { numRuns: cases({ quick: 2, long: 10 }), endOnFailure: true },
  );
  expect(compared).toBeGreaterThan(0);
});

describe("a store whose bug is fixed", () => {
  const original = newStore();
  const places: Record<string, string> = { finding: "findings" };
  const numRuns = cases({ quick: 1, long: 5 });

  /** Leaves what SIGKILL leaves: the first files that a night writes, and a part of the next one. */
  function kill(directory: string, files: number, bytes = Infinity): void {
    const order = ["suite.json", "trials.jsonl", "readings.json", "summary.json", "junit.xml"];
    for (const name of fs.readdirSync(directory)) {
      const path = join(directory, name);
      if (name === order[files]) {
        fs.truncateSync(path, Math.min(bytes, fs.statSync(path).size - 9));
        if (name !== "trials.jsonl") fs.renameSync(path, `${path}.part`);
      } else if (!order.slice(0, files).includes(name)) fs.rmSync(path, { recursive: true });
    }
  }

  beforeAll(async () => {
    const placeOf = ({ directory }: SuiteOutcome): string => relative(original, directory);
    places.oldest = placeOf(await night(optionsFor(original, { isWrong: true })));
    places.interrupted = placeOf(await interruptedNight(optionsFor(original)));
    places.killed = placeOf(await night(optionsFor(original), 4));
    kill(join(original, places.killed), 1);
    places.newest = placeOf(await night(optionsFor(original)));
  });

  function copy(): string {
    const store = newStore();
    for (const part of ["suites", "findings"])
      fs.cpSync(join(original, part), join(store, part), { recursive: true });
    return store;
  }

  /** Returns the path that the night offers to delete. */
  async function expectNamed(store: string, path: string): Promise<string> {
    const outcome = await night(optionsFor(store), 2, false);
    const shown = summaryOfSuite(outcome, "");
    expect([outcome.state, shown.exitCode], path).toEqual(["unknown", 2]);
    const textOf = (file: string): string => fs.readFileSync(join(outcome.directory, file), "utf8");
    const terminal = terminalLines(shown, { isVerbose: false, isRemote: false }).map(plain).join("\n");
    for (const text of [terminal, ...["summary.json", "junit.xml", "summary.md", "index.html"].map(textOf)]) {
      expect(text).toContain(path);
      expect(text).toContain("rm -r");
    }
    expect(textOf("junit.xml")).toContain('<error type="unreadable"');
    for (const { problem } of outcome.unreadable ?? []) expect(problem).toContain(path);
    return outcome.unreadable?.[0]?.path ?? "";
  }

  async function expectValid(store: string, hasLimit = false): Promise<void> {
    const { declarations, unreadable } = await night(optionsFor(store), 2, hasLimit);
    expect([declarations.filter(({ result }) => result !== "held"), unreadable]).toEqual([[], undefined]);
    expect(declarations.map(({ kind }) => kind)).toContain("bug");
  }

  it.each(["killed", "finding"])("passes no night while a file is damaged: %s", async (place) => {
    const files = dataFilesIn(original).filter((path) => dirname(path) === places[place]);
    expect(files).not.toEqual([]);
    for (const [i, path] of files.entries()) {
      const isTrials = basename(path) === "trials.jsonl";
      // An unfinished night may have ended before its first trial.
      const possible = damages.filter(({ kind }) => !(isTrials && kind === "emptied"));
      await fc.assert(
        fc.property(possible, fc.boolean(), async (how, isRestored) => {
          const store = copy();
          damage(join(store, path), how);
          const offered = await expectNamed(store, path);
          // Reporting a file once does not settle it.
          if (i === 0) await expectNamed(store, path);
          if (!isTrials) expect(findingsOf(store).caveats.join()).toContain(path);
          fs.rmSync(isRestored ? join(store, path) : offered, { recursive: true });
          if (isRestored) fs.copyFileSync(join(original, path), join(store, path));
          const { state, unreadable } = await night(optionsFor(store), 2, false);
          expect({ state, unreadable }).toEqual({ state: "valid" });
        }),
        {
          numRuns: place === "finding" ? 2 * numRuns : numRuns,
          seed: 10 * place.charCodeAt(0) + i,
          endOnFailure: true,
        },
      );
    }
  });

  it("passes although a full disk has left nights without a trial", async () => {
    const store = copy();
    const leftovers = [
      { "trials.jsonl": "" },
      { "suite.json": "", "begun.jsonl": "", "trials.jsonl": '{"ce' },
    ];
    for (const [i, files] of leftovers.entries()) {
      const directory = join(store, dirname(places.oldest), `2020-01-0${i + 1}-020000`);
      fs.mkdirSync(directory);
      for (const [name, text] of Object.entries(files)) fs.writeFileSync(join(directory, name), text);
    }
    await expectValid(store);
  });

  it.each(["oldest", "interrupted", "newest"])(
    "passes although a night that has ended is damaged: %s",
    async (place) => {
      for (const [i, path] of dataFilesIn(original).entries())
        if (dirname(path) === places[place])
          await fc.assert(
            fc.property(fc.option(damages, { freq: 4 }), async (how) => {
              const store = copy();
              if (how === null) fs.rmSync(join(store, path));
              else damage(join(store, path), how);
              await expectValid(store);
            }),
            { numRuns, seed: i, endOnFailure: true },
          );
    },
  );

  it("passes no night while a killed night lacks its suite", async () => {
    const [store, path] = [copy(), `${places.killed}/suite.json`];
    fs.rmSync(join(store, path));
    await expectNamed(store, path);
  });

  it("passes no night while the suite of a killed night is not a suite", async () => {
    const [store, path] = [copy(), `${places.killed}/suite.json`];
    fs.writeFileSync(
      join(store, path),
      JSON.stringify({ ...Object(contentOf(join(store, path))), suite: {} }),
    );
    await expectNamed(store, path);
  });

  it("passes no night while the findings cannot be listed", async () => {
    const store = copy();
    fs.rmSync(join(store, "findings"), { recursive: true });
    fs.writeFileSync(join(store, "findings"), "");
    await expectNamed(store, join(store, "findings"));
  });

  it.each([0, 1, 2, 3, 4])("passes after a night that was killed when it had written %i files", (files) =>
    fc.assert(
      fc.property(fc.nat(2_000), async (bytes) => {
        const store = copy();
        kill(join(store, places.newest as string), files, bytes);
        await expectValid(store);
      }),
      { numRuns },
    ),
  );

  it("passes with the fields that a later release has added", async () => {
    const store = copy();
    for (const path of dataFilesIn(store)) addLaterFields(join(store, path));
    await expectValid(store, true);
    // The night has copied parts of earlier nights, with the fields that no schema knows.
    fs.rmSync(process.env.FAULTLINE_SCHEMA_LOG ?? "", { force: true });
  });
});
