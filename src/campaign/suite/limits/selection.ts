/**
 * Whether a commit says which code a test has run. Its trials record what they have started or loaded from outside the
 * repository. The project's own code may also pick code in ways that leave no such record, so some settings and variables
 * are assumed to select code too.
 */
import { unlessThrown } from "../../../../core/attempt.ts";
import { withoutSecrets } from "../../../../core/secrets/declared.ts";
import { builtins, systemOf } from "../../../registry.ts";
import { schemaOf } from "../../../run/gate/declarations.ts";
import { guardedValues, type Leaf, leavesOf } from "../../../run/gate/guarded-values.ts";
import { OF_TERMINAL } from "../../../run/outside/variables.ts";
import { layered, type Settings } from "../../../settings/spellings.ts";
import type { SuiteDirectory } from "../directory.ts";
import { settingsSetBy } from "../overrides.ts";
import { canonicalJson } from "../readings.ts";
import type { SuiteSession } from "../session.ts";
import { type Cell, cellsOf } from "../suite.ts";
import type { Evidence } from "./evidence.ts";

export interface Selection {
  /** What selects the code under test from outside the repository, if anything does. It completes "no commit says". */
  readonly outside: string | undefined;
  /** Whether a night with these flags has tested the same as tonight, apart from the code. */
  isAlike(flags: readonly string[] | undefined): boolean;
}

/** The last word of a name such as `imageTag` or `KV_VERSION`. The gate lets a number or a choice pass, whatever its name. */
const NAMES_CODE =
  /(^|_)(image|tag|version|release|revision|commit|sha|build|bin|binary|executable|jar|module)$/;

/** The names of the variables that may have changed the runs of the night. */
function variablesIn({ variables = {} }: SuiteDirectory): readonly string[] {
  return Object.keys(variables).filter((name) => !OF_TERMINAL.test(name));
}

export function selectionOf(
  { id, plan }: Cell,
  night: SuiteDirectory,
  { project, commits }: SuiteSession,
  { code, isBuilt }: Pick<Evidence, "code" | "isBuilt">,
): Selection {
  const { suite, origin, overrides } = night;
  const system = systemOf(plan, project);
  const names = new Set(code.filter((each) => !isBuilt(each)).flatMap(({ name }) => partsOf(name)));
  const isInName = (value: unknown): boolean => names.has(String(value));
  const selecting = (settings: Settings): readonly string[] =>
    Object.entries(layered([settings])).flatMap(([field, all]) => {
      // Faultline puts the code of each side on the hosts of `ssh` itself.
      const rule = field === "ssh" ? undefined : schemaOf(field, plan, project);
      const options = rule?.guardsSwitches === false ? leavesOf(all, [field]) : [];
      return [
        ...(rule ? guardedValues(all, [field], { ...rule, guardsSwitches: false }) : []),
        ...options.filter((option) => isNamedAsCode(option) || isInName(option.value)),
      ].map(({ path }) => path.join("."));
    });
  const byFlags = selecting(settingsSetBy(overrides, system));
  const isCommitted = origin !== undefined && commits?.tracks(origin) !== false;
  const written = isCommitted ? undefined : cellsOf(suite, () => {}).find((cell) => cell.id === id);
  const isOfSystem = (path: string): boolean =>
    project.systems.every((other) => other === system || !path.startsWith(`${other.name}.`));
  const isOwn = !builtins.systems.includes(system);
  const variables = (isOwn ? variablesIn(night) : []).filter(
    (name) => isNamedAsCode({ path: [name] }) || isInName(process.env[name]),
  );
  const [outside] = [
    ...(plan.place === "attached" ? ["what an attached cluster runs"] : []),
    ...byFlags.filter(isOfSystem).map((path) => `which code --set ${path} selects`),
    ...selecting({ ...written?.plan }).map((path) => `which code ${path} selects in an uncommitted suite`),
    ...variables.map((name) => `which code the variable ${name} selects`),
    ...code
      .filter((each) => !each.isDependency && !isBuilt(each))
      .map(({ kind, name }) => `which code the ${kind} ${name} has`),
  ];
  // The backend of a test is stored with its figures, so `--place` need not be equal.
  const experimentOf = (flags: readonly string[] = []): string =>
    canonicalJson([
      flags.filter((flag) => !/^--(set|place) /.test(flag)),
      Object.fromEntries(
        Object.entries(settingsSetBy(withoutSecretFlags(flags), system)).filter(
          ([path]) => !byFlags.includes(path),
        ),
      ),
    ]);
  return { outside, isAlike: (flags) => unlessThrown(() => experimentOf(flags)) === experimentOf(overrides) };
}

/** A file of figures is committed, so it records no flag that has a secret. */
export function withoutSecretFlags(flags: readonly string[] = []): readonly string[] {
  return flags.filter((flag) => withoutSecrets(flag) === flag);
}

function isNamedAsCode({ path, value }: Pick<Leaf, "path"> & Partial<Leaf>): boolean {
  const name = String(path.at(-1)).replace(/(?<=[a-z])(?=[A-Z])/g, "_");
  return typeof value !== "boolean" && NAMES_CODE.test(name.toLowerCase());
}

/** The values that a setting may have added to the name of a program or an image, such as a tag or a version. */
function partsOf(name: string): readonly string[] {
  const parts = [name, ...name.split(/[/:@]/), ...name.split(/[/:@-]/)].filter(Boolean);
  return [...parts, ...parts.map((part) => part.replace(/^v(?=\d)/, ""))];
}
