/** Asks whether a commit has a finding. `faultline repro` answers, in a checkout of that commit. */
import { existsSync, rmSync } from "node:fs";
import { join, relative } from "node:path";
import { z } from "zod";
import { textOf } from "../../cluster/files.ts";
import { program } from "../../cluster/installation.ts";
import { unlessThrown } from "../../core/attempt.ts";
import { reproducersIn } from "../findings/recheck.ts";
import { rarer, type StoredReproducer } from "../findings/reproducer.ts";
import { type FindingRecord, FindingRecords } from "../store/finding-records.ts";
import { checkOut } from "./checkout.ts";
import { manifestIn, Packages } from "./packages.ts";
import type { Repository } from "./repository.ts";
import { type Scratch, Untestable } from "./scratch.ts";
import type { Answer, Question } from "./search.ts";

export interface Setup {
  readonly record: FindingRecord;
  /** The folder of the project, relative to the top of the repository. */
  readonly folder: string;
  /** Where the system's code is: in Faultline, or in the project, which may leave its build to the system's `build`. */
  readonly code: "faultline" | "project" | "self-building";
  /** The line of `--build`. */
  readonly build: string | undefined;
  /** The settings of the finding that only a cell of its suite can give a commit. */
  readonly settings: readonly string[];
  /** Further words for `repro`. */
  readonly flags: readonly string[];
  readonly seed: number;
  readonly trials: number | undefined;
}

const MAIN = "src/cli/main";
const BUILD_SCRIPT = "npm run build";
/** How many runs the last of several reproducers gets in a final question. */
const MOST_SECOND_RUNS = 50;

const count = z.int().min(0);
const Reply = z.object({
  presence: z.enum(["there", "gone", "unknown"]),
  runs: count,
  counted: count,
  needed: count,
  explored: count.optional(),
  why: z.string().optional(),
  suite: z.string().optional(),
});

export class Tester {
  readonly #setup: Setup;
  readonly #repository: Repository;
  readonly #scratch: Scratch;
  readonly #top: string;
  readonly #cwd: string;
  readonly #packages: Packages;
  /** The best first. */
  #reproducers: readonly StoredReproducer[];
  /** The commit that is checked out and built. */
  #ready: string | undefined;
  /** Each question gets other seeds. */
  #asked = 0;

  constructor(setup: Setup, repository: Repository, scratch: Scratch) {
    this.#setup = setup;
    this.#reproducers = reproducersIn(setup.record);
    this.#repository = repository;
    this.#scratch = scratch;
    this.#top = join(scratch.path, "tree");
    this.#cwd = join(this.#top, setup.folder);
    this.#packages = new Packages(repository, setup.folder, this.#top);
  }

  async ask({ commit, rarity, isFinal }: Question): Promise<Answer> {
    const { trials } = this.#setup;
    const all = this.#reproducers;
    try {
      await this.#prepare(commit);
      const answer = await this.#reproduce(
        all.map((each) => rarer(each, rarity)),
        trials,
      );
      if (!isFinal || answer.state !== "gone" || all.length < 2) return answer;
      // The first reproducer was made for the timing of a later commit. The last is a whole trial, which aims at none.
      const second = await this.#reproduce(all.slice(-1), Math.min(MOST_SECOND_RUNS, trials ?? Infinity));
      if (second.state !== "there") return answer;
      this.#reproducers = all.toReversed();
      return second;
    } catch (error) {
      if (!(error instanceof Untestable)) throw error;
      return { state: "unknown", runs: 0, counted: 0, needed: 0, why: error.message };
    }
  }

  /** Whether the checkout is one of Faultline's own source. */
  get #isClone(): boolean {
    return manifestIn(this.#top).name === "faultline" && existsSync(join(this.#top, `${MAIN}.ts`));
  }

  async #prepare(commit: string): Promise<void> {
    if (this.#ready === commit) return;
    this.#ready = undefined;
    const { folder, code, build } = this.#setup;
    await checkOut(this.#repository, commit, this.#top, this.#scratch);
    if (!existsSync(this.#cwd)) throw new Untestable(`it has no folder ${folder}`);
    await this.#packages.provide(this.#scratch);
    const run = (line: string, cwd: string): Promise<void> =>
      this.#scratch.run("it does not build", line, cwd);
    if (this.#isClone && (build === undefined || this.#cwd !== this.#top)) await run(BUILD_SCRIPT, this.#top);
    const hasScript = Object(manifestIn(this.#cwd).scripts).build !== undefined;
    const isBuilt = code !== "project" || (this.#isClone && this.#cwd === this.#top);
    const line = build ?? (hasScript && !isBuilt ? BUILD_SCRIPT : undefined);
    if (line) await run(line, this.#cwd);
    this.#ready = commit;
  }

  /** The Raft KV is a part of Faultline, so a commit's own Faultline has the code under test. */
  #main(): string {
    if (this.#isClone) return join(this.#top, `dist/${MAIN}.js`);
    const installed = [this.#cwd, this.#top].map((each) =>
      join(each, `node_modules/faultline/dist/${MAIN}.js`),
    );
    return (this.#setup.code === "faultline" && installed.find((file) => existsSync(file))) || program(MAIN);
  }

  async #reproduce(reproducers: readonly StoredReproducer[], trials: number | undefined): Promise<Answer> {
    const { record, flags, seed, settings } = this.#setup;
    const [store, file] = ["store", "answer.json"].map((name) => join(this.#scratch.path, name)) as [
      string,
      string,
    ];
    for (const path of [store, file]) rmSync(path, { recursive: true, force: true });
    const suite = record.suite && { ...record.suite, isApproximate: true };
    new FindingRecords(store).write({ ...record, suite, reproducers: [...reproducers] });
    const words = [
      ...["repro", record.id, "--store", relative(this.#cwd, store), `--json=${file}`, ...flags],
      ...["--seed", `${seed + this.#asked++}`, ...(trials === undefined ? [] : ["--trials", `${trials}`])],
    ];
    await this.#scratch.run(
      "it does not run",
      [process.execPath, this.#main(), ...words],
      this.#cwd,
      [0, 1, 2],
    );
    const reply = unlessThrown(() => Reply.parse(JSON.parse(textOf(file) ?? "")));
    if (reply === undefined) throw new Untestable("it does not run: repro ended without an answer");
    const { presence: state, suite: origin, explored, ...rest } = reply;
    // The failure says nothing of this commit if the record's settings have caused it.
    if (state === "there" && origin === undefined && settings.length > 0)
      throw new Untestable(
        `it fails with ${settings.join(", ")}, but no cell of ${suite?.file} gives its own settings; --set gives some to every commit`,
      );
    return { state, ...rest, ...(explored !== undefined && { explored }) };
  }
}
