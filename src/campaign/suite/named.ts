/** The suite that a name or a file stands for. */
import { UsageError } from "../../../core/usage-error.ts";
import { builtins, type Registry, systemOf, workloadsFor } from "../../registry.ts";
import { defaultPlace, withSystem } from "../../run/resolve.ts";
import { layered } from "../../settings/spellings.ts";
import { currentSuite } from "../../store/migrations/plans.ts";
import { readNamed } from "../../store/settings-file.ts";
import { builtinSuiteFor, builtinSuites } from "./builtin.ts";
import { isolationSuite } from "./isolation.ts";
import { withScenariosRead } from "./scenarios.ts";
import { parseSuite, type Suite, type SuiteInput } from "./suite.ts";

export interface SuiteChoices {
  /** The system to test, instead of the suite's. */
  readonly system?: string | undefined;
  /** Plan fields by their path, such as `place`, which override the suite's `base`. */
  readonly settings?: Suite["base"] | undefined;
  /** An offset that is added to every seed. */
  readonly first?: number | undefined;
}

export function isSuiteFile(given: string): boolean {
  return builtinSuites.every(({ name }) => name !== given);
}

/** Nobody can edit the file of another commit, so that file is migrated like stored data. Throws UsageError. */
export function suiteOf(
  given: string | SuiteInput,
  choices: SuiteChoices,
  project: Registry,
  isOfOtherCommit = false,
): Suite {
  const { system, first = 0, settings = {} } = choices;
  const builtin = builtinSuites.find(({ name }) => name === given);
  const written = (): unknown => {
    if (typeof given !== "string") return given;
    const fields = readNamed("suite", given, builtinSuites, "a name and matrices");
    return isOfOtherCommit ? currentSuite(Object(fields)) : fields;
  };
  const suite = parseSuite(
    builtin === undefined ? written() : fitted(builtin, system, settings.place, project),
    typeof given === "string" ? given : "suite",
  );
  const file = typeof given === "string" ? given : undefined;
  const base = builtin === undefined ? withSystem(suite.base, system, project) : suite.base;
  return {
    ...suite,
    base:
      Object.keys(settings).length === 0 ? base : (layered([base, settings], suite.name) as Suite["base"]),
    matrices: suite.matrices.map((matrix) => ({
      ...withScenariosRead(matrix, file),
      first: matrix.first + first,
    })),
  };
}

function fitted(
  builtin: SuiteInput,
  named: string | undefined,
  place: unknown,
  project: Registry,
): SuiteInput {
  const system = systemOf({ system: named }, project);
  const backend = project.backends.find(({ name }) => name === (place ?? defaultPlace(system, project)));
  const isReal = backend?.deterministic !== true;
  if (builtin.name === "isolation") {
    if (system.clients.transaction !== undefined) return isolationSuite([system]);
    if (named === undefined) return builtin;
    throw new UsageError(
      `suite isolation needs the client transaction, which system ${system.name} lacks; add it to its clients, or leave --system out`,
    );
  }
  if (system === systemOf({}, builtins) && !isReal)
    return { ...builtin, base: withSystem(builtin.base ?? {}, named, project) };
  const workloads = workloadsFor(system, project)
    .filter((each) => each.swarm?.weight !== 0 && backend?.refuses?.(each, system) === undefined)
    .map((each) => each.name);
  return builtinSuiteFor(builtin.name, system.name, { workloads, swarm: !isReal });
}
