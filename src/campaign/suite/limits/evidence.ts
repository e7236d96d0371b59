/** What the trials of a test show about the code that they have run. */
import { basename } from "node:path";
import { buildScriptIn } from "../../../project/package-manager.ts";
import { systemOf } from "../../../registry.ts";
import type { OutsideCode } from "../outside-code.ts";
import type { SuiteSession } from "../session.ts";
import type { Cell } from "../suite.ts";
import { hasFigures, type Trial } from "../trial.ts";
import { Unavailable } from "./race.ts";

export class Evidence {
  /** What the test has run from outside the repository. */
  readonly code: readonly OutsideCode[];
  /** What the runs of another commit share with tonight's runs, including the code that no trial can record. */
  readonly shared: readonly string[];
  /** Set if the night's own trials have not all run the same code. */
  readonly conflict: Unavailable | undefined;
  /** Whether a build of the repository is said to make the program or image. Two builds of one commit may differ. */
  readonly isBuilt: (code: OutsideCode) => boolean;

  constructor({ id, plan }: Cell, trials: readonly Trial[], { project, checkouts }: SuiteSession) {
    const own = trials.filter((trial) => trial.cell === id && trial.status !== "broken");
    const system = systemOf(plan, project);
    const hasBuild = system.build !== undefined;
    this.isBuilt = (code) => hasBuild || (checkouts !== undefined && mayBuild(code, checkouts.build));
    this.code = own.find(({ outside }) => outside)?.outside ?? [];
    const installed = plan.place === "ssh" ? "the software on the hosts" : "installed software";
    this.shared = [...this.code.map(({ name }) => name), ...(system.name === "raftkv" ? [] : [installed])];
    const other = this.otherCodeIn(own);
    // Only containers run the image that a Compose file names.
    const unread = own
      .filter(hasFigures)
      .flatMap(({ outside = [] }) => outside)
      .find(
        (each) => !each.digest && (each.kind === "program" || plan.place === "docker") && !this.isBuilt(each),
      );
    if (unread)
      this.conflict = new Unavailable(
        `the ${unread.kind} ${unread.name} could not be read, so it is unknown which code the test has run`,
        `Let Faultline ${unread.kind === "image" ? "inspect the image" : "read the program"}, and run the suite again.`,
      );
    else if (other)
      this.conflict = new Unavailable(
        `the runs of the test differ in the ${other.kind} ${other.name}`,
        "Run the suite again, with the same programs, images and variables from the first run to the last, and in all shards.",
      );
  }

  /** Only the trials that have figures count. */
  otherCodeIn(trials: readonly Trial[]): OutsideCode | undefined {
    return trials
      .filter(hasFigures)
      .map((trial) => this.#differenceFrom(trial))
      .find(Boolean);
  }

  /** A program or an image that only this trial, or only the night's own trials, have run. */
  #differenceFrom({ outside = [] }: Pick<Trial, "outside">): OutsideCode | undefined {
    const isSame = (one: OutsideCode, other: OutsideCode): boolean =>
      (one.digest !== undefined && one.digest === other.digest) ||
      (one.name === other.name && (!one.digest || !other.digest || this.isBuilt(one)));
    const onlyIn = (some: readonly OutsideCode[], others: readonly OutsideCode[]) =>
      some.find((one) => !others.some((other) => isSame(one, other)));
    return onlyIn(this.code, outside) ?? onlyIn(outside, this.code);
  }
}

/** Whether the command of `--build`, or the script `build` of the project's package, may make this program or image. */
function mayBuild({ kind, name, isDependency }: OutsideCode, build: string | undefined): boolean {
  // `--build true` declares that nothing has to be built.
  if (build !== undefined) return build !== "true";
  const script = buildScriptIn(".");
  // A checkout shows whether the script writes the program under test. It cannot show that for an image.
  if (script === undefined || (kind === "program" && !isDependency)) return script !== undefined;
  return script.includes(kind === "image" ? name.replace(/:[^/]*$/, "") : basename(name));
}
