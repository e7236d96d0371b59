/** Recognises an error that the project's own code has thrown where no caller names it, as in a fault's `draw`. */
import { relative } from "node:path";
import querystring from "node:querystring";

const FRAME = /^ +at (?:async )?(?:(.+) \()?(?:file:\/\/)?(\/.+?)(?:\?.*)?:(\d+):\d+\)?$/gm;

function framesOf({ stack }: Error): { name: string | undefined; path: string; line: string }[] {
  return [...String(stack).matchAll(FRAME)].map(([, name, path = "", line = ""]) => ({
    name: name?.replace(/^Object\.|.*\[as |\]$/g, ""),
    path: querystring.unescape(path),
    line,
  }));
}

/** The message of a usage error, with the function and its line; undefined if Faultline's code has thrown the error. */
export function thrownByProject(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined;
  // A run wraps an unexpected error, to say how it can be repeated.
  const inner = thrownByProject(error.cause);
  if (inner !== undefined) return inner;
  // The bundle of the built-in server has this file too, and cannot ask where it is installed.
  const ours = /^.*\/dist\//.exec(framesOf(new Error())[0]?.path ?? "")?.[0];
  if (ours === undefined) return undefined;
  // A library throws on behalf of whoever has called it.
  const frame = framesOf(error).find(({ path }) => path.startsWith(ours) || !path.includes("/node_modules/"));
  if (frame === undefined || frame.path.startsWith(ours)) return undefined;
  const file = relative(process.cwd(), frame.path);
  if (file.startsWith("..")) return undefined;
  const what = frame.name === undefined ? "a function" : `the function ${frame.name}`;
  return `${what} at ${file}:${frame.line} threw ${error.name}: ${error.message}; correct that function`;
}
