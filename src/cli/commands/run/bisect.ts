/** `faultline bisect`: finds the commit that brought a finding. */
import { stderr } from "node:process";
import { Command } from "commander";
import { UsageError } from "../../../../core/usage-error.ts";
import { counted } from "../../../../reports/html/format.ts";
import { type Bisected, bisect } from "../../../bisect/bisect.ts";
import { keepBisection } from "../../../bisect/nights.ts";
import type { Step } from "../../../bisect/search.ts";
import { type Answer, type Field, fieldsOf } from "../../../campaign/output/layout.ts";
import { span, type Text } from "../../../campaign/output/summary.ts";
import { Repository } from "../../../checkout/repository.ts";
import { evidenceInWords } from "../../../findings/words.ts";
import { jobsOf } from "../../../flags/limits.ts";
import { locate } from "../../../flags/located.ts";
import { bestEffort } from "../../../run/best-effort.ts";
import { quote } from "../../../run/repeat-line.ts";
import { seconds } from "../../../settings/numbers.ts";
import { namesCommit } from "../../../store/bisection.ts";
import { shortHash } from "../../../store/commit.ts";
import { deferSignals, interruption } from "../../interrupt.ts";
import { allowOption, storeOption, systemOption } from "../../options/options.ts";
import { addTrialOptions, rangeOf, type TrialFlags } from "../../options/trial-flags.ts";
import { addJsonOption, printJson } from "../../output/output.ts";
import { printAnswer, printLines } from "../../output/summary.ts";
import { warn } from "../../output/terminal.ts";
import { context, project } from "../../project.ts";

interface Flags extends TrialFlags {
  readonly good?: string;
  readonly bad?: string;
  readonly build?: string;
  readonly jobs?: string;
  readonly timeout: string;
  readonly allow?: readonly string[];
  readonly store: string;
}

const EXAMPLES = `
It tests each commit in a temporary checkout, and leaves your files and refs as they are.
It runs only the finding's own script there, without the hunt of repro.

Examples:
  npx faultline bisect F-3fa9c1                  between the last green night and the red one
  npx faultline bisect F-3fa9c1 --good v1.4.0 --build "make server"

Exit codes: 0 it names the commit; 2 it gives a range, or no commit shows the finding.`;

const LABELS = {
  commit: span("valid", "FOUND"),
  range: span("unknown", "RANGE"),
  unknown: span("unknown", "CANNOT TELL"),
};
const STATES = {
  there: span("invalid", "there  "),
  gone: span("valid", "passes "),
  unknown: span("unknown", "skipped"),
};
/** How many files or commits the terminal lists. */
const MOST_LISTED = 12;

export function bisectCommand(): Command {
  const command = new Command("bisect")
    .description("find the commit that brought a finding")
    .argument("<finding>", "its id, as a suite or a hunt prints it")
    .option("--good <revision>", "a commit that should lack it (default: that of the night before)")
    .option("--bad <revision>", "a commit that has it (default: that of its first night, or HEAD)")
    .option(
      "--build <command>",
      "builds each commit (default: the system's build, or the script build of package.json)",
    )
    .option(
      "--jobs <count>",
      "worker threads for the cases that replace an outdated script (default: one per core)",
    )
    .option("--timeout <time>", "the limit for each build and each test of a commit", "2h");
  return addJsonOption(addTrialOptions(command, { seed: "", trials: "at most, for each commit", set: "" }))
    .addOption(systemOption())
    .addOption(allowOption())
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .action(async (name: string) => {
      process.exitCode = await bisectFinding(name, command);
    });
}

/** Resolves to the exit code. */
async function bisectFinding(name: string, command: Command): Promise<number> {
  const { good, bad, build, jobs: threads, timeout, store, set = [], allow = [] } = command.opts<Flags>();
  const { first: seed = 0, seeds: trials } = rangeOf(command);
  const timeoutSeconds = seconds("--timeout", timeout);
  if (timeoutSeconds === 0) throw new UsageError("--timeout: must be more than 0; write 60s, 5m or 1h");
  const jobs = threads === undefined ? undefined : jobsOf({ jobs: threads });
  const { record, given, keptOptions } = locate(name, store, set, context());
  const { id, headline } = record;
  const repository = Repository.around(".");
  const steps: Step[] = [];
  const onStep = (step: Step): void => {
    if (steps.push(step) === 1) printLines([[span("strong", id), ` ${headline}`]]);
    printLines(stepLines(step, repository));
  };
  deferSignals();
  const signal = interruption();
  const flags = { good, bad, build, jobs, store, set, allow, seed, trials, timeoutSeconds };
  const result = await bisect({
    ...flags,
    record,
    given,
    repository,
    project: project(),
    signal,
    warn,
    onStep,
  }).catch((error: unknown) => (signal.aborted ? undefined : Promise.reject(error)));
  if (signal.aborted) {
    stderr.write(
      `interrupted after ${counted(steps.length, "test")}; go on with: ${continuation(steps, repository)}\n`,
    );
    return signal.reason;
  }
  const state = result === undefined ? "unknown" : namesCommit(result.bisection) ? "commit" : "range";
  const { verdict, fields } = result
    ? resultOf(result, repository)
    : absenceOf(steps, repository, keptOptions);
  // An experiment with other settings says nothing of the nights.
  const [page] =
    (result &&
      set.length === 0 &&
      (await bestEffort("the pages", () => keepBisection(id, result.bisection, store)))) ||
    [];
  printLines([""]);
  printAnswer({ verdict: [LABELS[state], `  ${id} `, verdict], fields: [...fields, ["Report", page ?? ""]] });
  printJson({ id, headline, state, ...result?.bisection, steps, page });
  return state === "commit" ? 0 : 2;
}

