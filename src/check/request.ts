/** How a history is to be read and checked. The fields are named as the flags, which messages refer to. */
import type { ReadOptions } from "../../core/history/formats/recorder.ts";
import type { Project } from "../project/config.ts";
import type { Sources } from "../project/load.ts";
import type { Gate } from "../run/gate/gate.ts";
import type { ModelFile } from "./model-file.ts";

interface ReadFlags extends ReadOptions {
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

export interface OpenProject {
  readonly project: Project;
  /** The files from which worker threads load the project. */
  readonly sources: Sources;
  readonly gate: Gate;
}

export interface CheckRequest extends CheckFlags {
  /** A check against a model does not call this function, since loading the project takes longer than most checks. */
  openProject(): Promise<OpenProject>;
  /** The model in the file that `--model` names. */
  readonly modelFile?: ModelFile;
  warn(message: string): void;
}

/** Warns of each of these flags that is given. */
export function warnOfUnused(request: CheckRequest, names: readonly (keyof CheckFlags)[], why: string): void {
  for (const name of names) if (request[name] !== undefined) request.warn(`--${name} has no effect: ${why}`);
}

/** Whether `--model` names a file. The name of a built-in model has neither a dot nor a slash. */
export function isModelFile(model: string): boolean {
  return /[./\\]/.test(model);
}
