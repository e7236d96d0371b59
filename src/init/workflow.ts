/**
 * The GitHub Actions workflow that runs a project's suite every night. Anybody could publish a package named
 * `faultline`, so no step may ask a registry for that name, not even when the project's own copy is missing.
 */
import {
  COMMANDS,
  type ManagerName,
  type PackageManager,
  packageManager,
} from "../project/package-manager.ts";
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

/** Unlike `npm ci`, these complete a lock file that is missing or behind. */
const INSTALLATIONS: { readonly [name in ManagerName]: string } = {
  npm: "npm install",
  pnpm: "pnpm install --no-frozen-lockfile",
  yarn: "YARN_ENABLE_IMMUTABLE_INSTALLS=false yarn install",
};

// biome-ignore lint/suspicious/noTemplateCurlyInString: GitHub expands this expression.
const SUITE = "suite suite.yaml --budget 1h --seed ${{ github.run_number }}0000";

/** Returns the commands that install the package manager at the project's version. */
function managerCommands({ name, isPinned, version }: PackageManager): readonly string[] {
  // Node has no Corepack of its own from 25 on.
  if (isPinned) return ["npm install --global corepack", `corepack enable ${name}`];
  if (version === undefined) return name === "npm" ? [] : [`npm install --global ${name}`];
  // The package yarn is Yarn 1.
  const isBerry = name === "yarn" && Number.parseInt(version, 10) > 1;
  return [`npm install --global ${isBerry ? "@yarnpkg/cli-dist" : name}@${version}`];
}

/** Each of these fails if Faultline is not installed, whereas `npx faultline` would download a package of that name. */
function suiteCommand(name: ManagerName, isDeclared: boolean): string {
  if (name === "npm") return `npm exec --call "faultline ${SUITE}"`;
  // Beside another package manager, npm installs a copy that package.json does not name globally.
  return `${isDeclared ? COMMANDS[name] : "faultline"} ${SUITE}`;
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
    ...managerCommands(manager),
    INSTALLATIONS[manager.name],
    ...[installation, build].flatMap((line) => (line ? JSON.stringify(line) : [])),
  ];
  return `name: faultline
on:
  schedule: [{ cron: "0 2 * * *" }]
  workflow_dispatch:
jobs:
  nightly:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { ${node}, package-manager-cache: false }
${preparation}${commands.map((line) => `      - run: ${line}\n`).join("")}      # Results of earlier nights show when a finding first appeared.
      - uses: actions/cache/restore@v5
        with: { path: "store/suites\\nstore/findings\\nstore/corpus", key: "suites-\${{ github.run_id }}-\${{ github.run_attempt }}", restore-keys: suites- }
      - run: rm -f store/suites/*/*/trials.jsonl # of earlier nights, only the summaries are needed
      # This starts only the Faultline that is installed above, and never downloads a package of that name.
      - run: ${suiteCommand(manager.name, installation === undefined)}
      - uses: actions/cache/save@v5
        if: always()
        with: { path: "store/suites\\nstore/findings\\nstore/corpus", key: "suites-\${{ github.run_id }}-\${{ github.run_attempt }}" }
      # To repeat or accept a finding on your machine, download this artifact into store/.
      - uses: actions/upload-artifact@v7
        if: always()
        with: { name: store, path: store }
`;
}
