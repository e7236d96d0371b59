/** The command line of a Node program. */
import { basename } from "node:path";
import { UsageError } from "../../core/usage-error.ts";

/** What runs TypeScript in place of Node itself. "ts-node" stands for all that compile as `tsc` does. */
export type Runner = "tsx" | "ts-node";

export interface NodeCommand {
  /** A file, or with `-e` the program itself. */
  readonly main: { readonly file: string } | { readonly source: string; readonly isModule: boolean };
  readonly args: readonly string[];
  /** Node's own options. */
  readonly options: readonly string[];
  /** The flags that tune Node, without their dashes, and their values. */
  readonly flags: readonly (readonly [name: string, value: string])[];
  /** What `--require` and `--import` name. */
  readonly preloads: readonly { readonly specifier: string; readonly isModule: boolean }[];
  readonly envFiles: readonly { readonly file: string; readonly isOptional: boolean }[];
  readonly runner: Runner | undefined;
  /** The runner's configuration, if the command names it. */
  readonly tsconfig: string | undefined;
}

/** Options that tune the engine or its diagnostics, or switch on what guests always have: see flags.ts. */
const FLAG =
  /^--(max[-_]|stack[-_]|no-warnings|(no-)?strip-types|(no|throw)-deprecation|disable-warning|trace-|enable-source-maps|expose[-_]gc|unhandled-rejections|(no-)?experimental-((strip|transform)-types|require-module|detect-module|fetch|vm-modules|json-modules|modules|specifier-resolution|import-meta-resolve)|optimize[-_]for|gc[-_]interval|heapsnapshot-|report-|pending-deprecation|no-node-snapshot|use-(openssl|system|bundled)-ca|dns-result-order|input-type)/;
/** Flags whose value may be the next word. */
const VALUED_FLAG =
  /^--(max-http-header-size|disable-warning|unhandled-rejections|dns-result-order|input-type|trace-event-(categories|file-pattern))$/;
/** Options of a runner that change nothing here. Types are never checked. */
const HARMLESS_FOR_RUNNERS =
  /^(--(no-cache|transpile-only|transpileOnly|esm|swc|files|pretty|log-error|prefer-ts-exts)|-T)$/;
const VALUED = /^(-e|--eval|-r|--require|--import|--(experimental-)?loader|--env-file(-if-exists)?)$/;
const TSCONFIG = /^(--tsconfig|--project|-P)$/;
const PROGRAMS: readonly (readonly [RegExp, Runner])[] = [
  [/(^|\/)tsx(\/dist\/cli\.[cm]js)?$/, "tsx"],
  [/(^|\/)ts-node(-esm|-script|-transpile-only|\/dist\/bin[\w-]*\.js)?$/, "ts-node"],
];
const HOOKS: readonly (readonly [RegExp, Runner])[] = [
  [
    /(^|node_modules\/)(tsx(\/(esm|cjs|dist\/(loader\.mjs|(esm|cjs)\/index\.[cm]js)))?$|esbuild-register\b)/,
    "tsx",
  ],
  [
    /(^|node_modules\/)(ts-node$|ts-node\/(register|esm)|@swc-node\/register|tsconfig-paths\/register)\b/,
    "ts-node",
  ],
];
/** What starts a program of an installed package. */
const LAUNCHER = /^(npx|(npm|pnpm|yarn) exec|pnpm|yarn)( (-y|--yes|--no|--no-install|--))*( |$)/;

/** The runner whose hooks a module installs. The simulator does their work itself. */
export function runnerOf(specifier: string): Runner | undefined {
  return HOOKS.find(([pattern]) => pattern.test(specifier))?.[1];
}

/** `process.execArgv`. A runner adds its hooks there, so that forked children have them too. */
export function execArgvOf({ options, runner }: NodeCommand): string[] {
  if (runner === undefined || options.some((option) => runnerOf(option.replace(/^--[\w-]+=/, ""))))
    return [...options];
  return [...(runner === "tsx" ? ["--import", "tsx"] : ["--require", "ts-node/register"]), ...options];
}

