/**
 * `RUN`, without running anything. Commands that arrange files are imitated. For the others, the project's installed
 * packages and its last build stand in, and the image lists them as skipped.
 */
import { join, posix } from "node:path";
import { unlessThrown } from "../../../core/attempt.ts";
import { textOf } from "../../files.ts";
import { find, withEntry } from "../../services/image/tree.ts";
import { upwards } from "../../services/start/packages.ts";
import { afterCommand, afterWrite } from "./file-commands.ts";
import { type ImageModel, originOf, type Skipped } from "./image.ts";
import { isPackages, localEntry, withLocal } from "./local-files.ts";
import { outputFilter } from "./outputs.ts";
import { expanded, type Variables, wordsOf } from "./syntax.ts";

const TOKEN = /(?<!\S)#.*|&&|\|\||[;|\n]|(?:'[^']*'|"(?:[^"\\]|\\.)*"|\\.|>&|&>|[^\s;|&])+|&/g;
const QUOTED = /'[^']*'|"(?:[^"\\]|\\.)*"|\\./g;
/** From one of these on, only a shell knows which commands run, and where. */
const CONTROL = /^(if|for|while|until|case|pushd|umask|exit)\b|^[({]|^\w+ *\(\)|\([^)]*$|<</;
const IDLE = /^(set [-+]|true$|:$|echo\b[^>]*$)/;
const BUILDING =
  /^(\w+=\S* +)*((npm run|pnpm( run)?|yarn( run)?) \S*(build|compile|proto|generate|tsc)|((npx|pnpm|yarn) )?(tsc|tsup|esbuild)\b|(go|cargo) build\b|make( build)?$)/;
const INSTALLING =
  /\b((npm|pnpm|yarn|bun)( -\S+)* (ci|i|install|clean-install|add)\b|yarn( -\S+)*$|(pip3?|poetry|pipenv) install|uv sync|go mod download)/;
/** These prepare the system, and write no code of the project. */
const OF_SYSTEM =
  /^(apt(-get)?|apk|yum|dnf|add(user|group)|(user|group)add|chown|chmod|sed|corepack|npm (cache|prune|config))\b/;
/** These only look at the project. */
const LOOKING =
  /^(ls|pwd|test|which|find|du|\S+ (--check|--version|-v|version)|(npm|pnpm|yarn)( run)? (lint|audit|ls))(\s[^>]*)?$/;

export interface RunContext {
  readonly variables: Variables;
  /** The text of the Dockerfile. */
  readonly dockerfile: string;
  /** The build's context, if the instruction mounts files of it. */
  readonly mounted: string | undefined;
}

export function run(image: ImageModel, script: string, context: RunContext): void {
  let isKnown = true;
  let { variables } = context;
  let cwd = image.workdir;
  for (const { text, isCertain } of commandsOf(script)) {
    isKnown &&= !CONTROL.test(text.replace(QUOTED, ""));
    const words = plainWords(text, variables);
    const [name, folder] = wordsOf(text);
    if (IDLE.test(text) && isCertain) continue;
    if (name === "cd") {
      isKnown &&= folder !== undefined && words !== undefined;
      cwd = posix.resolve(cwd, words?.[1] ?? ".");
      continue;
    }
    const files = isKnown && isCertain && words !== undefined ? imitated(image, cwd, words) : undefined;
    if (files !== undefined) image.files = files;
    else image.skipped = [...image.skipped, standIn(image, cwd, text, context)];
    if (/^(export |\. |source |\w+=\S*$)/.test(text)) variables = {};
  }
}

/** A command `isCertain` if it runs whenever the build succeeds, and by itself. */
function commandsOf(script: string): { readonly text: string; readonly isCertain: boolean }[] {
  const commands: { text: string; isCertain: boolean }[] = [];
  let words: string[] = [];
  let isCertain = true;
  for (const token of [...(script.replaceAll("\\\n", "").match(TOKEN) ?? []), ";"]) {
    if (token[0] === "#") continue;
    if (!/^[;|&\n]+$/.test(token)) words.push(token);
    else if (words.length > 0) {
      const text = words.join(" ");
      if (text !== "true") commands.push({ text, isCertain: isCertain && token !== "|" });
      const isGuarded: boolean =
        token === "&&" && (!isCertain || /^(\[+|test|grep|which|command) /.test(text));
      isCertain = token[0] !== "|" && !isGuarded;
      words = [];
    }
  }
  return commands;
}

/** Undefined if only a shell knows them. A redirection becomes two words. */
function plainWords(text: string, variables: Variables): string[] | undefined {
  const active = text.replace(QUOTED, (part) => (part[0] === '"' ? part : ""));
  const bare = text.replace(QUOTED, "");
  const names = [...active.matchAll(/\$\{?(\w*)/g)].map(([, name = ""]) => name);
  const isUnknown = (name: string): boolean =>
    !Object.hasOwn(variables, name) || /\s/.test(`${variables[name]}`);
  if (active.includes("`") || /[~<&]|(?<!\$)\{|[^\s>]>/.test(bare) || names.some(isUnknown)) return undefined;
  const words = wordsOf(text).flatMap((word) => /^(>>?)([^>].*)/.exec(word)?.slice(1) ?? word);
  return unlessThrown(() => words.map((word) => expanded(word, variables)));
}

function imitated(
  { files }: ImageModel,
  cwd: string,
  words: readonly string[],
): ImageModel["files"] | undefined {
  const at = words.findIndex((word) => /^>>?$/.test(word));
  if (at < 0) return afterCommand(files, cwd, words);
  const text = words.slice(1, at).join(" ");
  // Shells differ in the options and escapes of echo.
  if (words[0] !== "echo" || at !== words.length - 2 || /^-|[\\*]/.test(text)) return undefined;
  return afterWrite(files, posix.resolve(cwd, words[at + 1] as string), `${text}\n`, words[at] === ">>");
}

/** Adds to the image what the project has of the command's results. */
function standIn(image: ImageModel, cwd: string, command: string, context: RunContext): Skipped {
  const text = `RUN ${command}`;
  const folder = originOf(image, cwd) ?? context.mounted;
  if (folder === undefined || OF_SYSTEM.test(command) || LOOKING.test(command))
    return { text, why: "unknown" };
  const add = (isWanted: (path: string) => boolean): void => {
    const { entry, path } = find(image.files, cwd);
    if (entry?.kind === "directory")
      image.files = withEntry(image.files, path, withLocal(entry, folder, isWanted));
  };
  const put = (path: string, local: string): void => {
    const entry = localEntry(local);
    if (entry !== undefined) image.files = withEntry(image.files, path, entry);
  };
  if (INSTALLING.test(command)) {
    add(isPackages);
    const [packages, manifest] = [posix.join(cwd, "node_modules"), textOf(join(folder, "package.json"))];
    // The packages of a workspace are installed further up.
    for (const above of manifest === undefined ? [] : upwards(folder))
      if (find(image.files, packages).entry === undefined) put(packages, join(above, "node_modules"));
    if (/"(prepare|postinstall)"/.test(manifest ?? "")) add(outputFilter(folder, context.dockerfile));
    return { text, why: "install" };
  }
  add(outputFilter(folder, context.dockerfile));
  if (!BUILDING.test(command)) return { text, why: "unknown" };
  // A compiler's output may lie anywhere in an image, so on this machine it is a file beside the sources.
  const line = command
    .replace(/\s[\d&]?>.*/, "")
    .replace(/\$\w+|\$\{[^}]*\}/g, (name) => unlessThrown(() => expanded(name, context.variables), name))
    .replace(/(?<=\bgo build\b.* -o[ =])\S+/, (word) => {
      const output = posix.resolve(cwd, expanded(word, {}));
      const name = `faultline-${posix.basename(output)}`;
      put(output, join(folder, name));
      return name;
    });
  return { text, why: "build", local: { line, folder } };
}
