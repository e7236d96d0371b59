/** The user's source files, whose lines a replay names as call sites. */
import type { CallSite } from "../../core/cluster/call-site.ts";
import type { Decoded } from "../../core/cluster/traffic/decoded.ts";
import { cut, finished } from "../../core/cluster/traffic/text.ts";
import type { MessageFields } from "../../core/result.ts";
import { textOf } from "../files.ts";
import { guestPath, hostPath } from "./files/host-paths.ts";

/** What the stacks of a Linux program show about who has made a request. Each part is missing unless it is certain. */
export interface Caller {
  readonly site?: CallSite | undefined;
  /** Names its thread, goroutine or task. */
  readonly strand?: string | undefined;
  /** Whether it runs in the handler of some request. */
  readonly isAsked?: boolean;
  /** Says at the end of the run whether it is known to have served no request. */
  readonly isBackground?: (() => boolean) | undefined;
}

/** Finds the caller of a request among those of one write. */
export type Locate = (request: Decoded, fields?: MessageFields) => Caller;

export const MOST_CALLERS = 3;
const LONGEST_LINE = 160;

export class Sources {
  readonly #lines = new Map<string, readonly string[]>();
  readonly #sites = new Map<string, CallSite>();

  lines(file: string): readonly string[] {
    const lines = this.#lines.get(file) ?? textOf(hostPath(file))?.split("\n") ?? [];
    this.#lines.set(file, lines);
    return lines;
  }

  /** The same object for the same line. */
  site(file: string, line: number, functionId?: number): CallSite {
    const key = `${file}:${line}`;
    const site = this.#sites.get(key) ?? {
      file: file.replace(`${guestPath(process.cwd())}/`, ""),
      line,
      text: cut(finished(this.lines(file)[line - 1]?.slice(0, 1_000) ?? ""), LONGEST_LINE),
      ...(functionId !== undefined && { functionId }),
    };
    this.#sites.set(key, site);
    return site;
  }
}
