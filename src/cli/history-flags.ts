/** The flags that say how a history is read and checked, which `check`, `report` and `export` share. */

import { stepsOption } from "./plan-options.ts";
import { type Command, Option } from "commander";
import type { ReadOptions } from "../../core/history/formats/recorder.ts";
import { AliasOption } from "./alias-option.ts";
import { allowOption } from "./gate.ts";
import { systemOption } from "./project.ts";
import { warn } from "./terminal.ts";

export interface ReadFlags extends ReadOptions {
  readonly nil?: "empty" | "unknown" | undefined;
}

export interface CheckFlags extends ReadFlags {
  readonly system?: string;
  readonly workload?: string;
  readonly model?: string;
  readonly init?: string;
  readonly consistency?: string;
  readonly budget?: string;
  readonly steps?: string;
  readonly jobs?: string;
}

export function withReadFlags(command: Command): Command {
  return command
    .addOption(
      new Option(
        "--nil <meaning>",
        "what an ok read of nil means: the object was empty, or the result is unknown",
      ).choices(["empty", "unknown"]),
    )
    .addOption(
      new Option(
        "--order <source>",
        "whether the lines or the times order the events (default: detected)",
      ).choices(["file", "time"]),
    )
    .addOption(
      new Option("--keys <layout>", "whether values are [key value] pairs (default: detected)").choices([
        "pairs",
        "none",
      ]),
    )
    .option("--ignore <functions>", "leave out the operations of these functions, separated by commas");
}

export function withCheckFlags(command: Command): Command {
  return withReadFlags(
    command
      .addOption(systemOption())
      .addOption(allowOption())
      .option("-w, --workload <name>", "use this workload's checkers (default: the run's own)")
      .option("-m, --model <name>", "the model to check against (faultline list models; default: inferred)")
      .option("--init <json>", "initial value of each object (default: empty)")
      .option("--consistency <models>", "consistency models of transactions (default: strict-serializable)")
      .addOption(new AliasOption("--consistency-models <models>", "--consistency")),
  )
    .option("--budget <time>", "how long the checkers may search before a verdict is unknown")
    .addOption(stepsOption())
    .option("--jobs <count>", "worker threads for long searches (default: one per core)");
}

/** Warns of each of these flags that is given. */
export function warnOfUnused(flags: CheckFlags, names: readonly (keyof CheckFlags)[], why: string): void {
  for (const name of names) if (flags[name] !== undefined) warn(`--${name} has no effect: ${why}`);
}
