/** The part of the shell's language that start scripts use: lists, variables, `cd` and `export`. */
import { resolve, textOf } from "./files.ts";
import { type Expand, type Job, joined, NOTHING, type Scope, variableOf, withEnv } from "./job.ts";

const TOKEN =
  /#.*|&&|\|\||\d?>&\d|\d?>>?|(?:'[^']*'|"(?:[^"\\]|\\.)*"|\\.|\$\{[^}]*\}|[^\s;&|()<>'"\\])+|\n|\S/g;
const OPERATOR = /^(?:&&|\|\||[;&|()\n])$/;
const PART = /'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)|(\$\{[^}]*\}|\$\w*)|[\s\S]/g;
const EXPANSION = /\\([$`"\\])|\$([A-Za-z_]\w*|\d)|\$\{(\w+)(?:(:?)-([^{}"']*))?\}|`|\$[({$!?#@*]/g;
const KEYWORD =
  /^(?:if|for|while|until|case|function|trap|eval|unset|read|shift|exit|umask|ulimit|command|!)$/;
/** A pipe into one of these only changes how the log looks. */
const FORMATTER = /^(?:npx )?(?:\S*\/)?(?:pino-pretty|pino-colada|bunyan|roarr|cat$)/;
/** Options and names of scripts match no files, so a shell leaves their stars. */
const NO_FILES = /^-|:/;
export const ASSIGNMENT = /^([A-Za-z_]\w*)=(.*)$/s;

class NeedsShell extends Error {}

/** Undefined if only a real shell can run the text. `args` begin with `$0`. Throws UsageError. */
export function readShell(
  text: string,
  args: readonly string[],
  scope: Scope,
  expand: Expand,
): Job | undefined {
  try {
    return new Reader(text, args, scope, expand).list(undefined);
  } catch (error) {
    if (error instanceof NeedsShell) return undefined;
    throw error;
  }
}

function tokensOf(text: string): string[] {
  return (text.replaceAll(/\\\r?\n/g, "").match(TOKEN) ?? []).filter((token) => token[0] !== "#");
}

class Reader {
  readonly #tokens: string[];
  readonly #args: readonly string[];
  readonly #expand: Expand;
  #scope: Scope;
  /** The letters that `set` has switched on. */
  #options = "";
  readonly #sourced = new Set<string>();

  constructor(text: string, args: readonly string[], scope: Scope, expand: Expand) {
    this.#tokens = tokensOf(text);
    this.#args = args;
    this.#scope = scope;
    this.#expand = expand;
  }

  list(end: ")" | undefined): Job {
    while (this.#take("\n"));
    if (this.#tokens[0] === end) return NOTHING;
    const before = this.#scope;
    const { job: first, isList, isUncertain } = this.#conditional();
    const isBackground = this.#take("&");
    if (isBackground) this.#scope = before;
    else if (!this.#take(";") && !this.#take("\n") && this.#tokens[0] !== end) throw new NeedsShell();
    while (this.#take("\n"));
    if (this.#tokens[0] === end) return first;
    const operator = isBackground ? "&" : this.#options.includes("e") ? "&&" : ";";
    // The scope of what follows would depend on an exit code, and `set -e` spares all but the last of a list.
    if (!isBackground && (isUncertain || (operator === "&&" && isList))) throw new NeedsShell();
    const rest = this.list(end);
    return first === NOTHING ? rest : joined(operator, [first, rest]);
  }

  #conditional(): { readonly job: Job; readonly isList: boolean; readonly isUncertain: boolean } {
    let job = this.#pipeline();
    let [isList, isUncertain] = [false, false];
    for (let operator = this.#tokens[0]; operator === "&&" || operator === "||"; operator = this.#tokens[0]) {
      this.#tokens.shift();
      while (this.#take("\n"));
      const before = this.#scope;
      const next = this.#pipeline();
      isList = operator === "&&" && job !== NOTHING;
      isUncertain ||= this.#scope !== before && (isList || operator === "||");
      if (isUncertain && operator === "||") throw new NeedsShell();
      job = joined(operator, [job, next]);
    }
    return { job, isList, isUncertain };
  }

  #pipeline(): Job {
    const job = this.#take("(") ? this.#subshell() : this.#simple(this.#words());
    while (this.#take("|")) if (!FORMATTER.test(this.#words().join(" "))) throw new NeedsShell();
    return job;
  }

  #subshell(): Job {
    const before = this.#scope;
    const job = this.list(")");
    this.#take(")");
    this.#scope = before;
    return job;
  }

  /** Output that a script discards, or sends to a log, goes to the node's log. */
  #words(): string[] {
    const words: string[] = [];
    while (!OPERATOR.test(this.#tokens[0] ?? ";")) {
      const token = this.#tokens.shift() as string;
      if (!/^\d?>/.test(token)) words.push(token);
      else if (!token.includes("&") && !/^\/dev\/null$|\.log$/.test(this.#tokens.shift() ?? ""))
        throw new NeedsShell();
    }
    if (words.length === 0) throw new NeedsShell();
    return words;
  }

  #simple(words: string[]): Job {
    const isExport = words[0] === "export" && words.shift() !== undefined;
    let scope = this.#scope;
    while (words.length > 0 && (isExport || ASSIGNMENT.test(words[0] as string))) {
      const word = words.shift() as string;
      const [, name = word, text = `$${word}`] = ASSIGNMENT.exec(word) ?? [];
      const assigned = { [name]: this.#fields(text, scope, false).join("") };
      const isLocal =
        !isExport &&
        !this.#options.includes("a") &&
        words.every((each) => ASSIGNMENT.test(each)) &&
        variableOf(scope, name) === undefined;
      scope = isLocal
        ? { ...scope, inherited: { ...scope.inherited, ...assigned } }
        : withEnv(scope, assigned);
    }
    const command = words.flatMap((word) => this.#fields(word, this.#scope, true));
    const [name, first = ""] = command;
    if (name === undefined) this.#scope = scope;
    else if (name === "cd") this.#scope = { ...this.#scope, cwd: resolve(scope.cwd, first) };
    else if (name === "set") this.#set(first);
    else if (name === "." || name === "source") this.#source(resolve(scope.cwd, first));
    else if (KEYWORD.test(name) || (name === "wait" && this.#tokens.some((token) => token !== "\n")))
      throw new NeedsShell();
    else if (!["true", ":", "wait"].includes(name))
      return this.#expand(command.slice(name === "exec" ? 1 : 0), scope);
    return NOTHING;
  }

  #set(flags: string): void {
    if (!/^[-+](?:[aeuvx]+o?)$/.test(flags)) throw new NeedsShell();
    const others = [...this.#options].filter((letter) => !flags.includes(letter)).join("");
    this.#options = flags[0] === "-" ? others + flags : others;
  }

  #source(file: string): void {
    const text = textOf(file);
    if (text === undefined || this.#sourced.has(file)) throw new NeedsShell();
    this.#sourced.add(file);
    this.#tokens.unshift(...tokensOf(text), ")");
    if (this.list(")") !== NOTHING) throw new NeedsShell();
    this.#take(")");
  }

  /** The words that one becomes. An argument is split at the blanks in its unquoted variables, and an assignment is not. */
  #fields(word: string, scope: Scope, isArgument: boolean): string[] {
    if (word === '"$@"' || word === "$@") return this.#args.slice(1);
    if (/^["']$/.test(word)) throw new NeedsShell();
    const text = word.replace(
      PART,
      (part, single?: string, double?: string, escaped?: string, variable?: string) => {
        if (double !== undefined) return this.#substitute(double, scope);
        if (/^[$`<~]$/.test(part) || (isArgument && /^[*{]$/.test(part) && !NO_FILES.test(word)))
          throw new NeedsShell();
        if (variable === undefined) return single ?? escaped ?? part;
        const value = this.#substitute(variable, scope);
        return isArgument ? value.replaceAll(/\s+/g, "\0") : value;
      },
    );
    return text.split("\0").filter((field) => field !== "" || /["']/.test(word));
  }

  #substitute(text: string, scope: Scope): string {
    return text.replace(
      EXPANSION,
      (_, escaped?: string, plain?: string, braced?: string, colon?: string, fallback = "") => {
        if (escaped !== undefined) return escaped;
        const name = plain ?? braced;
        if (name === undefined || name === "OLDPWD") throw new NeedsShell();
        const value = /^\d/.test(name) ? this.#args[Number(name)] : variableOf(scope, name);
        return value === undefined || (value === "" && colon) ? this.#substitute(fallback, scope) : value;
      },
    );
  }

  #take(token: string): boolean {
    return this.#tokens[0] === token && this.#tokens.shift() !== undefined;
  }
}
