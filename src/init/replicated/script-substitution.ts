/** Rewrites the steps of a traced script, so that one step saves a value in a file, and later steps read that file. */
import { relative } from "node:path";
import { quote, join as shellLine } from "shlex";
import { isInside } from "../../../cluster/services/start/project.ts";
import type { TracedCommand } from "../../../cluster/simulator/linux/script-trace.ts";
import { commandOf, type Event } from "./script-events.ts";

/** The file of each value that an event has. A value `isJoined` if single spaces have replaced its white space. */
export type Saved = ReadonlyMap<string, { readonly file: string; readonly isJoined: boolean }>;

/** Matches the text wherever it is not a part of a longer word. */
export function patternOf(text: string): RegExp {
  return new RegExp(`(?<![A-Za-z\\d])${RegExp.escape(text)}(?![A-Za-z\\d])`, "g");
}

/** The step that takes the place of a pipeline's first command, and saves the pipeline's output in `file`. */
export function savingOf(pipeline: readonly TracedCommand[], file: string, root: string): TracedCommand {
  const [first] = pipeline as [TracedCommand];
  const line = pipeline.map((each) => shellLine(commandOf(each, first, root))).join(" | ");
  return {
    ...first,
    words: ["sh", "-c", `value=$(${line}) && [ -n "$value" ] && printf %s "$value" >${relative(root, file)}`],
    cwd: root,
    input: "",
    reads: new Set(pipeline.flatMap(({ reads }) => [...reads])),
    writes: new Set([...first.writes, file]),
  };
}

/** The event as a shell command that takes its values from their files. */
export function reading(event: Event, saved: Saved, root: string): TracedCommand {
  const values = [...saved.keys()].sort((a, b) => b.length - a.length);
  const pattern = new RegExp(`(${values.map((value) => patternOf(value).source).join("|")})`);
  const cwd = "path" in event ? root : event.cwd;
  const expansionOf = (value: string): string => {
    const { file = "", isJoined } = saved.get(value) ?? {};
    const text = `$(cat ${quote(relative(cwd, file))})`;
    return isJoined ? `"$(set -f; printf '%s ' ${text} | sed 's/ $//')"` : `"${text}"`;
  };
  const word = (text: string): string =>
    text
      .split(pattern)
      .map((part, i) => (i % 2 ? expansionOf(part) : part && quote(part)))
      .join("") || "''";
  const files = [...saved.values()].map(({ file }) => file);
  if ("path" in event) {
    const { path, offset, text = "", knownAt } = event;
    const name = isInside(root, path) ? relative(root, path) : path;
    return {
      words: ["sh", "-c", `printf %s ${word(text)} ${offset > 0 ? ">>" : ">"}"$0"`, name],
      env: {},
      cwd,
      startedAt: 0,
      knownAt,
      lineage: [],
      log: "",
      input: "",
      output: "",
      code: 0,
      reads: new Set([path, ...files]),
      writes: new Set([path]),
      folders: new Set(),
      ports: new Map(),
      sockets: new Set(),
      calls: new Set(),
    };
  }
  const variables = Object.entries(event.env);
  const changing = variables.filter(([, value]) => pattern.test(value));
  const line = [
    ...changing.map(([name, value]) => `${name}=${word(value)}`),
    "exec",
    ...event.words.map(word),
  ];
  const input = event.input === "" ? "" : `printf %s ${word(event.input)} | `;
  return {
    ...event,
    words: ["sh", "-c", input + line.join(" ")],
    env: Object.fromEntries(variables.filter((each) => !changing.includes(each))),
    input: "",
    reads: new Set([...event.reads, ...files]),
  };
}
