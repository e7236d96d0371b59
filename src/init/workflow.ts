/**
 * The GitHub Actions workflow that runs a project's suite every night, and compares each pull request with its target.
 * Anybody could publish a package named `faultline`, so no step may ask a registry for that name, not even when the
 * project's own copy is missing.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { plainTextOf } from "../../cluster/files.ts";
import { upwards } from "../../cluster/services/start/packages.ts";
import {
  COMMANDS,
  INSTALLATIONS,
  type ManagerName,
  managerInstallation,
  packageManager,
} from "../project/package-manager.ts";
import { quote } from "../run/repeat-line.ts";
import { git } from "../store/git/work-tree.ts";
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

// biome-ignore lint/suspicious/noTemplateCurlyInString: GitHub and the shell expand these expressions.
const SUITE = "suite suite.yaml --budget ${BUDGET_MINUTES:-60}m --seed ${{ github.run_number }}000000000";
const AGAINST = "suite suite.yaml --against HEAD~1";
/**
 * An upload makes a folder of the link `latest`. Unpacking that folder would write through a user's own link, over a run.
 * The nodes' data stays behind, since a node may keep a secret in a form that no mask finds, such as a compressed one.
 */
const UPLOADED = JSON.stringify("store\n!store/latest\n!store/*/*/members/*/*");

/** An expression of GitHub cannot add, and the timeout of a job can use only the outputs of another job. */
const LIMITS = `{
  echo "step=$((BUDGET_MINUTES + 60))"
  echo "job=$((BUDGET_MINUTES + 90))"
} >> "$GITHUB_OUTPUT"`;

/**
 * GitHub evicts a cache after a week without use, and hides it from a new default branch. This script adds the results of
 * the newest night, unless the cache has them. A schedule runs on the default branch of its time, so the branches of
 * scheduled runs count too. The runs of pull requests do not, since anybody can start those.
 */
const RECOVERY = `# shellcheck disable=SC2016
nights='map(select(.event | startswith("pull_request") | not))
  | ([env.GITHUB_REF_NAME] + map(select(.event == "schedule").headBranch)) as $branches
  | .[] | select(IN(.headBranch; $branches[])) | .databaseId'
runs=$(gh run list --workflow "$GITHUB_WORKFLOW" --limit 1000 --json databaseId,event,headBranch --jq "$nights") || [ -n "$CACHED" ]
for run in $runs; do
  case "$CACHED" in "suites-$run-"*) break ;; esac
  gh run download "$run" --name store --dir "$RUNNER_TEMP/$run" || continue
  mkdir -p store
  for part in suites findings corpus; do
    if [ -d "$RUNNER_TEMP/$run/$part" ]; then cp -R "$RUNNER_TEMP/$run/$part" store/; fi
  done
  echo "The cache lacks the last night, so its results come from the artifact of run $run."
  break
done
if [ ! -d store/suites ] && [ "$runs" != "$GITHUB_RUN_ID" ]; then
  message="Neither the cache nor an artifact has the earlier nights. This night tests only the bugs that are saved in the repository."
  echo "::warning::$message"
  echo "$message" >> "$GITHUB_STEP_SUMMARY"
fi
# Only an unfinished night still needs its trials.
for summary in store/suites/*/*/summary.json; do rm -f "$(dirname "$summary")/trials.jsonl"; done`;

function script(lines: string): string {
  return `run: |\n${lines.replace(/^/gm, " ".repeat(10))}`;
}

/** Any folder may have attributes of its own. */
function usesLfs(top: string): boolean {
  const words = ["ls-files", "-z", "--cached", "--others", "--exclude-standard", ":(glob)**/.gitattributes"];
  return [".gitattributes", ...(git(top, words).stdout ?? "").split("\0")].some((name) =>
    /\bfilter=lfs\b/.test(plainTextOf(join(top, name)) ?? ""),
  );
}

/** A comparison builds an earlier commit, which needs its history, its tags, and its own submodules and large files. */
function checkout(folder: string, isTrusted: boolean): string {
  const top = upwards(folder).find((each) => existsSync(join(each, ".git"))) ?? folder;
  const hasLfs = usesLfs(top);
  const inputs = [
    "fetch-depth: 0",
    ...(existsSync(join(top, ".gitmodules")) ? ["submodules: recursive"] : []),
    // Git LFS needs the credentials to download the files of the earlier commit.
    ...(hasLfs ? ["lfs: true"] : isTrusted ? [] : ["persist-credentials: false"]),
  ];
  return `      - uses: actions/checkout@v6\n        with: { ${inputs.join(", ")} }\n`;
}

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
  const timeout = (of: "job" | "step"): string =>
    `timeout-minutes: \${{ fromJSON(needs.limits.outputs.${of}) }}`;
  return `name: faultline
on:
  schedule: [{ cron: "0 2 * * *" }]
  workflow_dispatch:
  pull_request:
env:
  # How long each night tests. All timeouts follow from this value. On GitHub's own runners, it can be at most 270.
  BUDGET_MINUTES: 60
permissions: { actions: read, contents: read, packages: read }
# Each night passes its bugs on to the next, so two nights must not overlap.
concurrency: faultline-\${{ github.ref }}
jobs:
  # The step that tests ends before its job does, so that the results are still saved.
  limits:
    runs-on: ubuntu-latest
    outputs: { step: "\${{ steps.minutes.outputs.step }}", job: "\${{ steps.minutes.outputs.job }}" }
    steps:
      - id: minutes
        ${script(LIMITS)}
  nightly:
    if: github.event_name != 'pull_request'
    needs: limits
    runs-on: ubuntu-latest
    ${timeout("job")}
    steps:
${checkout(folder, true)}${setup}      # The results of earlier nights hold the bugs that are not yet saved in the repository.
      - uses: actions/cache/restore@v5
        id: cache
        with: { path: "store/suites\\nstore/findings\\nstore/corpus", key: "suites-\${{ github.run_id }}-\${{ github.run_attempt }}", restore-keys: suites- }
      - name: Restore the earlier nights from an artifact if the cache lacks them
        id: memory
        env: { GH_TOKEN: "\${{ github.token }}", CACHED: "\${{ steps.cache.outputs.cache-matched-key }}" }
        ${script(RECOVERY)}
      # Each night has a billion seeds of its own, and repeating a night repeats its seeds.
      # This starts only the Faultline that is installed above, and never downloads a package of that name.
      - run: ${faultline(SUITE)}
        ${timeout("step")}
      - uses: actions/cache/save@v5
        if: always()
        with: { path: "store/suites\\nstore/findings\\nstore/corpus", key: "suites-\${{ github.run_id }}-\${{ github.run_attempt }}" }
      # To repeat or save a finding on your machine, download this artifact into store/.
      - uses: actions/upload-artifact@v7
        if: always()
        with: { name: store, path: ${UPLOADED}, retention-days: 30, overwrite: true }
  # This job fails if a pull request brings a new bug or a slowdown, or if that cannot be decided. Its summary has the result.
  pull-request:
    if: github.event_name == 'pull_request'
    needs: limits
    runs-on: ubuntu-latest
    ${timeout("job")}
    steps:
      # GitHub checks out the merge of the pull request, whose first parent, HEAD~1, is the target branch.
${checkout(folder, false)}${setup}      - run: ${build ? JSON.stringify(faultline(`${AGAINST} --build ${quote(build)}`)) : faultline(AGAINST)}
        ${timeout("step")}
      - uses: actions/upload-artifact@v7
        if: always()
        with: { name: store, path: ${UPLOADED}, retention-days: 7, overwrite: true }
`;
}
