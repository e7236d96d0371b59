/** What the reference says of a command beyond its `--help`. */
import type { Notes } from "../markdown.ts";

export const COMMANDS: Notes = {
  init: "The kinds `store` and `application` say what the code in this folder is, and the other kinds create an example project. `init` does not replace your files, although it may add Faultline to your `package.json` and `package-lock.json`.",
  doctor: "With `--hosts`, the exit code is 254 if the machines cannot form a cluster.",
  repro:
    "For a finding or a saved scenario, `repro` [tests your fix](../debugging/findings.md). A built-in scenario [runs with its bug and with its fix](scenarios.md#with-the-bug-and-with-the-fix). A simulated run is replayed, and if its violation no longer shows, `repro` tests your fix. A run on real nodes, or a run that you change with `--seed`, `--set` or `--place`, is made again with the same settings.",
  up: "[Examine a cluster by hand](../guides/by-hand.md) shows the commands for the cluster. After Ctrl-C, `npx` itself may exit with 130, so use `down` where the exit code matters.",
  sweep:
    "In the simulator, each run picks random values for the settings and faults that you have not set. With `--guided`, the seed alone does not repeat a run, so give its `plan.json` to `run --plan`. Without `--faults`, `--pairs` uses all faults that destroy no data, and it lists the pairs whose two faults never took effect in the same valid run.",
  explore: "See [the guide to exploring](../guides/explore.md).",
  hunt: "See [the guide to hunts](../guides/hunt.md). A plan flag such as `--nodes 3` sets one value for all runs, but `--faults` lists the faults from which each run may pick.",
  suite: "See [the guide to suites](../guides/suites.md), and [the fields of a suite](plans.md#suite).",
  check:
    "See [Check a history from another tool](../guides/check.md). For a stored run, a checker that needs the cluster's internal state, such as `raft-invariants`, keeps the verdict that the run recorded.",
  preflight:
    "[The guide to `preflight`](../databases/preflight.md) explains the checks. Times need a unit here.",
  replay:
    "`--step`, `--at`, `--on` and `--inspect-port` start the [debugger](../debugging/replay.md), unless you also give `--exec`. An identical replay exits as the original run did, and a replay that differs exits with 1. With `--exec`, the exit code is that of your shell command.",
  shrink:
    "For a run on real nodes, `--shrink-budget` counts real time, and its default is 10 minutes. If none of the new real runs fails, the exit code is 2.",
  futures:
    "The command continues the failing run from several moments with other seeds, and writes how many of these runs fail into `futures.html` in the run's folder.",
  tune: "See [the guide to studies](../guides/tuning.md), and [the fields of a study](plans.md#study).",
  compare: "See [when a result counts as worse](statistics.md#comparing-two-stored-results).",
  compat: "See [the guide to upgrades](../guides/upgrades.md).",
  zoo: "A *start* is one search for a [planted bug](planted-bugs.md). The *controls* are the same tests without the bug, and those of the [equivalent mutants](planted-bugs.md#equivalent-mutants). The exit code is 1 if a control reports a violation, and 2 if no run of the controls is valid.",
};

const OF_SUMMARY = "those of the stored [`summary.json`](formats.md#the-files-of-a-night), and `page`";

/** The main fields that `--json` prints. */
export const JSON_FIELDS: Notes = {
  run: "those of `result.json`, and `headline`, `plan`, `directory`, `report` and `repeat`; `shrunk` has the same fields for the shrunk run",
  shrink: "those of `run`, for the shrunk run",
  sweep:
    "`validity`, `vacuous`, `seeds` (how many had each verdict), `findings` (the failing seeds, by failure), `tracked` (the findings with their ids), `unreached` (coverage points), and `run` and `shrunk` for the first failure",
  hunt: `${OF_SUMMARY}; a hunt that is aimed at a planted bug has the fields of \`sweep\`, and \`--all\` prints an array of these`,
  suite: OF_SUMMARY,
  tune: "`study`, `answer`, `rated` and [others](formats.md#the-result-of-a-study)",
  zoo: "`rows`, `controls`, `score`",
  futures: "`failure`, `moments`, `happenings`, `page`",
  check: "`validity`, `about`, `verdicts`",
  replay: "`identical`, `events`, `difference`, `result`",
  repro:
    '`scenario` and `forms` for a built-in scenario; for a fix, `presence` (`"gone"` means `NOT REPRODUCED`), `hunt` or else `whyNoHunt`, and `newFailure` if the violation has another name than the bug had',
  doctor: "`machine`, `features`, `systems`; with `--hosts`, `hosts` and `cluster`",
  preflight: "`status`, `summary`, `cluster`, `checks`",
};
