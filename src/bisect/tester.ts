/** Asks whether a finding's script fails at a commit. `faultline repro` answers without its hunt, in a checkout. */
import { rmSync } from "node:fs";
import { join, relative } from "node:path";
import { z } from "zod";
import { textOf } from "../../cluster/files.ts";
import { unlessThrown } from "../../core/attempt.ts";
import type { PlanInput } from "../../core/plan.ts";
import { playOf } from "../../core/script/play.ts";
import type { Repository } from "../checkout/repository.ts";
import { type Scratch, Untestable } from "../checkout/scratch.ts";
import { type Recipe, WorkingCopy } from "../checkout/working-copy.ts";
import { type FindingRecord, FindingRecords, reproducersIn } from "../findings/records.ts";
import { rarer, type StoredReproducer } from "../findings/reproducer.ts";
import type { Answer, Question } from "./search.ts";

export interface Setup extends Recipe {
  readonly record: FindingRecord;
  /** The plans that tell what the nodes of the finding run. */
  readonly plans: readonly PlanInput[];
  /** The settings of the finding that only a cell of its suite can give a commit. */
  readonly settings: readonly string[];
  readonly seed: number;
  readonly trials: number | undefined;
}

/** How many runs the last of several reproducers gets in a final question. */
const MOST_SECOND_RUNS = 50;
/** How many runs of a sure script steer the search. One with the bug fails in the first of them. */
const STEERING_RUNS = 3;
/** The rarity of a final question for a sure script. Its conditions allow for other timings already. */
const SURE_RARITY = 3;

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
  readonly #scratch: Scratch;
  readonly #copy: WorkingCopy;
  /** The best first. */
  #reproducers: readonly StoredReproducer[];
  /** The commit that is checked out and built. */
  #ready: string | undefined;
  #hasDoubted = false;
  /** Each question gets other seeds. */
  #asked = 0;
  /** Whether the best reproducer is a sure script, which has also failed at once at each commit with the bug so far. */
  #isSure: boolean | undefined;

  constructor(setup: Setup, repository: Repository, scratch: Scratch) {
    this.#setup = setup;
    this.#reproducers = reproducersIn(setup.record).toSorted((a, b) => Number(isSure(b)) - Number(isSure(a)));
    this.#scratch = scratch;
    this.#copy = new WorkingCopy("tree", setup, repository, scratch);
  }

  async ask(question: Question): Promise<Answer> {
    try {
      await this.#prepare(question.commit);
      const answer = (this.#isSure && (await this.#askBriefly(question))) || (await this.#askFully(question));
      if (answer.state === "there")
        this.#isSure = (this.#isSure ?? isSure(this.#reproducers[0])) && answer.runs < STEERING_RUNS;
      return answer;
    } catch (error) {
      if (!(error instanceof Untestable)) throw error;
      const why = error.remedy ? `${error.message}. ${error.remedy}` : error.message;
      return { state: "unknown", runs: 0, counted: 0, needed: 0, why };
    }
  }

  /** With the sure script alone. Resolves to undefined if that decides nothing. */
  async #askBriefly({ isFinal }: Question): Promise<Answer | undefined> {
    const script = rarer(this.#reproducers[0] as StoredReproducer, isFinal ? SURE_RARITY : 1);
    const { trials } = this.#setup;
    const answer = await this.#reproduce(
      [script],
      isFinal ? trials : Math.min(STEERING_RUNS, trials ?? Infinity),
    );
    if (answer.state !== "unknown") return answer;
    // The first run may be that of the shrunk plan, which does not count.
    return !isFinal && answer.counted >= STEERING_RUNS - 1
      ? { ...answer, state: "gone", needed: answer.counted, why: undefined }
      : undefined;
  }

  async #askFully({ rarity, isFinal }: Question): Promise<Answer> {
    const { trials } = this.#setup;
    const all = this.#reproducers;
    const answer = await this.#reproduce(
      all.map((each) => rarer(each, rarity)),
      trials,
    );
    if (!isFinal || answer.state !== "gone" || all.length < 2) return answer;
    // The first reproducer was made for the timing of a later commit. The last is a whole trial, which aims at none.
    const second = await this.#reproduce(all.slice(-1), Math.min(MOST_SECOND_RUNS, trials ?? Infinity));
    if (second.state !== "there") return answer;
    [this.#reproducers, this.#isSure] = [all.toReversed(), false];
    return second;
  }

  async #prepare(commit: string): Promise<void> {
    if (this.#ready === commit) return;
    this.#ready = undefined;
    await this.#copy.prepare(commit);
    await this.#copy.survey(this.#setup.plans);
    this.#copy.requireOwnCode();
    const doubt = this.#hasDoubted ? undefined : this.#copy.doubtOfIsolation();
    if (doubt !== undefined) this.#setup.warn(`not checked: ${doubt}`);
    this.#hasDoubted ||= doubt !== undefined;
    this.#ready = commit;
  }

  async #reproduce(reproducers: readonly StoredReproducer[], trials: number | undefined): Promise<Answer> {
    const { record, seed, settings } = this.#setup;
    const [store, file] = ["store", "answer.json"].map((name) => join(this.#scratch.path, name)) as [
      string,
      string,
    ];
    for (const path of [store, file]) rmSync(path, { recursive: true, force: true });
    new FindingRecords(store, { isForCheckout: true }).write({
      ...record,
      reproducers: [...reproducers],
      skipsHunt: true,
    });
    const words = [
      ...["repro", record.id, "--store", relative(this.#copy.cwd, store), `--json=${file}`],
      ...["--seed", `${seed + this.#asked++}`, ...(trials === undefined ? [] : ["--trials", `${trials}`])],
    ];
    await this.#copy.faultline(words);
    const reply = unlessThrown(() => Reply.parse(JSON.parse(textOf(file) ?? "")));
    if (reply === undefined) throw new Untestable("it does not run: repro ended without an answer");
    const { presence: state, suite: origin, explored, ...rest } = reply;
    // The failure says nothing of this commit if the record's settings have caused it.
    if (state === "there" && origin === undefined && settings.length > 0)
      throw new Untestable(
        `it fails with ${settings.join(", ")}, but no test of ${record.suite?.file} gives its own settings; --set gives some to every commit`,
      );
    return { state, ...rest, ...(explored !== undefined && { explored }) };
  }
}

/** Whether it is a script by roles that failed with every seed and timing that was tried. */
function isSure(reproducer: StoredReproducer | undefined): boolean {
  const { plan = {}, failed = 0, runs = 0 } = reproducer ?? {};
  return playOf(plan).kind === "steps" && failed === runs && runs >= STEERING_RUNS;
}
