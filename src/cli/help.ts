/** The help. It fits one screen, and shows what most people need; `--help --all` shows everything. */
import { type Command, Help, type Option } from "commander";
import { AliasOption } from "./options/options.ts";

const WIDTH = 100;

/** The commands of the first screen. Their descriptions are here, so that this screen loads none of them. */
export const MAIN_COMMANDS: ReadonlyMap<string, string> = new Map([
  ["demo", "watch Faultline find a planted bug in its built-in Raft key-value store"],
  ["init", "set up tests for the code in this folder, or create an example project"],
  ["run", "run one test: start a cluster, inject faults, and check what the clients saw"],
  ["hunt", "search for bugs by running many tests with different workloads, faults and settings"],
  ["suite", "run all tests of a suite file, and report which bugs are new and which were seen before"],
  ["repro", "reproduce a failure, or check whether your change has fixed it"],
  ["tune", "measure several configurations under the same load and faults, and recommend one"],
  ["report", "write the results of a run, suite, hunt or study as one HTML file that you can send"],
]);

const OF_TRIALS = "system place seed trials budget set";
const OF_RESULTS = "page open json";

/** The flags that most people need, of the commands that have too many to list, in the order of the help. */
const MAIN_FLAGS: { readonly [command: string]: string } = {
  run: `workload faults nodes duration plan bug keep ${OF_TRIALS} ${OF_RESULTS} verbose`,
  sweep: `workload faults nodes duration plan no-swarm keep-going jobs ${OF_TRIALS} ${OF_RESULTS}`,
  explore: `workload faults keep-going jobs ${OF_TRIALS} ${OF_RESULTS}`,
  hunt: `workload faults keep-going jobs blind ${OF_TRIALS} ${OF_RESULTS}`,
  suite: `jobs resume store ${OF_TRIALS} ${OF_RESULTS}`,
  tune: `margin confirm jobs ${OF_TRIALS} ${OF_RESULTS}`,
  zoo: `blind require jobs ${OF_TRIALS} ${OF_RESULTS}`,
  repro: `save only keep system place seed trials budget no-hunt set inspect ${OF_RESULTS} verbose`,
  replay: "inspect step at coverage system allow json",
  shrink: `shrink-budget system allow store verbose ${OF_RESULTS}`,
  check: `workload model consistency budget system ${OF_RESULTS}`,
  report: "workload model around system page open",
  doctor: "all hosts system json",
  preflight: `endpoints cluster cacert cert key user read-only ${OF_RESULTS}`,
  test: `bin workload node-count time-limit rate latency nemesis ${OF_TRIALS} page open`,
  start: `name data-dir listen-client-urls advertise-client-urls listen-peer-urls initial-advertise-peer-urls initial-cluster initial-cluster-state config-file`,
};

/** Shortens only what is printed, so that a misspelled name is still matched against all commands and flags. */
export function shortenHelp(command: Command, path: string): void {
  command.configureOutput({ getOutHelpWidth: widthOf("stdout"), getErrHelpWidth: widthOf("stderr") });
  command.configureHelp({
    ...command.configureHelp(),
    formatHelp: (_, whole) =>
      process.argv.includes("--all") ? format(command, whole) : brief(command, path, whole),
  });
}

function widthOf(stream: "stdout" | "stderr"): () => number {
  return () => Math.min(WIDTH, process[stream].columns || WIDTH);
}

function format(command: Command, help: Help): string {
  return Help.prototype.formatHelp.call(help, command, help);
}

function brief(command: Command, path: string, whole: Help): string {
  const main = MAIN_FLAGS[command.name()]?.split(" ");
  const isMain = (option: Option): boolean =>
    main?.includes(option.name()) ?? !(option instanceof AliasOption);
  const [allOptions, allCommands] = [whole.visibleOptions(command), whole.visibleCommands(command)];
  const isRoot = command.parent === null;
  const rank = (option: Option): number => main?.indexOf(option.name()) ?? 0;
  const options = isRoot ? [] : allOptions.filter(isMain).sort((a, b) => rank(a) - rank(b));
  const commands = allCommands.filter((each) => !isRoot || MAIN_COMMANDS.has(each.name()));
  const short: Partial<Help> = {
    visibleOptions: () => options,
    visibleCommands: () => commands,
    ...(isRoot && { subcommandTerm: (each) => each.name() }),
  };
  const text = format(command, Object.assign(Object.create(whole), short));
  if (options.length === allOptions.length) return text;
  const others = allCommands.flatMap((each) => (commands.includes(each) ? [] : each.name()));
  const list = whole.boxWrap(`Other commands: ${others.sort().join(", ")}`, whole.helpWidth ?? WIDTH);
  return `${text}\n${others.length > 0 ? `${list}\n` : ""}All ${isRoot ? "commands" : "flags"}: npx ${path} --help --all\n`;
}
