/**
 * A team that works on a project. Each method does one thing to the real repository or store, and notes the result in a
 * model: the files of each commit, and the scripts of the bugs that commands have found.
 */
import { appendFileSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { hunt, sweep } from "../../../src/campaigns.ts";
import type { TrackedFinding } from "../../../src/findings/finding.ts";
import { type Bug, type Code, cutInHalf, type NightlyProject, UNLUCKY } from "./nightly-project.ts";

export const BUGS: readonly Bug[] = ["counter", "set"];
const SIGNATURES = { counter: "counter: value above the bounds", set: "set: unexpected element" };

/** The one test that can show a bug. */
export interface Test {
  readonly name: string;
  readonly place: "simulated" | "processes";
  readonly duration: number;
  readonly hasOption: boolean;
  readonly isRemoved: boolean;
  readonly listsAsKnown: boolean;
}

export interface Script {
  /** Missing until a command has printed it. */
  readonly id?: string;
  readonly bug: Bug;
  readonly system: string;
  /** The backend on which it was found, and after that its settings. */
  readonly setting: string;
  /** It fails if the bug is at least this whole. Infinity if the model cannot tell that the script was kept. */
  readonly level: number;
  /** The ids that were retired already when it was found. */
  readonly despite: readonly string[];
  /** Set if a hunt or a sweep has found it, so that it belongs to no test of the suite. */
  readonly isOfSearch?: true;
}

/** The files of a commit, or of the working tree. */
export interface Tree {
  readonly code: Code;
  readonly tests: Readonly<Record<Bug, Test>>;
  readonly saved: readonly Script[];
  readonly accepted: readonly Script[];
  /** The saved scripts whose files are only in the history. */
  readonly removed: readonly Script[];
  /** The ids of the saved files that say `retired`, or that last said so. */
  readonly retired: readonly string[];
  /** The ids of the files in the folder of saved bugs. */
  readonly files: readonly string[];
}

export class Team {
  readonly #project: NightlyProject;
  readonly #branches = new Map<string, readonly Tree[]>([["main", []]]);
  #branch = "main";
  tree: Tree;
  /** The scripts in the store. */
  stored: readonly Script[] = [];

  constructor(project: NightlyProject, code: Code, tests: Tree["tests"]) {
    this.#project = project;
    this.tree = { code, tests, saved: [], accepted: [], removed: [], retired: [], files: [] };
    this.change({});
    this.commit();
  }

  get commits(): readonly Tree[] {
    return this.#branches.get(this.#branch) ?? [];
  }

  get otherBranches(): readonly string[] {
    return [...this.#branches.keys()].filter((name) => name !== this.#branch);
  }

  /** The scripts in the store and in the history of the commit that the working tree has not retired. */
  get unretired(): readonly Script[] {
    const { retired, saved } = this.tree;
    const isRetired = (id = ""): boolean => retired.includes(id) && !idsOf(saved).includes(id);
    return [...this.stored, ...this.tree.removed].filter(
      ({ id = "", despite }) => !isRetired(id) || despite.includes(id),
    );
  }

  /** The scripts of this bug that a command can be given by their ids. */
  named(bug: Bug): readonly Script[] {
    return this.unretired.filter(
      (each) => each.bug === bug && each.id && each.level < Infinity && each.system === this.tree.code.system,
    );
  }

  change(changes: Partial<Tree>): void {
    this.tree = { ...this.tree, ...changes };
    this.#project.writeCode(this.tree.code);
    const matrices = BUGS.flatMap((workload) => {
      const { name, place, duration, hasOption, isRemoved, listsAsKnown } = this.tree.tests[workload];
      const base = { workload, place, duration, ...(hasOption && { "network.latencyMs": 2 }) };
      const known = listsAsKnown ? [SIGNATURES[workload]] : [];
      return isRemoved ? [] : { name, base, known, seeds: 2, reruns: 0 };
    });
    this.#project.writeSuite({ matrices });
  }

  commit(message?: string): void {
    this.#project.commit(message);
    this.#branches.set(this.#branch, [...this.commits, this.tree]);
  }

  branchOff(): void {
    const name = `topic-${this.#branches.size}`;
    this.#project.git("checkout", "-q", "-b", name);
    this.#branches.set(name, this.commits);
    this.#branch = name;
  }

  /** Discards the changes that are not committed. */
  checkOut(branch = this.#branch): void {
    this.#project.git("checkout", "-q", "-f", branch);
    this.#branch = branch;
    this.tree = this.commits.at(-1) as Tree;
  }

  /** A saved file that a revert removes is not retired, whatever the `message` says. */
  revert(message: string): void {
    this.checkOut();
    this.#project.git("revert", "--no-commit", "HEAD");
    const [before, { saved, removed, retired }] = [this.commits.at(-2) as Tree, this.tree];
    // A file that stays loses what the reverted commit has added to it.
    const isMissing = (id = ""): boolean => !before.files.includes(id);
    this.change({
      ...before,
      removed: [...removed, ...saved].filter(({ id }) => isMissing(id)),
      retired: [...before.retired.filter((id) => !isMissing(id)), ...retired.filter(isMissing)],
    });
    this.commit(message);
  }

  async save(bug: Bug): Promise<void> {
    await this.#project.command(`save ${idsOf(this.named(bug)).join(" ")}`, 0);
    const { saved, files } = this.tree;
    this.change({ saved: [...saved, ...this.named(bug)], files: [...files, ...idsOf(this.named(bug))] });
    this.commit();
  }

  async accept(bug: Bug): Promise<void> {
    await this.#project.command(`accept ${idsOf(this.named(bug)).join(" ")} --reason later`, 0);
    this.change({ accepted: [...this.tree.accepted, ...this.named(bug)] });
    this.commit();
  }

  /** Deletes the files of the saved bugs, as a careless merge or a cleanup does. */
  deleteFiles(): void {
    const { saved, removed } = this.tree;
    rmSync("faultline.bugs", { recursive: true });
    this.change({ saved: [], files: [], removed: [...removed, ...saved] });
  }

  retire(bug: Bug): void {
    const { saved, retired } = this.tree;
    const ids = idsOf(saved.filter((each) => each.bug === bug));
    for (const id of ids) appendFileSync(`faultline.bugs/${id}.yaml`, "retired: true\n");
    this.change({ saved: saved.filter((each) => each.bug !== bug), retired: [...retired, ...ids] });
    // What a killed night has found may have one of those ids.
    this.stored = this.stored.map((each) => (each.id ? each : doubted(each)));
  }

  /** Searches the working tree for a bug that it has. */
  async search(command: "sweep" | "hunt" | "repro", bug: Bug): Promise<void> {
    const [plan, { options }] = [{ workload: bug, faults: [], duration: 1, seed: UNLUCKY }, this.#project];
    if (command === "repro") {
      const [script] = this.named(bug) as [Script];
      // If the bug is also another finding, such as that of another backend, `repro` may leave its runs to that finding.
      const isAlone = [...this.stored, ...this.tree.saved].every(
        (each) => each.bug !== bug || each.id === script.id,
      );
      const { code } = await this.#project.command(
        `repro ${script.id} --jobs 1 --trials 40`,
        ...(isAlone ? [1] : [1, 2]),
      );
      if (code === 1) this.stored = [...this.stored, { ...script, level: this.tree.code.bugs[bug] }];
      return;
    }
    const found =
      command === "hunt"
        ? (await hunt(plan, { ...options, trials: 12 })).findings
        : (await sweep({ ...plan, swarm: false }, { ...options, seeds: 1 })).tracked;
    if (!found?.some(({ signature }) => signature === SIGNATURES[bug]))
      throw new Error(`the ${command} has missed the bug`);
    this.learn(found, [{ ...this.scriptOf(bug, "simulated"), isOfSearch: true }]);
  }

  /** The script of a run that fails in the working tree. */
  scriptOf(bug: Bug, setting: string): Script {
    const { code, retired } = this.tree;
    return { bug, system: code.system, setting, level: code.bugs[bug], despite: retired };
  }

  /** Notes the scripts that a command's own trials have found, and the other findings that it may have written down. */
  learn(reported: readonly TrackedFinding[], found: readonly Script[]): void {
    const ofBug = (bug: Bug) => reported.filter(({ signature }) => signature === SIGNATURES[bug]);
    const named = found.map((script) => {
      const id = ofBug(script.bug).find(({ trials }) => trials)?.id;
      return id === undefined ? script : { ...script, id };
    });
    const copied = [...this.tree.saved, ...this.tree.accepted].map(doubted);
    this.stored = [...this.stored, ...named, ...copied.map((each) => ({ ...each, despite: [] }))];
  }

  lose(folder: "store" | "store/findings" | "store/suites"): void {
    rmSync(folder, { recursive: true, force: true });
    // Until a later night has recorded the bugs of a killed night, only the folder of the killed night has them.
    const kept = {
      store: [],
      "store/findings": this.stored.filter(({ id }) => !id),
      "store/suites": this.stored,
    };
    this.stored = kept[folder].map((each) => (each.id ? each : doubted(each)));
  }

  damageFinishedNights(): void {
    for (const night of this.#project.finishedNights())
      for (const file of readdirSync(night)) if (/\.jsonl?$/.test(file)) cutInHalf(join(night, file));
  }
}

function doubted(script: Script): Script {
  return { ...script, level: Infinity };
}

function idsOf(scripts: readonly Script[]): string[] {
  return [...new Set(scripts.flatMap(({ id }) => id ?? []))];
}
