/**
 * The start and end of a command. Exit codes: 0 valid, 1 invalid, 2 unknown or vacuous, 254 usage error, 255 internal
 * error.
 */

import { stderr, stdout } from "node:process";
import { inspect, styleText } from "node:util";
import { type Command, CommanderError } from "commander";
import { lostWrite, reportLostWriteTo, tolerateFullDisk } from "../../cluster/full-disk.ts";
import { removeLeftovers } from "../../cluster/real/host/leftovers.ts";
import { isReportedByRun } from "../../core/result/assertions/stray.ts";
import { assertionMessage } from "../../core/result/assertions/thrown.ts";
import { CutShort } from "../../core/runtime/cutoff.ts";
import { UsageError } from "../../core/usage-error.ts";
import { Interrupted } from "../campaign/progress.ts";
import { UnfinishedStudy } from "../campaign/tune/too-few-runs.ts";
import { thrownByProject } from "../project/thrown.ts";
import { reportOmissionsTo } from "../run/best-effort.ts";
import { renderHeldReports } from "../run/held-reports.ts";
import { fileProblem } from "../store/file-errors.ts";
import { resetCommandState } from "./command-state.ts";
import { shortenHelp } from "./help.ts";
import { deferredSignal } from "./interrupt.ts";
import { noteSpellings } from "./options/options.ts";
import { heedRepeats } from "./options/repeated-flags.ts";
import { printable, warn } from "./output/terminal.ts";

const INVALID = 1;
const UNKNOWN = 2;
export const USAGE = 254;
const BROKEN = 255;
/** Characters kept at either end of a message that quotes a huge value. */
const KEPT = 3_000;

/**
 * Puts Commander's error and its suggestion on one line, with the command that shows more help. A flag that is spelled
 * alike may mean something else, so its description is quoted.
 */
function oneLine(command: Command, help: string): (text: string, write: (text: string) => void) => void {
  return (text, write) => {
    const complaint = text
      .trim()
      .replace(/^error: /, "")
      .replace(/\.?\n\(Did you mean ([^)]*)\)/, "; did you mean $1");
    const meant = command.options.find(({ long }) => complaint.endsWith(`did you mean ${long}?`));
    const meaning = meant === undefined ? "" : ` Its help says "${meant.description}"`;
    write(`${styleText("red", "faultline:")} ${complaint}${meaning} (see ${help})\n`);
  };
}

/** Makes a command and its subcommands report errors in one line, and show a short help. `path` is how it is called. */
function prepare(command: Command, path: string): void {
  command.exitOverride().configureOutput({ outputError: oneLine(command, `${path} --help`) });
  heedRepeats(command);
  noteSpellings(command);
  shortenHelp(command, path);
  for (const child of command.commands) prepare(child, `${path} ${child.name()}`);
}

/** Runs what the process was called with. */
export async function runProgram(root: Command): Promise<void> {
  resetCommandState();
  prepare(root, root.name());
  // On a full disk, one message stands for all the files that are missing.
  reportOmissionsTo((sentence) => lostWrite() === undefined && warn(sentence));
  reportLostWriteTo(warn);
  // A closed pipe (`| head`), a closed terminal or a full disk is no failure: the work continues, and its exit code holds.
  stdout.on("error", ignoreLostOutput);
  // An error on standard error cannot be reported anywhere.
  stderr.on("error", () => {});
  process.on("uncaughtException", (error) => isReportedByRun(error) || process.exit(failed(error)));
  process.on("exit", (code) => {
    if (code === STUCK)
      process.exitCode = broken("deadlock: the event loop is empty, but the command has not finished");
  });
  const code = await exitCode(root);
  const signalled = await deferredSignal();
  if (signalled !== undefined && signalled !== code) stderr.write("interrupted\n");
  // A violation outweighs a full disk. Any other verdict is followed by the error.
  const loss = code === 0 || code === UNKNOWN ? lostWrite() : undefined;
  process.exitCode = signalled ?? (loss === undefined ? code : failed(new UsageError(loss)));
}

async function exitCode(root: Command): Promise<number> {
  try {
    await root.parseAsync().finally(() => Promise.all([removeLeftovers(), renderHeldReports()]));
    return Number(process.exitCode ?? 0);
  } catch (error) {
    if (error instanceof CommanderError) {
      // Commander treats help and version as errors, but the user has asked for them.
      return error.exitCode === 0 ? 0 : USAGE;
    }
    return failed(error);
  }
}

function failed(error: unknown): number {
  if (error instanceof Interrupted) {
    stderr.write(`${error.message}\n`);
    return Number(error.cause);
  }
  // The run has printed its verdict, and the signal gives the exit code.
  if (error instanceof CutShort) return UNKNOWN;
  const message =
    error instanceof UsageError
      ? error.message
      : (fileProblem(error) ?? strayAssertion(error) ?? thrownByProject(error));
  if (message === undefined) return broken(error);
  const short = message.length > 2 * KEPT ? `${message.slice(0, KEPT)} … ${message.slice(-KEPT)}` : message;
  stderr.write(`${styleText("red", "faultline:")} ${short.split("\n").map(printable).join("\n")}\n`);
  return error instanceof UnfinishedStudy && error.violations.length > 0 ? INVALID : USAGE;
}

/** An assertion that fails before or after a run has no verdict to go into. */
function strayAssertion(error: unknown): string | undefined {
  const message = assertionMessage(error);
  return (
    message && `an assertion failed outside any operation or check: ${message}; await it inside an operation`
  );
}

function broken(error: unknown): number {
  stderr.write(`${styleText("red", "faultline: internal error:")} ${inspect(error)}\n`);
  return BROKEN;
}

function ignoreLostOutput(error: NodeJS.ErrnoException): void {
  if (!["EPIPE", "EIO", "ERR_STREAM_DESTROYED"].includes(error.code ?? ""))
    tolerateFullDisk(Object.assign(error, { path: "standard output" }));
}

/** Node's exit code for a top-level await that never settles. */
const STUCK = 13;