/** Whether a command starts Node, and so can be a guest. */
export function isNodeCommand(command: readonly (string | number)[]): boolean {
  return programOf(command) !== undefined;
}

export interface NodeProgram {
  readonly name: string;
  readonly runner: Runner | undefined;
  /** Its arguments. */
  readonly words: string[];
}

/** Undefined unless the command starts Node or a runner. */
export function programOf(command: readonly (string | number)[]): NodeProgram | undefined {
  const [first = "", ...rest] = command.map(String);
  const launcher =
    LAUNCHER.exec([basename(first), ...rest].join(" "))?.[0]
      .trim()
      .split(" ") ?? [];
  const [program = "", ...words] = [first, ...rest].slice(launcher.length);
  const runner = programRunner(program);
  const isNode = program === process.execPath || /^node(js)?(\.exe)?$/.test(basename(program));
  return isNode || runner !== undefined ? { name: program, runner, words } : undefined;
}

function programRunner(program: string): Runner | undefined {
  return PROGRAMS.find(([pattern]) => pattern.test(program))?.[1];
}

/** With `isLenient`, an unknown option is taken as a flag. Throws UsageError. */
export function parseCommand(command: readonly (string | number)[], isLenient = false): NodeCommand {
  const refuse = (why: string): UsageError =>
    new UsageError(
      `the command ${command.join(" ").slice(0, 200)} cannot be simulated: ${why}, or use --place processes`,
    );
  const program = programOf(command);
  if (program === undefined) throw refuse(`${command[0]} is not Node; write it as node FILE ARGUMENTS`);
  const { words } = program;
  const options: string[] = [];
  const flags: [name: string, value: string][] = [];
  const preloads: { specifier: string; isModule: boolean }[] = [];
  const envFiles: { file: string; isOptional: boolean }[] = [];
  let { runner } = program;
  let source: string | undefined;
  let tsconfig: string | undefined;
  for (let word = words[0]; word !== undefined; word = words[0]) {
    // A runner may be given as the file for Node to run.
    const named = source === undefined && word.includes("node_modules/") ? programRunner(word) : undefined;
    if (!word.startsWith("-") && named === undefined) break;
    words.shift();
    if (word === "--") break;
    if (!word.startsWith("-")) {
      runner = named;
      continue;
    }
    const [name = "", inline] = word.split(/=(.*)/s);
    if (runner !== undefined && HARMLESS_FOR_RUNNERS.test(word)) continue;
    if (runner !== undefined && TSCONFIG.test(name)) {
      tsconfig = inline ?? words.shift();
      continue;
    }
    options.push(word);
    const isFlag = !VALUED.test(name);
    if (isFlag && !isLenient && !FLAG.test(name))
      throw refuse(`Node's option ${name} is not simulated; leave it out`);
    // NODE_OPTIONS has only options and their values.
    const takesNext =
      inline === undefined && (!isFlag || VALUED_FLAG.test(name) || (isLenient && words[0]?.[0] !== "-"));
    const value = takesNext ? (words.shift() ?? "") : (inline ?? "");
    if (takesNext) options.push(value);
    if (isFlag) flags.push([name.replace(/^--?/, "").replaceAll("_", "-"), value]);
    else if (name === "-e" || name === "--eval") source = value;
    else if (name.startsWith("--env-file")) envFiles.push({ file: value, isOptional: name !== "--env-file" });
    else if (runnerOf(value) !== undefined) runner ??= runnerOf(value);
    else if (name.endsWith("loader"))
      throw refuse(`the loader ${value} is not simulated; compile the program beforehand`);
    else preloads.push({ specifier: value, isModule: name === "--import" });
  }
  const common = { options, flags, preloads, envFiles, runner, tsconfig };
  const isModule = flags.some(([name, value]) => name === "input-type" && value === "module");
  if (source !== undefined) return { main: { source, isModule }, args: words, ...common };
  const [file, ...args] = words;
  if (file === undefined) throw refuse("it names no file; write it as node FILE ARGUMENTS");
  return { main: { file }, args, ...common };
}
