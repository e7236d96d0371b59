/** A Git repository whose suite runs every night on a toy store. The commands and their files are the real ones. */
import { execFileSync } from "node:child_process";
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { stripVTControlCharacters } from "node:util";
import { expect, vi } from "vitest";
import { z } from "zod";
import { simulatedBackend } from "../../../cluster/simulator/backend.ts";
import { request, serve } from "../../../cluster/simulator/models/rpc.ts";
import { wait } from "../../../core/runtime/wait.ts";
import { Interrupted } from "../../../src/campaign/progress.ts";
import type { SuiteOutcome } from "../../../src/campaign/suite/conclusion.ts";
import type { SuiteInput } from "../../../src/campaign/suite/suite.ts";
import { merge, type SuiteOptions, suite } from "../../../src/campaigns.ts";
import { resetCommandState } from "../../../src/cli/command-state.ts";
import { finishSuite } from "../../../src/cli/commands/campaign/suite.ts";
import { inProcess } from "../../../src/cli/testing/in-process.ts";
import { defineSystem } from "../../../systems/define.ts";
// @ts-expect-error: the store is plain JavaScript, since every checkout of the project has to run it.
import { configOf } from "../testdata/nightly-store.mjs";

/** The store has one possible bug for each of its workloads. */
export type Bug = "counter" | "set";

/** What the store does. */
export interface Code {
  readonly system: string;
  /** How long each operation takes. */
  readonly ms: number;
  /** Each bug is absent (0), partly fixed (1) or whole (2). */
  readonly bugs: Readonly<Record<Bug, number>>;
  /** If true, a bug's script fails only with its own seed. */
  readonly isRare?: boolean;
  /** The range of seeds with which a rare bug shows, if not with the unlucky seeds. */
  readonly seeds?: readonly [from: number, to: number];
  /** If true, the store runs only on the backend `processes`. */
  readonly isOnlyReal?: boolean;
  /** If true, the store offers no client for the workload `set`. */
  readonly hasNoSet?: boolean;
  /** If set, the project has a checker of its own, which gives every run this verdict. */
  readonly checkerSays?: Verdict;
}

export const CORRECT: Code = { system: "toy", ms: 10, bugs: { counter: 0, set: 0 } };
/** The first of a thousand seeds that show a whole bug, and the first of many that do not. */
export const [UNLUCKY, LUCKY] = [7_000, 10_000];

/** How a night goes. A starved night has no time for any trial. Signals come after the last trial. */
export type Course =
  | "whole"
  | "sharded"
  | "sharded, with no store for the shards"
  | "sharded, with no store for the merge"
  | "starved"
  | "interrupted"
  | "resumed"
  | "killed"
  | "resumed and killed";

export type Verdict = "valid" | "invalid" | "unknown";

export const CONFIG_FILE = "faultline.config.mjs";
const SUITE_FILE = "suite.yaml";
const NIGHTS = "store/suites/nightly";
const EXIT_CODES = { valid: 0, invalid: 1, unknown: 2 };
const STORE = fileURLToPath(new URL("../testdata/nightly-store.mjs", import.meta.url));
const CONFIG = `import * as faultline from "faultline";
import { configOf } from "./store.mjs";
export default configOf(faultline, new URL("code.yaml", import.meta.url));
`;

export class NightlyProject {
  /** With these options a campaign runs in this thread, which saves the second that a worker thread takes to start. */
  options: SuiteOptions = {
    config: configOf({ defineSystem, request, serve, simulatedBackend, wait, z }, "code.yaml"),
    shrinkBudget: 0,
    onEvent() {},
  };
  readonly #story: string[] = [];

