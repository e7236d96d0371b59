/**
 * The GitHub Actions workflow that runs a project's suite every night, and compares each pull request with its target.
 * Anybody could publish a package named `faultline`, so no step may ask a registry for that name, not even when the
 * project's own copy is missing.
 */
import {
  COMMANDS,
  INSTALLATIONS,
  type ManagerName,
  managerInstallation,
  packageManager,
} from "../project/package-manager.ts";
import { quote } from "../run/repeat-line.ts";
import { nodeVersion } from "./node-version.ts";

export const WORKFLOW = ".github/workflows/faultline.yml";

export interface WorkflowParts {
  /** Steps that come before the installation of the project's packages, as lines of YAML. */
  readonly preparation?: string | undefined;
  /** A command that installs Faultline, if the project's own packages do not include it. */
  readonly installation?: string | undefined;
  /** A command that builds the project. */
  readonly build?: string | undefined;
}

// biome-ignore lint/suspicious/noTemplateCurlyInString: GitHub expands this expression.
const SUITE = "suite suite.yaml --budget 1h --seed ${{ github.run_number }}0000";
const AGAINST = "suite suite.yaml --against HEAD~1";

/**
 * GitHub evicts a cache after a week without use, or sooner if space is short. This script takes the newest results
 * that the cache or an artifact has. It skips the runs of pull requests, since anybody can start those.
 */
const RECOVERY = `own='.[] | select(.event | startswith("pull_request") | not) | .databaseId'
runs=$(gh run list --workflow "$GITHUB_WORKFLOW" --branch "$GITHUB_REF_NAME" --json databaseId,event --jq "$own") || runs=
for run in $runs; do
  case "$CACHED" in "suites-$run-"*) break ;; esac
  gh run download "$run" --name store --dir "$RUNNER_TEMP/$run" || continue
  mkdir -p store
  for part in suites findings corpus; do
    if [ -d "$RUNNER_TEMP/$run/$part" ]; then rm -rf "store/$part"; mv "$RUNNER_TEMP/$run/$part" store/; fi
  done
  echo "::warning::The cache lacks the last night, so the earlier results come from the artifact of run $run."
  break
done
# Pull requests count as runs too, so the first night may have any number.
if [ ! -d store/suites ] && [ "$GITHUB_RUN_NUMBER" != 1 ] && [ "$runs" != "$GITHUB_RUN_ID" ]; then echo lost=true >> "$GITHUB_OUTPUT"; fi
# Only an unfinished night still needs its trials.
for summary in store/suites/*/*/summary.json; do rm -f "$(dirname "$summary")/trials.jsonl"; done`;

const LOST =
  "The memory of earlier nights is gone: neither the cache nor an artifact has their results. " +
  "This night has not tested their open findings, and has set new baselines for slowdowns.";

/** Each of these fails if Faultline is not installed, whereas `npx faultline` would download a package of that name. */
function faultlineCommand(words: string, name: ManagerName, isDeclared: boolean): string {
  if (name === "npm") return `npm exec --call "faultline ${words.replace(/["$`\\](?!\{\{)/g, "\\$&")}"`;
  // Beside another package manager, npm installs a copy that package.json does not name globally.
  return `${isDeclared ? COMMANDS[name] : "faultline"} ${words}`;
}

/** Returns the workflow for the project in `folder`. Throws UsageError. */
export function workflow(
  { preparation = "", installation, build }: WorkflowParts,
  folder: string = process.cwd(),
): string {
  const manager = packageManager(folder);
  const node = Object.entries(nodeVersion(folder)).map(
    ([name, value]) => `${name}: ${JSON.stringify(value)}`,
  );
  const commands = [
    ...managerInstallation(manager),
    INSTALLATIONS[manager.name],
    ...[installation, build].flatMap((line) => (line ? JSON.stringify(line) : [])),
  ];
  const setup = `      - uses: actions/setup-node@v6
        with: { ${node}, package-manager-cache: false }
${preparation}${commands.map((line) => `      - run: ${line}\n`).join("")}`;
  const faultline = (words: string): string =>
    faultlineCommand(words, manager.name, installation === undefined);
  return `name: faultline
on:
  schedule: [{ cron: "0 2 * * *" }]
  workflow_dispatch:
  pull_request:
permissions: { actions: read, contents: read, packages: read }
# Each night builds on the results of the night before, so two nights must not overlap.
concurrency: faultline-\${{ github.ref }}
jobs:
  nightly:
    if: github.event_name != 'pull_request'
    runs-on: ubuntu-latest
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v6
${setup}      # The results of earlier nights hold the open findings and the baselines of slowdowns.
      - uses: actions/cache/restore@v5
        id: cache
        with: { path: "store/suites\\nstore/findings\\nstore/corpus", key: "suites-\${{ github.run_id }}-\${{ github.run_attempt }}", restore-keys: suites- }
      - name: Restore the earlier nights from an artifact if the cache lacks them
        id: memory
        env: { GH_TOKEN: "\${{ github.token }}", CACHED: "\${{ steps.cache.outputs.cache-matched-key }}" }
        run: |
${RECOVERY.replace(/^/gm, " ".repeat(10))}
      # This starts only the Faultline that is installed above, and never downloads a package of that name.
      - run: ${faultline(SUITE)}
        timeout-minutes: 120 # less than the limit of the job, so that the results are still saved
      - uses: actions/cache/save@v5
        if: always()
        with: { path: "store/suites\\nstore/findings\\nstore/corpus", key: "suites-\${{ github.run_id }}-\${{ github.run_attempt }}" }
      # To repeat or accept a finding on your machine, download this artifact into store/.
      - uses: actions/upload-artifact@v7
        if: always()
        with: { name: store, path: store, retention-days: 30 }
      - name: Fail once if the earlier nights are lost
        if: always() && steps.memory.outputs.lost
        run: |
          message="${LOST}"
          echo "$message" >> "$GITHUB_STEP_SUMMARY"
          echo "::error::$message"
          exit 1
  # This job fails if a pull request brings a new bug or a slowdown, or if that cannot be decided. Its summary has the result.
  pull-request:
    if: github.event_name == 'pull_request'
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      # GitHub checks out the merge of the pull request, whose first parent, HEAD~1, is the target branch.
      - uses: actions/checkout@v6
        with: { fetch-depth: 2, persist-credentials: false }
${setup}      - run: ${build ? JSON.stringify(faultline(`${AGAINST} --build ${quote(build)}`)) : faultline(AGAINST)}
        timeout-minutes: 75
      - uses: actions/upload-artifact@v7
        if: always()
        with: { name: store, path: store, retention-days: 7 }
`;
}
