/** `--consistency` for checkers whose level is fixed. Their verdict stands only if it also holds for the requested levels. */
import { consistencyName } from "../../checkers/transactions/bounded-models.ts";
import type { Validity, Verdict } from "../../core/checker.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Case } from "./case.ts";

/** These levels imply all others. */
const STRICT = ["linearizable", "strict-serializable"];

/** Throws UsageError if the verdict says nothing about the levels in `flag`. */
export function requireLevels(
  flag: string | undefined,
  { model }: Case,
  verdicts: readonly Verdict[],
  validity: Validity,
): void {
  const { name, heeds, summary } = model?.specification ?? {};
  if (flag === undefined || heeds?.includes("consistency") || validity === "unknown") return;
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
  if (follows) return;
  const subject = name === undefined ? "the workload" : `model ${name}`;
  const [broken] = verdicts.flatMap(({ anomalies }) => anomalies);
  const found = broken
    ? `finds a violation of ${broken.guarantee}, which ${flag} may allow`
    : `cannot check ${flag}`;
  throw new UsageError(
    `--consistency: ${subject} ${found}; leave the flag out, or record the operations as transactions for --model rw-register or list-append, the only models with a choice of levels`,
  );
}
