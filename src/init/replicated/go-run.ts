/** `go run` would compile at each start of a node, so it becomes a build and the built program. */
import { ASSIGNMENT } from "../../../cluster/services/start/shell.ts";

/** The parts of a command. All words keep their quotes. */
export interface GoRun {
  /** The assignments before `go`. */
  readonly before: readonly string[];
  /** The flags of the build, and then the package or its files. */
  readonly main: readonly string[];
  /** The program's own arguments. */
  readonly rest: readonly string[];
}

/** The flags of a build whose value may be the next word. */
const VALUED =
  /^--?(p|(asm|gc|gccgo|ld)flags|buildmode|compiler|cover(mode|pkg)|installsuffix|mod|modfile|overlay|pgo|pkgdir|tags|toolexec)$/;
/** With these flags, or with a version, `go run` does what `go build` cannot. */
const UNBUILDABLE = /^--?(C|exec)(=|$)|^[^-].*@/;

/** Undefined unless the words of a shell's line begin with a `go run` that can be built beforehand. */
export function goRunIn(words: readonly string[]): GoRun | undefined {
  const go = words.findIndex((word) => !ASSIGNMENT.test(word) && !/^(env|exec|nohup)$/.test(word));
  if (words[go] !== "go" || words[go + 1] !== "run") return undefined;
  const given = words.slice(go + 2);
  let start = 0;
  while (given[start]?.startsWith("-")) start += VALUED.test(given[start] as string) ? 2 : 1;
  const files = [...given, ""].findIndex((word, i) => i >= start && !/\.go["']?$/.test(word));
  const end = Math.max(start + 1, files);
  const main = given.slice(0, end);
  const isUnbuildable = main.some((word, i) => UNBUILDABLE.test(word) && !VALUED.test(main[i - 1] ?? ""));
  // The build does not get the node's variables.
  if (start >= given.length || isUnbuildable || /\$\w|\$\{|[;&|]$/.test(main.join(" "))) return undefined;
  return { before: words.slice(0, go), main, rest: given.slice(end) };
}