/** This command line, between the commits that the steps have reached. */
function continuation(steps: readonly Step[], repository: Repository): string {
  const bad = steps.findLast(({ state }) => state === "there")?.commit;
  const good = steps.findLast(
    ({ state, commit }) => state === "gone" && bad && commit !== bad && repository.isAncestor(commit, bad),
  )?.commit;
  const words = process.argv.slice(2);
  const without = (flag: string, all: readonly string[]): string[] =>
    all.filter((word, i) => word.split("=")[0] !== flag && all[i - 1] !== flag);
  // An earlier --good may have proved to have the bug.
  const hasMoved = steps.filter(({ state }) => state === "there").length > 1;
  const kept = bad ? without("--bad", good || hasMoved ? without("--good", words) : words) : words;
  const bounds = [...(good ? ["--good", shortHash(good)] : []), ...(bad ? ["--bad", shortHash(bad)] : [])];
  return ["npx", "faultline", ...kept, ...bounds].map(quote).join(" ");
}

function stepLines(step: Step, repository: Repository): Text[] {
  const { commit, state, isFinal } = step;
  const line = ["  ", shortHash(commit), " ", STATES[state], " ", repository.subjectOf(commit)];
  return [
    [line, span("muted", `  (${isFinal && state === "gone" ? "confirming: " : ""}${answerInWords(step)})`)],
  ];
}

function answerInWords(step: Step): string {
  const { state, runs, counted: passes, needed, explored, why } = step;
  if (state === "there") return `run ${runs} fails`;
  if (state === "unknown") return `${why}${passes > 0 ? `; ${passes} of ${needed} passes have counted` : ""}`;
  if (explored === undefined) return `0 of ${passes} runs fail`;
  return evidenceInWords({ ...step, rate: { failed: 0, runs: 0 } });
}

function resultOf({ bisection, bounds }: Bisected, repository: Repository): Answer {
  const { commit, others } = bisection;
  const named = ({ hash, subject }: (typeof others)[number]): string => `${shortHash(hash)} ${subject}`;
  const evidence: Field = ["Script", [bounds.bad, ...bounds.good].map(at).join("; ")];
  if (namesCommit(bisection))
    return {
      verdict: ["came with commit ", span("strong", named(commit))],
      fields: [["Changed", someOf(commit.files, "file").join(", ")], evidence],
    };
  if (bounds.open === undefined)
    return {
      verdict: `came with one of ${others.length + 1} commits`,
      fields: [
        ...fieldsOf("Commit", someOf([commit, ...others].map(named), "commit")),
        evidence,
        ["Warning", "the commits between them could not be tested"],
      ],
    };
  const { step } = bounds.open;
  const end = repository.isShallow
    ? "this clone is shallow and has no earlier one; get the rest with git fetch --unshallow"
    : "it is the first commit, so the bug may be older than the repository, or in what it uses";
  return {
    verdict: `came with commit ${shortHash(commit.hash)} or an earlier one`,
    fields: [
      ["Commit", named(commit)],
      ["Warning", step ? at(step) : end],
      ["Next", step?.isFinal && step.counted > 0 ? `--trials ${2 * step.needed} allows more runs` : ""],
    ],
  };
}

function at(step: Step): string {
  return `at ${shortHash(step.commit)}, ${answerInWords(step)}`;
}

function absenceOf(steps: readonly Step[], { isDirty }: Repository, keptOptions = ""): Answer {
  const gone = steps.filter(({ state }) => state === "gone").map(({ commit }) => shortHash(commit));
  const skipped = steps.filter(({ state }) => state === "unknown");
  const fails = (start: string): boolean => skipped.some(({ why }) => why?.startsWith(start));
  const advice = fails("its packages")
    ? "make that command work in a fresh clone, and commit the lock file"
    : fails("it does not") && !(keptOptions && fails("it does not run: plan:"))
      ? "a checkout has only tracked files, their packages and .env; name a command that makes the rest with --build"
      : "name another commit that has it with --bad";
  return {
    verdict:
      gone.length > 0
        ? `does not show in its script at ${gone.join(" or ")}`
        : "was not bisected: no commit could be tested",
    fields: [
      ...fieldsOf("Skipped", skipped.map(at)),
      ["Warning", isDirty ? "only commits are tested, and your working tree has uncommitted changes" : ""],
      ["Settings", skipped.length > 0 ? keptOptions : ""],
      ["Next", advice],
    ],
  };
}

function someOf(lines: readonly string[], noun: string): readonly string[] {
  const rest = lines.length - MOST_LISTED;
  return rest > 0 ? [...lines.slice(0, MOST_LISTED), `and ${counted(rest, `more ${noun}`)}`] : lines;
}
