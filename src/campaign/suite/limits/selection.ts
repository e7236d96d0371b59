/**
 * What a night is given besides its commit. A checkout of the reference would get the same flags and variables, so if they
 * select the code under test, both sides would run the same code.
 */
import type { Image } from "../../../../cluster/docker/definition.ts";
import { unlessThrown } from "../../../../core/attempt.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { withoutSecrets } from "../../../../core/secrets/declared.ts";
import { optionsOf } from "../../../../core/system.ts";
import type { SystemDefinition } from "../../../../systems/define.ts";
import { parsePlan } from "../../../../systems/plan.ts";
import { builtins, systemOf } from "../../../registry.ts";
import { schemaOf } from "../../../run/gate/declarations.ts";
import { guardedValues, type Leaf, leavesOf } from "../../../run/gate/guarded-values.ts";
import type { Session } from "../../../run/session.ts";
import { layered, type Settings } from "../../../settings/spellings.ts";
import { wordsOfSources } from "../../../store/fingerprint.ts";
import type { SuiteDirectory } from "../directory.ts";
import { settingsSetBy } from "../overrides.ts";
import { canonicalJson } from "../readings.ts";
import { type Cell, cellsOf } from "../suite.ts";

export interface Selection {
  /** What selects the code under test from outside the repository, if anything does. It completes "no commit says". */
  readonly outside: string | undefined;
  /** Whether a night with these flags has tested the same as tonight, apart from the code. */
  isAlike(flags: readonly string[] | undefined): boolean;
}

/** The last word of a name such as `imageTag` or `KV_VERSION`. The gate lets a number or a choice pass, whatever its name. */
const NAMES_CODE =
  /(^|_)(image|tag|version|release|revision|commit|sha|build|bin|binary|executable|jar|module)$/;

export function selectionOf(
  { id, plan }: Cell,
  { suite, origin, overrides }: SuiteDirectory,
  { project, commits }: Session,
): Selection {
  const system = systemOf(plan, project);
  const names = namesOfCode(plan, system);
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
  const variables = Object.entries(isOwn ? process.env : {}).filter(
    ([name, value]) => value && (isNamedAsCode({ path: [name] }) || isInName(value)),
  );
  const words = variables.length === 0 ? undefined : wordsOfSources(project);
  const moving = isOwn && commits?.build === undefined ? movingImages(plan, system) : [];
  const [outside] = [
    ...(plan.place === "attached" ? ["what an attached cluster runs"] : []),
    ...byFlags.filter(isOfSystem).map((path) => `which code --set ${path} selects`),
    ...selecting({ ...written?.plan }).map((path) => `which code ${path} selects in an uncommitted suite`),
    ...variables.flatMap(([name]) => (words?.has(name) ? `which code the variable ${name} selects` : [])),
    ...moving.map((image) => `which code the image ${image} has`),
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

function imagesOf(plan: PlanInput, system: SystemDefinition): readonly (Image | undefined)[] {
  const options = unlessThrown(() => optionsOf(system, plan));
  return [system, ...Object.values(system.services ?? {})]
    .map(({ image }) =>
      typeof image === "function" ? unlessThrown(() => image(options, parsePlan(plan))) : image,
    )
    .map((image) => (typeof image === "string" ? { name: image } : image));
}

/** If the repository gives the containers no code: their images whose tag names no version, such as `latest`. */
function movingImages(plan: PlanInput, system: SystemDefinition): readonly string[] {
  const images = imagesOf(plan, system).flatMap((image) => image ?? []);
  if (plan.place !== "docker" || system.build || images.some(({ build, copy }) => build ?? copy)) return [];
  return images.flatMap(({ name }) => name ?? []).filter((name) => !/:[^/]*\d[^/]*$/.test(name));
}

/** The images of the plan's system and the options that are named like code, each also as its tag and the parts of that tag. */
function namesOfCode(plan: PlanInput, system: SystemDefinition): ReadonlySet<string> {
  const options = unlessThrown(() => optionsOf(system, plan));
  const names = [
    ...imagesOf(plan, system).flatMap((image) => image?.name ?? []),
    ...leavesOf({ options, services: plan.services }, [])
      .filter(isNamedAsCode)
      .flatMap(({ value }) => (typeof value === "string" ? value : [])),
  ];
  return new Set(
    names.flatMap((name) => {
      const tag = name.split(":").at(-1) as string;
      return [name, tag, tag.replace(/^v/, ""), ...tag.split("-")];
    }),
  );
}
