/** The flags that say how a history is read and checked, which `check`, `report` and `export` share. */

import { type Command, Option } from "commander";
import type { CheckFlags, CheckRequest } from "../../check/request.ts";
import { warn } from "../output/terminal.ts";
import { AliasOption, allowOption, stepsOption, systemOption } from "./options.ts";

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
      .option(
        "-w, --workload <name>",
        "check the history as this workload would (default: the run's own workload)",
      )
      .option(
        "-m, --model <name>",
        "the data type that the history must behave like, such as a register, or ./FILE with a model of your own (see faultline list models; default: inferred)",
      )
      .option("--init <json>", "initial value of each object (default: empty)")
      .option("--consistency <models>", "consistency models of transactions (default: strict-serializable)")
      .addOption(new AliasOption("--consistency-models <models>", "--consistency")),
  )
    .option("--budget <time>", "how long the checkers may search before a verdict is unknown")
    .addOption(stepsOption())
    .option("--jobs <count>", "worker threads for long searches (default: one per core)");
}

/** The flags, with this command's terminal and project. */
export function requestOf<Flags extends CheckFlags>(
  flags: Flags,
  openProject: CheckRequest["openProject"],
): Flags & CheckRequest {
  return { ...flags, warn, openProject };
}
