/** A Git repository whose suite runs every night on the toy store. The commands and their files are the real ones. */
import { execFileSync } from "node:child_process";
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { expect, vi } from "vitest";
import { merge, type SuiteOptions, suite } from "../../../src/campaign/from-code.ts";
import { Interrupted } from "../../../src/campaign/progress.ts";
import type { SuiteOutcome } from "../../../src/campaign/suite/conclusion.ts";
import type { SuiteInput } from "../../../src/campaign/suite/suite.ts";
import { finishSuite } from "../../../src/cli/commands/campaign/suite.ts";
import { toyStore } from "./toy-store.ts";

/** How a night goes. A starved night has no time for any trial. Signals come after the last trial. */
export type Course =
  | "whole"
  | "sharded"
  | "starved"
  | "interrupted"
  | "resumed"
  | "killed"
  | "resumed and killed";

const FILE = "suite.json";
const NIGHTS = "store/suites/nightly";
const EXIT_CODES = { valid: 0, invalid: 1, unknown: 2 };

export class NightlyProject {
  readonly #options: SuiteOptions;

  private constructor(options: SuiteOptions) {
    this.#options = options;
  }

  /** Calls `use` in the folder of a new project. */
  static async open(
    behaviourIn: Parameters<typeof toyStore>[0],
    use: (project: NightlyProject) => Promise<void>,
  ): Promise<void> {
    const [before, home] = [process.cwd(), mkdtempSync(join(tmpdir(), "faultline-nights-"))];
    process.chdir(home);
    try {
      git("init", "-q");
      await use(
        new NightlyProject({ config: { systems: [toyStore(behaviourIn)] }, shrinkBudget: 0, onEvent() {} }),
      );
    } finally {
      process.chdir(before);
      rmSync(home, { recursive: true });
    }
  }

  write(fields: Omit<SuiteInput, "name">): void {
    writeFileSync(FILE, JSON.stringify({ name: "nightly", ...fields }));
  }

  /** Returns the hash of a new commit. */
  commit(): string {
    git("commit", "-q", "--allow-empty", "--no-gpg-sign", "--no-verify", "-m", "Change the store");
    return git("rev-parse", "HEAD");
  }

  /** Runs a night. One that is killed has no outcome. */
  async night(course: Course, given: SuiteOptions): Promise<SuiteOutcome | undefined> {
    const options = { ...this.#options, ...given };
    const resuming = async (first: Course): Promise<SuiteOptions> => ({
      ...given,
      resume: (await this.night(first, given))?.directory ?? "",
    });
    switch (course) {
      case "whole":
        return suite(FILE, options);
      case "starved": {
        // The budget is over as soon as the clock has moved.
        const onEvent = (): unknown => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3);
        return suite(FILE, { ...options, budget: 1e-6, onEvent });
      }
      case "sharded":
        rmSync("shards", { recursive: true, force: true });
        for (const index of [1, 2])
          await suite(FILE, { ...options, shard: `${index}/2`, store: `shards/${index}` });
        return (await merge(["shards"], options)).outcome as SuiteOutcome;
      case "resumed":
        return this.night("whole", await resuming("interrupted"));
      case "resumed and killed":
        return this.night("killed", await resuming("starved"));
      case "interrupted": {
        const ending = new AbortController();
        const error = await suite(FILE, {
          ...options,
          signal: ending.signal,
          onEvent: ({ kind }) => kind === "stopped" && ending.abort(),
        }).catch((thrown: unknown) => thrown);
        if (!(error instanceof Interrupted)) throw error;
        return error.outcome as SuiteOutcome;
      }
      case "killed": {
        const kill = new Error("killed");
        const onEvent: SuiteOptions["onEvent"] = ({ kind }) => {
          if (kind === "stopped") throw kill;
        };
        await expect(suite(FILE, { ...options, onEvent })).rejects.toBe(kill);
        for (const night of entriesOf(NIGHTS).filter((each) => !existsSync(join(each, "summary.json"))))
          appendFileSync(join(night, "trials.jsonl"), '{"cell":"torn');
        return undefined;
      }
    }
  }

  /** Deletes the folders of all nights but these. */
  prune(...kept: readonly string[]): void {
    for (const night of entriesOf(NIGHTS)) if (!kept.includes(night)) rmSync(night, { recursive: true });
  }

  /** Runs a night while this file is cut in half, and then restores the store. */
  async expectDamageToBlock(file: string, options: SuiteOptions): Promise<void> {
    cpSync("store", "backup", { recursive: true, verbatimSymlinks: true });
    const text = readFileSync(file, "utf8");
    writeFileSync(file, text.slice(0, text.length / 2));
    const outcome = (await this.night("whole", options)) as SuiteOutcome;
    expect(expectVerdict(outcome, outcome.state === "invalid" ? "invalid" : "unknown")).toContain(file);
    rmSync("store", { recursive: true });
    renameSync("backup", "store");
  }
}

/** Checks the result, the exit code, the terminal and JUnit's file. Returns what the command prints. */
export function expectVerdict(outcome: SuiteOutcome, verdict: keyof typeof EXIT_CODES): string {
  vi.stubEnv("GITHUB_STEP_SUMMARY", "");
  const write = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  finishSuite(outcome);
  const printed = stripVTControlCharacters(write.mock.calls.map(([text]) => text).join(""));
  const { exitCode } = process;
  process.exitCode = undefined;
  write.mockRestore();
  vi.unstubAllEnvs();
  const junit = readFileSync(join(outcome.directory, "junit.xml"), "utf8");
  const inJUnit = junit.includes("<failure") ? "invalid" : junit.includes("<error") ? "unknown" : "valid";
  expect([outcome.state, exitCode, printed.split(" ")[0], inJUnit], printed).toEqual([
    verdict,
    EXIT_CODES[verdict],
    verdict.toUpperCase(),
    verdict,
  ]);
  return printed;
}

function entriesOf(folder: string): string[] {
  return existsSync(folder) ? readdirSync(folder).map((name) => join(folder, name)) : [];
}

function git(...words: readonly string[]): string {
  const author = ["-c", "user.name=test", "-c", "user.email=test@example.invalid"];
  return execFileSync("git", [...author, ...words], { encoding: "utf8" }).trim();
}
