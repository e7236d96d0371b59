/** Which of the files that differ between a checkout and the working tree may be sources of a program outside both. */
import { basename, join, relative } from "node:path";
import { isFile, plainTextOf, slashed } from "../../cluster/files.ts";
import { isCode } from "../project/load.ts";
import type { Outsider } from "../run/origins.ts";
import { filesFrom } from "../store/fingerprint.ts";

/** Documentation, and the hidden files with which Git, editors and CI are set up. */
const DOCUMENT =
  /(^|\/)(\.|(LICENSE|NOTICE|README|CHANGELOG|AUTHORS)[^/]*$)|^docs?\/|\.(md|rst|adoc|png|jpe?g|svg|pdf)$/;
const DATA =
  /\.(ya?ml|jsonl?|toml|conf|cfg|cnf|ini|properties|env|xml|html|log|txt|edn|csv|lock|pem|crt|key)$/;
/** Faultline's suites, studies, plans and saved bugs have one of these fields at their top. */
const OF_FAULTLINE =
  /(?:^|[{,]\s*(?="))"?(matrices|workload|faults|script|steps)"?:|schemas\/\w+\.schema\.json/m;
const COMPILED = /\.(go|rs|c|cc|cpp|h|hpp|java|kt|scala|cs|zig|swift|hs|ml|erl)$/;
/** How many lines of a file are looked for in a program, and how many characters make a line worth looking for. */
const SAMPLE = { lines: 40, characters: 10 };

export class Sources {
  readonly #tops: readonly string[];
  readonly #changed: readonly string[];
  /** The changed files that may be sources of any program. */
  readonly #suspects: readonly string[];

  /** `tops` are the working tree and the checkout. The names of all files are relative to these. */
  constructor(
    tops: readonly string[],
    changed: readonly string[],
    tracked: readonly string[],
    ownFiles: readonly string[],
  ) {
    this.#tops = tops;
    const mayBeSource = (name: string): boolean =>
      !DOCUMENT.test(name) &&
      !ownFiles.includes(name) &&
      !(DATA.test(name) && this.#textsOf(name).some((text) => OF_FAULTLINE.test(text)));
    this.#changed = changed.filter(mayBeSource);
    const reached = tops.flatMap((top) =>
      ownFiles
        .map((name) => join(top, name))
        .filter(isFile)
        .flatMap((entry) => [...filesFrom(entry)])
        .map(([file, text]) => ({ name: slashed(relative(top, file)), text })),
    );
    /** Whether the config imports the file, runs it as a script, or names it as settings. */
    const servesTests = (name: string): boolean =>
      DATA.test(name)
        ? reached.some(({ text }) => text.includes(basename(name)))
        : !COMPILED.test(name) && reached.some((each) => each.name === name);
    const all = [...new Set([...changed, ...tracked])];
    // A repository without any other code only tests somebody else's server.
    const code = all.filter((name) => !DATA.test(name) && mayBeSource(name) && !servesTests(name));
    const isNamedIn = (files: readonly string[], name: string): boolean =>
      files.some((file) => this.#textsOf(file).some((text) => text.includes(basename(name))));
    const manifests = all.filter((name) => basename(name) === "package.json");
    this.#suspects = this.#changed.filter((name) => {
      if (DATA.test(name) && servesTests(name)) return isNamedIn(code, name);
      return code.length > 0 || (isCode(name) && isNamedIn(manifests, name));
    });
  }

  /** A changed file that the outsider may be built from, unless other code of the test accounts for that file. */
  of(outsider: Outsider): string | undefined {
    const { beside } = outsider;
    return (
      this.copiedInto(outsider) ??
      this.#suspects.find((name) => beside === "nothing" || (beside === "code" && COMPILED.test(name)))
    );
  }

  /** A changed file of which the program has most lines, as a copy or a bundle has. */
  copiedInto({ kind, name: file }: Outsider): string | undefined {
    const program = kind === "program" && plainTextOf(file)?.replace(/\s/g, "");
    if (!program) return undefined;
    const isCopied = (text: string): boolean => {
      // A bundler changes the spaces, the imports and the keywords of declarations.
      const lines = text
        .split("\n")
        .filter((line) => !/^\s*(import|from|\/\/|\/?\*|#)/.test(line))
        .map((line) => line.replace(/^(export )?(default |const |let |var )?|\s/g, ""))
        .filter((line) => line.length >= SAMPLE.characters)
        .slice(0, SAMPLE.lines);
      return lines.filter((line) => program.includes(line)).length > lines.length / 2;
    };
    return this.#changed.find((name) => this.#textsOf(name).some(isCopied));
  }

  #textsOf(name: string): string[] {
    return this.#tops.flatMap((top) => plainTextOf(join(top, name)) ?? []);
  }
}
