/**
 * Names the code that has asked for a completion, as in `append < save < onRequestVote`. The innermost function comes
 * first and its callers follow, so that a wrapper which many functions share does not hide them. Anonymous functions
 * are left out. If all functions are anonymous, the name is that of the innermost one's file.
 */
import { basename } from "node:path/posix";
import { fileURLToPath } from "node:url";
import type { StallPoint } from "../../../../core/runtime/stalls.ts";
import { built } from "../../../installation.ts";
import { guestPath } from "../../files/host-paths.ts";
import { isUsers } from "../modules/instrument.ts";
import { isLoaded, unedited, writtenAt } from "../modules/source-maps.ts";

type Origin = Omit<StallPoint, "call">;

/** A stack that is read only when its name is needed. It gives undefined if no function of the program is on it. */
export type Asker = () => Origin | undefined;

interface Frame {
  readonly name: string | null;
  readonly file: string;
  readonly line: number;
  readonly isUsers: boolean;
}

/** The callers that await a function come after all frames of the simulator, and none of them may be cut off. */
const DEPTH = 200;
/** A longer name would outlast fewer edits of the program. */
const NAMED_FRAMES = 3;
/** The lines of so many frames tell the ways to a point apart. */
const CALLER_FRAMES = 8;
/** So many of the innermost frames may be those of packages. More would leave no room for the user's own callers. */
const PACKAGE_FRAMES = 1;
const INSTALLATION = guestPath(fileURLToPath(built));

/** The present stack. */
export function captureAsker(): Asker {
  const holder: { stack?: readonly NodeJS.CallSite[] } = {};
  withCallSites(() => Error.captureStackTrace(holder));
  let origin: Origin | undefined;
  return () => {
    origin ??= originOf(withCallSites(() => holder.stack ?? []).flatMap((site) => frameOf(site) ?? []));
    return origin;
  };
}

/** Undefined for the code of Node and of the simulator, and for code that a compiler has added. */
function frameOf(site: NodeJS.CallSite): Frame | undefined {
  const file = site.getFileName();
  if (!file || !isLoaded(file) || file.startsWith(INSTALLATION)) return undefined;
  const [line, column] = [site.getLineNumber() ?? 1, (site.getColumnNumber() ?? 1) - 1];
  const at = writtenAt(unedited({ file, line, column }));
  return (
    at && { name: site.getFunctionName(), file: basename(at.file), line: at.line, isUsers: isUsers(at.file) }
  );
}

function originOf(all: readonly Frame[]): Origin | undefined {
  const [innermost] = all;
  if (innermost === undefined) return undefined;
  const hasUsers = all.some((frame) => frame.isUsers);
  const frames = all.filter((frame, i) => i < PACKAGE_FRAMES || frame.isUsers || !hasUsers);
  const names = frames.flatMap(({ name }) => name || []);
  const lineOf = ({ file, line }: Frame): string => `${file}:${line}`;
  // A recursion is the same point at all depths.
  const first = (count: number, items: readonly string[]): string[] => [...new Set(items)].slice(0, count);
  return {
    in: first(NAMED_FRAMES, names).join(" < ") || innermost.file,
    source: lineOf(innermost),
    callers: first(CALLER_FRAMES, all.map(lineOf)).join(" "),
    isLibrary: !innermost.isUsers,
  };
}

/** V8 prepares a stack when it is captured or when it is first read, depending on its version. */
function withCallSites<Result>(body: () => Result): Result {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Error.prepareStackTrace = (_, sites) => sites;
  Error.stackTraceLimit = DEPTH;
  try {
    return body();
  } finally {
    Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  }
}
