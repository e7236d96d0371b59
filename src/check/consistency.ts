/** `--consistency` for checkers whose level is fixed. Their verdict stands only if it also holds for the requested levels. */
import { consistencyName } from "../../checkers/transactions/bounded-models.ts";
import { Budget, type Verdict } from "../../core/checker.ts";
import { worst } from "../../core/result/compose.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Case } from "./case.ts";
import { isRegisterModel, sequentialVerdict } from "./sequential-registers.ts";

/** These levels imply all others. */
const STRICT = ["linearizable", "strict-serializable"];

/** The verdicts for the levels in `flag`. Throws UsageError if a pass says nothing about those levels. */
export function atLevels(
  flag: string | undefined,
  { model, history }: Case,
  verdicts: readonly Verdict[],
  steps: number,
): readonly Verdict[] {
  const validity = worst(verdicts.map((verdict) => verdict.validity));
  const { name, heeds, summary } = model?.specification ?? {};
  if (flag === undefined || heeds?.includes("consistency") || validity === "unknown") return verdicts;
  const strictOr = (level: string): string => (STRICT.includes(level) ? "linearizable" : level);
  const asked = flag.split(",").map((level) => strictOr(consistencyName(level.trim())));
  const checked = [
    ...(summary?.startsWith("linearizable") ? ["linearizable"] : []),
    ...(name === undefined ? [] : [name.replace(/-consistency$/, "")]),
    ...verdicts.map(({ checker, guarantee = checker }) =>
      strictOr(guarantee.replace(/ability$/, "able").replaceAll(" ", "-")),
    ),
  ];
  const follows =
    validity === "valid"
      ? checked.includes("linearizable") || asked.every((level) => checked.includes(level))
      : asked.some((level) => level === "linearizable" || checked.includes(level));
  if (follows) return verdicts;
  const subject = name === undefined ? "the workload" : `model ${name}`;
  const remedy =
    "leave the flag out, or record the operations as transactions for --model rw-register or list-append, the only models with a choice of levels";
  if (validity === "valid") throw new UsageError(`--consistency: ${subject} cannot check ${flag}; ${remedy}`);
  return verdicts.map((verdict): Verdict => {
    if (verdict.validity !== "invalid") return verdict;
    if (model && isRegisterModel(model) && asked.every((level) => level === "sequential"))
      return sequentialVerdict(verdict, model, history, new Budget(steps));
    const broken = verdict.anomalies[0]?.guarantee ?? "its guarantee";
    const reason = `${subject} finds a violation of ${broken}, which ${flag} may allow; ${remedy}`;
    return { ...verdict, validity: "unknown", reason, anomalies: [] };
  });
}
