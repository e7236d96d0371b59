/** A user's model for `--model ./FILE`. Only that flag names such a file, and never a history or a stored run. */
import { statSync } from "node:fs";
import { basename } from "node:path";
import type { Specification } from "../../checkers/catalogue/catalogue.ts";
import { asCanonical, perKey } from "../../checkers/catalogue/translations.ts";
import { linearizable } from "../../checkers/linearizable/checker.ts";
import type { Model } from "../../checkers/linearizable/model.ts";
import { type NondeterministicModel, powerSet } from "../../checkers/linearizable/power-set.ts";
import { called, mistake, shown, unexpected } from "../../checkers/properties/property.ts";
import { modelChecker, type SequentialModel, stateText } from "../../checkers/properties/sequential-model.ts";
import type { Checker } from "../../core/checker.ts";
import type { Json } from "../../core/history/op.ts";
import { UsageError } from "../../core/usage-error.ts";
import { importFile, isCode } from "../project/load.ts";

/** Gives the specification for a history that calls these functions. */
export type ModelFile = (functions: readonly string[]) => Specification;

type Call = { readonly f: string; readonly value: Json };
type Exported = { readonly [field: string]: unknown };

const ENDINGS = ["", ".ts", ".mts", ".js", ".mjs"];
const EXPECTED =
  "{ init: 0, step: { add: (sum, n) => ({ state: sum + n }), read: (sum) => ({ result: sum }) } }";
const METHODS = [
  "step",
  "steps",
  "key",
  "observes",
  "access",
  "blind",
  "touches",
  "describe",
  "show",
  "anomaly",
];
/** The fields of the models that Faultline itself makes, which a file may export or extend. */
const SHORTCUTS = ["direct", "asRegister", "limitedStep"];

/** Rejects with UsageError. */
export async function loadModel(given: string): Promise<ModelFile> {
  const file = ENDINGS.map((ending) => given + ending).find((path) =>
    statSync(path, { throwIfNoEntry: false })?.isFile(),
  );
  if (file === undefined)
    throw new UsageError(
      `--model ${given}: there is no such file; correct the path, or use a name from faultline list models`,
    );
  if (!isCode(file))
    throw new UsageError(
      `--model ${given}: a model is a JavaScript or TypeScript file; name a file such as ./model.ts`,
    );
  const exported = await importFile<Exported>(file, EXPECTED);
  const { step, steps } = exported;
  const isTable = typeof step === "object" && step !== null && Object.keys(step).length > 0;
  const lacking =
    !isTable && typeof (step ?? steps) !== "function" ? "step" : "init" in exported ? undefined : "init";
  if (lacking !== undefined)
    throw new UsageError(
      `${file} exports no model, since its export has no ${lacking}; write export default ${EXPECTED}`,
    );
  const checker = isTable
    ? tableChecker(file, exported)
    : linearizable(modelIn(file, exported), asCanonical<Call>);
  return (functions) => ({
    name: basename(file),
    summary: "a model from a file",
    calls: Object.fromEntries((isTable ? Object.keys(step) : functions).map((f) => [f, "any -> any"])),
    checker: () => checker,
  });
}

/** A model with one step for each function, as `defineWorkload` takes it. Throws UsageError. */
function tableChecker(file: string, { init, key, step }: Exported): Checker {
  const steps = step as SequentialModel["step"];
  const all = Object.keys(steps);
  const wrong = all.find((f) => typeof steps[f] !== "function");
  if (wrong !== undefined) throw new UsageError(`${file}: step.${wrong} must be a function`);
  if (key !== undefined && typeof key !== "string")
    throw new UsageError(
      `${file}: key must be the name of the argument that names the object; correct it, or leave it out`,
    );
  return perKey(
    modelChecker({ where: `${file}: model`, init, key, step: steps }, { all, writes: all, retried: [] }),
  );
}

/** A `Model` or a `NondeterministicModel`, whose mistakes become errors that name the file. Throws UsageError. */
function modelIn(file: string, exported: Exported): Model<unknown, Call, Json> {
  const methods = [...METHODS, ...SHORTCUTS].filter((name) => exported[name] !== undefined);
  const own: { [name: string]: ((...args: unknown[]) => unknown) | undefined } = Object.fromEntries(
    methods.map((name) => [name, guarded(file, exported, name)]),
  );
  const key = (state: unknown): string | number => {
    const found = own.key === undefined ? stateText(`${file}: a state`, state) : own.key(state);
    if (typeof found === "string" || typeof found === "number") return found;
    throw new UsageError(
      `${file}: key returned ${unexpected(found)}; return a string or a number, or leave key out`,
    );
  };
  const name = own.step === undefined ? "steps" : "step";
  const step = (state: unknown, input: Call, output: Json | undefined): unknown => {
    const before = key(state);
    const after = own[name]?.(state, input, output);
    if (key(state) !== before)
      throw new UsageError(`${file}: ${name} changed the state that it was given; return a copy`);
    if (name === "step" && isNoState(after, exported.init, output))
      throw new UsageError(
        `${file}: step returned ${unexpected(after)}, which is unlike init; return the next state, or undefined if the result is impossible`,
      );
    if (name === "steps" && !Array.isArray(after))
      throw new UsageError(
        `${file}: steps returned ${unexpected(after)}; return a list of the states that can follow`,
      );
    return after;
  };
  const model = {
    name: basename(file),
    summary: "a model from a file",
    init: exported.init,
    describe: ({ f, value }: Call, output: Json | undefined) =>
      `ran ${called(f, value)}${output === undefined ? "" : ` → ${shown(output)}`}`,
    ...own,
    key,
    [name]: step,
  };
  if (name === "step") return model as unknown as Model<unknown, Call, Json>;
  if (!Array.isArray(exported.init) || exported.init.length === 0)
    throw new UsageError(
      `${file}: a model with steps lists the states in which it may begin; write init: [STATE]`,
    );
  return powerSet(model as unknown as NondeterministicModel<unknown, Call, Json>);
}

/** Whether a step seems to answer in another convention. As a state, its refusal would let every history pass. */
function isNoState(after: unknown, init: unknown, output: Json | undefined): boolean {
  if (after === null) return init !== null && output !== undefined && output !== null;
  if (Array.isArray(after))
    return after.length === 2 && typeof after[0] === "boolean" && !Array.isArray(init);
  if (typeof after === "boolean") return init !== null && typeof init !== "boolean";
  return typeof after === "object" && "result" in after && !("result" in Object(init));
}

/** Throws UsageError. */
function guarded(file: string, exported: Exported, name: string): (...args: unknown[]) => unknown {
  const method = exported[name];
  if (typeof method !== "function") throw new UsageError(`${file}: ${name} must be a function`);
  return (...args) => {
    let result: unknown;
    try {
      result = method.apply(exported, args);
    } catch (error) {
      throw mistake(`${file}: ${name}`, error);
    }
    if (result instanceof Promise) throw new UsageError(`${file}: ${name} returned ${unexpected(result)}`);
    // `limitedStep` returns a function that calls the user's code too.
    return typeof result === "function" ? guarded(file, { step: result }, "step") : result;
  };
}
