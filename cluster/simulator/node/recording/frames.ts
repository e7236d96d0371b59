/** The user's innermost line on the stack, and the packages that it has called. */
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import type { CallSite } from "../../../../core/cluster/call-site.ts";
import { built } from "../../../installation.ts";
import { guestPath, hostPath } from "../../files/host-paths.ts";
import { MOST_CALLERS, Sources } from "../../sources.ts";
import { isLoaded, unedited, writtenAt } from "../modules/source-maps.ts";

export interface Stack {
  /** The same object for the same line and callers. */
  readonly site: CallSite | undefined;
  /** Whether the site is the innermost frame of all, the simulator's and Node's hooks aside. */
  readonly isInnermost: boolean;
  readonly packages: readonly string[];
}

const DEPTH = 50;
const PACKAGE = /.*node_modules\/((?:@[^/]+\/)?[^/]+)/;
const INSTALLATION = guestPath(fileURLToPath(built));
/** Parts of Node that keep what they are given, and write it later. */
const QUEUEING = /^node:(?:internal\/deps\/(undici)|_(http)_(?:client|agent)|internal\/(fs)\/streams)/;
const HOOKS = /^node:(internal\/)?(async_hooks|promise_hooks)/;

/** The user's line, the name of a package, or undefined for anything else. */
type Origin = CallSite | string | undefined;

export class StackReader {
  /** By file, or by position where the file is the user's. */
  readonly #origins = new Map<string, Origin>();
  readonly #sites = new Map<string, CallSite>();
  readonly #returns = new Map<CallSite, CallSite>();
  readonly #sources = new Sources();

  /** The stack below the latest call of `top`. */
  read(top: (...args: never[]) => unknown): Stack {
    const packages: string[] = [];
    let isInnermost = true;
    const frames = framesBelow(top);
    for (const [i, frame] of frames.entries()) {
      const file = frame.getFileName();
      if (isBottom(frame, file)) break;
      const found = file ? this.#classify(file, frame) : undefined;
      if (typeof found === "object") return { site: this.#chain(frames.slice(i)), isInnermost, packages };
      if (found !== undefined) packages.push(found);
      if (file && !HOOKS.test(file)) isInnermost = false;
    }
    return { site: undefined, isInnermost: false, packages };
  }

  /** The only `return` of the function that begins at `head`, going by indentation; or else the head. */
  returnOf(head: CallSite): CallSite {
    const known = this.#returns.get(head);
    if (known !== undefined) return known;
    const file = guestPath(resolve(hostPath(head.file)));
    const [first = "", ...rest] = this.#sources.lines(file).slice(head.line - 1);
    const end = rest.findIndex((line) => /^\s*[^\s)]/.test(line) && line.search(/\S/) <= first.search(/\S/));
    const [only, other] = rest.slice(0, end).flatMap((line, i) => (/\breturn\b/.test(line) ? i : []));
    const site =
      only === undefined || other !== undefined
        ? head
        : { ...head, ...this.#sources.site(file, head.line + 1 + only, head.functionId) };
    this.#returns.set(head, site);
    return site;
  }

  /** The first of the user's lines among the frames, with the next ones as its callers. */
  #chain(frames: readonly NodeJS.CallSite[]): CallSite | undefined {
    const lines = new Set<CallSite>();
    for (const frame of frames) {
      const file = frame.getFileName();
      const found = file && this.#classify(file, frame);
      if (found && typeof found === "object" && lines.add(found).size > MOST_CALLERS) break;
    }
    const [site, ...callers] = lines;
    if (site === undefined || callers.length === 0) return site;
    const key = [...lines].map(({ file, line }) => `${file}:${line}`).join(" ");
    if (!this.#sites.has(key)) this.#sites.set(key, { ...site, callers });
    return this.#sites.get(key);
  }

  #classify(file: string, frame: NodeJS.CallSite): Origin {
    if (this.#origins.has(file)) return this.#origins.get(file);
    if (!isLoaded(file) || file.startsWith(INSTALLATION) || PACKAGE.test(file)) {
      this.#origins.set(file, packageOf(file));
      return this.#origins.get(file);
    }
    const [line, column] = [frame.getLineNumber() ?? 0, (frame.getColumnNumber() ?? 1) - 1];
    const key = `${file}:${line}:${column}`;
    if (!this.#origins.has(key))
      this.#origins.set(key, this.#written(file, line, column, frame.getEnclosingLineNumber() ?? undefined));
    return this.#origins.get(key);
  }

  #written(file: string, line: number, column: number, functionId: number | undefined): Origin {
    // Only the map of a bundle tells its packages from the user's code.
    const at = writtenAt(unedited({ file, line, column }));
    if (at === undefined) return undefined;
    return PACKAGE.exec(at.file)?.[1] ?? this.#sources.site(at.file, at.line, functionId);
  }
}

/** Whether the callback begins here, so that all frames below are the simulator's. */
function isBottom(frame: NodeJS.CallSite, file: string | null | undefined): boolean {
  if (file === "node:internal/process/task_queues") return frame.getFunctionName() !== "queueMicrotask";
  return file === "faultline:slice" || frame.isAsync();
}

/** Of a file that is not the user's. */
function packageOf(file: string): string | undefined {
  if (!isLoaded(file)) return QUEUEING.exec(file)?.slice(1).join("");
  return file.startsWith(INSTALLATION) ? undefined : PACKAGE.exec(file)?.[1];
}

function framesBelow(top: (...args: never[]) => unknown): readonly NodeJS.CallSite[] {
  const { prepareStackTrace, stackTraceLimit } = Error;
  const holder: { stack?: NodeJS.CallSite[] } = {};
  try {
    Object.assign(Error, {
      prepareStackTrace: (_: Error, frames: unknown) => frames,
      stackTraceLimit: DEPTH,
    });
    Error.captureStackTrace(holder, top);
    return holder.stack ?? [];
  } finally {
    Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  }
}
