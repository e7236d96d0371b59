/** A history that is checked against a model. It needs no project. */
import { type Specification, specifications } from "../../checkers/catalogue/catalogue.ts";
import { translated } from "../../checkers/catalogue/dialects.ts";
import { nilReads } from "../../checkers/catalogue/observations.ts";
import { guess, mismatch } from "../../checkers/catalogue/recognition.ts";
import { shapeOf } from "../../checkers/catalogue/shape.ts";
import { consistencyModels, consistencyName } from "../../checkers/transactions/bounded-models.ts";
import { STEPS } from "../../core/checker.ts";
import { parseJsonValue } from "../../core/history/formats/json.ts";
import type { Origin } from "../../core/history/formats/origin.ts";
import type { FormatError } from "../../core/history/formats/text-source.ts";
import type { History } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import { lookUp } from "../../core/plan/names.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { HistoryFile } from "../store/history-file.ts";
import { about, guessedFrom, listed } from "./about.ts";
import type { Case } from "./case.ts";
import type { HistoryInput } from "./input.ts";
import { type CheckRequest, warnOfUnused } from "./request.ts";
import { checkersOf } from "./source.ts";

interface Choice {
  readonly specification: Specification;
  readonly why: string;
}

export function modelFor(history: History, origin: Origin, flags: CheckRequest): Choice | undefined {
  if (flags.model !== undefined)
    return { specification: lookUp("model", flags.model, specifications), why: "" };
  const recorded = specifications.find(({ name }) => name === origin.model);
  if (recorded !== undefined) return { specification: recorded, why: ", as the test was run for it" };
  const guessed = guess(history);
  const converging = specifications.find(({ name }) => origin.converges && name === guessed?.converging);
  if (converging !== undefined) return { specification: converging, why: ", as it has final reads" };
  return guessed && { specification: guessed, why: guessedFrom(history) };
}

export function modelCase(
  input: HistoryInput,
  file: HistoryFile,
  { specification, why }: Choice,
  flags: CheckRequest,
): Case {
  const { origin } = file;
  const history = translated(specification, file.history);
  const others = file.history.columns.functions.filter((f) => !history.columns.functions.includes(f));
  const { name, heeds = [] } = specification;
  const wrong = mismatch(specification, history);
  if (wrong !== undefined) {
    const isStrange = history.columns.functions.some((f) => !Object.hasOwn(specification.calls, f));
    throw new UsageError(`${input.name}: ${wrong}${isStrange ? "; leave functions out with --ignore" : ""}`);
  }
  const init = initOf(flags.init);
  if (init !== null && specification.init === undefined)
    throw new UsageError(`--init: model ${name} has no initial value; leave it out`);
  if (init !== null && !shapeOf(specification.init ?? "any")(init))
    throw new UsageError(`--init: model ${name} begins with ${specification.init}, not ${flags.init}`);
  if (!heeds.includes("nilIsUnknown")) warnOfUnused(flags, ["nil"], `in model ${name}, nil has one meaning`);
  const consistency = consistencyOf(flags.consistency ?? origin.consistency ?? "strict-serializable");
  const conventions = {
    nilIsUnknown: origin.nil === "unknown",
    init,
    consistency,
    isNamed: flags.model !== undefined,
    isOneObject: flags.keys === "none",
  };
  const source = flags.modelFile
    ? { checker: specification.checker(conventions) }
    : { model: name, conventions };
  const nils = origin.nil === "empty" ? 0 : nilReads(specification, history);
  const isRecorded = flags.consistency === undefined && origin.consistency !== undefined;
  return {
    name: input.name,
    history,
    source,
    checkers: checkersOf(source),
    budget: STEPS,
    about: [
      ...about(input, file, `model ${name}${why}`),
      ...(others.length > 0 ? [`Functions that the model knows by other names: ${listed(others)}.`] : []),
      ...(isRecorded && heeds.includes("consistency") ? [`The test was run for ${consistency}.`] : []),
      ...(conventions.nilIsUnknown && nils > 0
        ? [`Reads of nil that are left out as unknown: ${nils}.`]
        : []),
    ],
    model: {
      specification,
      conventions,
      origin,
      nilReads: nils,
      isInitAssumed: (flags.init ?? input.run ?? origin.plan ?? origin.model) === undefined,
    },
  };
}

/** Normalizes a list of model names that are separated by commas. Throws UsageError. */
export function consistencyOf(text: string): string {
  const names = text.split(",").map((name) => consistencyName(name.trim()));
  return names.map((name) => lookUp("consistency model", name, consistencyModels).name).join(",");
}

export function initOf(init: string | undefined): Json {
  if (init === undefined) return null;
  try {
    const value = parseJsonValue(init);
    if (value !== undefined) return value;
  } catch (error) {
    throw new UsageError(`--init: ${(error as FormatError).message}`);
  }
  throw new UsageError(`--init: ${init} is not JSON; write 0, null or '"text"'`);
}