  /** Calls `use` in the folder of a new project. An error tells what had happened to the project. */
  static async open(use: (project: NightlyProject) => Promise<void>): Promise<void> {
    const [before, home] = [process.cwd(), mkdtempSync(join(tmpdir(), "faultline-nights-"))];
    const project = new NightlyProject();
    process.chdir(home);
    try {
      project.git("init", "-q", "-b", "main");
      writeFileSync(".gitignore", "store\nshards\nmerged\n");
      writeFileSync(CONFIG_FILE, CONFIG);
      cpSync(STORE, "store.mjs");
      project.writeCode(CORRECT);
      await use(project);
    } catch (cause) {
      throw new Error(["after these steps:", ...project.#story].join("\n  "), { cause });
    } finally {
      process.chdir(before);
      rmSync(home, { recursive: true });
    }
  }

  note(step: string): void {
    this.#story.push(step);
  }

  writeCode(code: Partial<Code>): void {
    writeFileSync("code.yaml", JSON.stringify({ ...CORRECT, ...code }));
  }

  writeSuite(fields: Omit<SuiteInput, "name">): void {
    writeFileSync(SUITE_FILE, JSON.stringify({ name: "nightly", ...fields }));
  }

  git(...words: readonly string[]): string {
    const settings = ["user.name=test", "user.email=test@example.invalid", "commit.gpgSign=false"];
    const flags = [...settings, "core.hooksPath=/dev/null"].flatMap((each) => ["-c", each]);
    return execFileSync("git", [...flags, ...words], { encoding: "utf8" }).trim();
  }

  /** Commits all changes, and returns the hash. */
  commit(message = `Make change ${this.#story.length}`): string {
    this.git("add", "-A");
    this.git("commit", "-q", "--allow-empty", "-m", message);
    return this.git("rev-parse", "HEAD");
  }

  /** Runs the command line, which loads the project's config file. It must end with one of the `exitCodes`. */
  async command(
    line: string,
    ...exitCodes: readonly number[]
  ): Promise<{ code: number; out: string; err: string }> {
    const { code, out, err } = await inProcess(line.split(" "), process.cwd());
    // Otherwise `--json` would stay in force.
    resetCommandState();
    expect(exitCodes, `${line}\n${out}${err}`).toContain(code);
    return { code, out, err };
  }

  /** Runs a night. One that is killed has no outcome. */
  async night(course: "whole", given: SuiteOptions): Promise<SuiteOutcome>;
  async night(course: Course, given: SuiteOptions): Promise<SuiteOutcome | undefined>;
  async night(course: Course, given: SuiteOptions): Promise<SuiteOutcome | undefined> {
    const { config: _, ...withoutConfig } = this.options;
    const options = { ...(given.configFile ? { ...withoutConfig, jobs: 1 } : this.options), ...given };
    const resuming = async (first: Course): Promise<SuiteOptions> => ({
      ...given,
      resume: (await this.night(first, given))?.directory ?? "",
    });
    switch (course) {
      case "whole":
        return suite(SUITE_FILE, options);
      case "starved": {
        // The budget is over as soon as the clock has moved.
        const onEvent = (): unknown => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3);
        return suite(SUITE_FILE, { ...options, budget: 1e-6, onEvent });
      }
      case "sharded":
      case "sharded, with no store for the shards":
      case "sharded, with no store for the merge": {
        for (const folder of ["shards", "merged"]) rmSync(folder, { recursive: true, force: true });
        const parts: string[] = [];
        for (const index of [1, 2]) {
          const store = `shards/${index}`;
          for (const kept of course.endsWith("the shards") ? [] : ["findings", "suites"])
            if (existsSync(`store/${kept}`)) cpSync(`store/${kept}`, `${store}/${kept}`, { recursive: true });
          await suite(SUITE_FILE, { ...options, shard: `${index}/2`, store });
          parts.push(store);
        }
        const store = course.endsWith("the merge") ? "merged" : "store";
        return (await merge(parts, { ...options, store })).outcome as SuiteOutcome;
      }
      case "resumed":
        return this.night("whole", await resuming("interrupted"));
      case "resumed and killed":
        return this.night("killed", await resuming("starved"));
      case "interrupted": {
        const ending = new AbortController();
        const error = await suite(SUITE_FILE, {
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
        await expect(suite(SUITE_FILE, { ...options, onEvent })).rejects.toBe(kill);
        const night = given.resume ?? (entriesOf(NIGHTS).sort().at(-1) as string);
        appendFileSync(join(night, "trials.jsonl"), '{"cell":"torn');
        return undefined;
      }
    }
  }

  /** The folders of the nights that have come to their end. */
  finishedNights(): string[] {
    return entriesOf(NIGHTS).filter((night) => existsSync(join(night, "summary.json")));
  }
}

export function cutInHalf(file: string): void {
  const text = readFileSync(file, "utf8");
  writeFileSync(file, text.slice(0, text.length / 2));
}

/** Checks the result, the exit code, the terminal and JUnit's file. Returns what the command prints. */
export function expectVerdict(outcome: SuiteOutcome, verdict: Verdict): string {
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
  expect(
    [outcome.state, exitCode, /^(?:VALID|INVALID|UNKNOWN)\b/m.exec(printed)?.[0], inJUnit],
    printed,
  ).toEqual([verdict, EXIT_CODES[verdict], verdict.toUpperCase(), verdict]);
  return printed;
}

function entriesOf(folder: string): string[] {
  return existsSync(folder) ? readdirSync(folder).map((name) => join(folder, name)) : [];
}
