import type { Stack } from "../../core/cluster/logged-stacks.ts";
import type { RunResult } from "../../core/result.ts";

/** The name of the crash of a node whose callback never returned. */
export const ENDLESS_LOOP = "Endless loop";

/** Such a run takes seconds of real time, however short it is, so nothing repeats it unasked. */
export function hasEndlessLoop({ nodeEnds }: Pick<RunResult, "nodeEnds">): boolean {
  return nodeEnds.some(({ error }) => error === ENDLESS_LOOP);
}

/** Where a program that is no guest has crashed. Only the stack of native code comes with a signal. */
export interface CrashSite extends Stack {
  readonly signal?: string;
}

/** The crash of a node that is a program of its own, whose stack is worth showing. */
export class ProgramCrash extends Error {
  /** Innermost first: "function (file:line:column)". */
  readonly frames: readonly string[];
  readonly site: CrashSite | undefined;

  constructor(name: string, message: string, stack: readonly string[] | CrashSite) {
    super(message);
    const [frames, site] = "frames" in stack ? [stack.frames, stack] : [stack, undefined];
    this.name = name;
    this.site = site;
    this.frames = frames;
    this.stack = [`${name}: ${message}`, ...frames].join("\n    at ");
  }
}
