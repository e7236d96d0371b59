/** The main fields of stored results. */
import type { Notes } from "../markdown.ts";

export const SUMMARY: Notes = {
  state: "the verdict, which is `valid` only if all `declarations` have held",
  commit: "the commit that was tested",
  overrides: "the flags that overrode the suite's file",
  cells:
    "the result of each test; `retried` lists the real runs that were repeated because they decided nothing",
  declarations:
    "each test, limit and finding, with its `result`: `held`, `broken` or `not checked`; the last two have a `why`, and the last also has a `step`",
  tracked:
    'the findings with their ids; a passing finding has `"state": "gone"`, and a finding that has come back has the field `regressed`',
  scripts: "how many runs each passing script has passed",
  unsaved: "the findings that are not saved in the repository",
  findings:
    "the failing runs, grouped by the name of their violation; the findings with ids are in `tracked`",
  methods: "for each metric, the version of the method that measured it",
  trend: "the slowdowns, what was compared, and the `references` of the limits",
  unreadable: "the stored findings and unfinished nights that could not be read",
};

export const CONCLUSION: Notes = {
  answer: "the answer to the study's question",
  rated: "the results of each configuration, with the fields of the next table",
  outOfTime: "if the budget ran out, the runs that are `done` and `needed`, and the `secondsPerRun`",
  skipped: "the impossible configurations, each with its reason",
  confirmation: "what `--confirm` measured on real nodes",
  vacuous: "the varied settings that had no effect",
  beyondSimulator: "why real nodes may give another answer",
  remarks: "the warnings about the load",
};

export const RATED: Notes = {
  standing:
    "the [rating](statistics.md#ratings); *equivalent* is spelled `as good`, the best mean has `best` even while the study is undecided, and `measured` stands for a configuration that the study does not rank",
  keepsLimits: "whether the configuration keeps all limits; missing if that is undecided",
  openLimits: "the limited metrics for which that is undecided",
  unreachedLimits: "the faults whose limit on CPU time or bandwidth never throttled a node",
  comparison:
    "the comparison with the best configuration; `comparison.verdict` is `better`, `worse`, `equivalent` or `undecided`",
  lowerBounds: 'the metrics whose values say "at least" or "over the timeout"',
  faults: "the faults that took effect",
  commonestError: "the error that most of the unserved requests got",
  differences: "the other metrics in which the configuration is clearly `better` or `worse` than the best",
  changes:
    "without a goal or limits, how each metric compares with the first configuration: `worse`, `better`, `no worse`, `undecided` or `unmeasured`",
  server: "the system, its version, and its settings in the server's own terms",
};
