/** `--json` and `--verbose`: what a command writes for a program, and how much for a person. */
import { stderr, stdout } from "node:process";
import { type Command, Help, Option } from "commander";
import { unlessDiskFull } from "../../../cluster/full-disk.ts";
import { masker } from "../../../core/secrets/declared.ts";
import { requireWritable } from "../../store/file-errors.ts";
import { writeOutput } from "../../store/outputs/output-file.ts";
import { requireReplaceable } from "../../store/outputs/replaceable.ts";
import { beforeEachCommand } from "../command-state.ts";
import { removingEarlier } from "./earlier-output.ts";
import { writeAsItIs } from "./secrets.ts";

/** Set once `--json` has taken standard output for itself. */
let writeJson: ((text: string) => void) | undefined;
let jsonFile: string | undefined;
let verbose = false;

beforeEachCommand(() => {
  [writeJson, jsonFile, verbose] = [undefined, undefined, false];
});

/** The two forms of the flag, as the help shows them. */
const JSON_FORMS = [
  new Option("--json", "print the result as JSON; all other output goes to stderr"),
  new Option("--json <file>", "write the result as JSON to this file"),
];

/**
 * Adds `--json [file]`. Without a file, standard output holds only what `printJson` is given. All other text goes to
 * standard error, also what a project's own code prints. The next word is no file if the command lacks an argument,
 * unless the flag `isGreedy`.
 */
export function addJsonOption(command: Command, { isGreedy = false } = {}): Command {
  const option = new Option("--json [file]", "print the result as JSON, or write it to a file");
  if (!isGreedy) yieldToArguments(command);
  return removingEarlier(command, "json", "result", !isGreedy)
    .addOption(option)
    .configureHelp({
      visibleOptions: (shown) =>
        new Help().visibleOptions(shown).flatMap((each) => (each === option ? JSON_FORMS : each)),
    })
    .hook("preAction", () => {
      const json: unknown = command.getOptionValue("json");
      writeJson = undefined;
      jsonFile = typeof json === "string" ? json : undefined;
      if (jsonFile !== undefined) {
        requireWritable("--json", jsonFile);
        requireReplaceable("--json", jsonFile, "result");
      }
      if (json !== true) return;
      writeJson = stdout.write.bind(stdout);
      stdout.write = (...written: readonly unknown[]): boolean => {
        Reflect.apply(stderr.write, stderr, written);
        // A pipe from a worker would wait for standard output to drain.
        return true;
      };
    });
}

/** So that `check --json history.edn` checks that file. */
function yieldToArguments(command: Command): void {
  const parse = command.parseOptions.bind(command);
  command.parseOptions = (words) => {
    const parsed = parse(words);
    const [at, word] = [words.lastIndexOf("--json"), command.getOptionValue("json")];
    // The parent has taken the command's name, and the arguments before the first flag.
    const taken = command.parent === null ? 0 : command.parent.args.length - 1 - words.length;
    const isLacking = taken + parsed.operands.length < command.registeredArguments.length;
    if (at < 0 || words[at + 1] !== word || !isLacking || command.getOptionValue("resume")) return parsed;
    const later = parsed.operands.filter((operand) => words.lastIndexOf(operand) > at + 1).length;
    command.setOptionValueWithSource("json", true, "cli");
    return { ...parsed, operands: parsed.operands.toSpliced(parsed.operands.length - later, 0, word) };
  };
}

/** The result, where `--json` asks for it: as one line, or into its file. */
export function printJson(value: unknown): void {
  writeAsItIs(() => writeJson?.(jsonOf(value ?? null)));
  draftJson(value ?? null);
}

/** Writes the file of `--json` ahead of a step that may be interrupted. */
export function draftJson(value: unknown): void {
  const file = jsonFile;
  if (file !== undefined) unlessDiskFull(() => writeOutput(file, jsonOf(value, 2)));
}

function jsonOf(value: unknown, indent?: number): string {
  const mask = masker();
  return `${JSON.stringify(mask ? mask.data(JSON.parse(JSON.stringify(value))) : value, null, indent)}\n`;
}

export function addVerboseOption(command: Command): Command {
  return command
    .option("-v, --verbose", "print the result of every check, and all that was not tested")
    .hook("preAction", () => {
      verbose = command.getOptionValue("verbose") === true;
    });
}

export function isVerbose(): boolean {
  return verbose;
}
