/** What a study says if its configurations do not all give the same guarantees. */
import { groupBy } from "../../../core/history/group.ts";
import { type Checked, mergeScopes, type Scope } from "../../../core/scope.ts";
import { listed } from "../../../reports/html/format.ts";
import { guaranteesOf } from "../../../reports/scope/guarantees.ts";
import { byPath } from "../../settings/spellings.ts";
import { scopeOfTrial } from "../scope.ts";
import { type Measurement, type Rated, violationIn } from "./rating.ts";
import { few } from "./words.ts";

const STALE_READS = "gives up linearizability: a serializable read may return stale data";

/** The settings that give up a guarantee. A run may pass its checks all the same, above all a run without faults. */
const WEAKER = [
  { path: "workloadOptions.consistency", value: "serializable", workload: "register", loss: STALE_READS },
  { path: "workloadOptions.serializable", value: true, loss: STALE_READS },
  {
    path: "postgres.synchronous",
    value: false,
    loss: "gives up durability: a failover to the standby may lose acknowledged commits",
  },
];

/** For each configuration with a valid run, the guarantees that its runs were checked for. */
function checkedFor(measured: readonly Measurement[]): (readonly [setting: string, names: string[]])[] {
  return [...groupBy(measured, ({ setting }) => setting)].flatMap(([setting, own]) => {
    const valid = own.flatMap(({ readings }) => readings).filter(({ validity }) => validity === "valid");
    const names = guaranteesOf(mergeScopes(valid.map(scopeOfTrial)));
    return names.length > 0 ? [[setting, names] as const] : [];
  });
}

/** The scope without the guarantees that only some of the configurations were checked for. */
export function withCommonGuarantees(scope: Scope, measured: readonly Measurement[]): Scope {
  const all = checkedFor(measured);
  const isCommon = (name: string): boolean => all.every(([, names]) => names.includes(name));
  const checked = scope.checked.flatMap((each): Checked[] => {
    if (guaranteesOf({ checked: [each] }).every(isCommon)) return [each];
    const guarantees = each.guarantees?.filter(isCommon) ?? [];
    return guarantees.length > 0 ? [{ ...each, guarantees }] : [];
  });
  return { ...scope, checked };
}

/** A sentence for each configuration that gives up a guarantee, or was not checked for one. The best configuration comes first. */
export function weakerGuaranteesIn(
  measured: readonly Measurement[],
  rated: readonly Rated[],
): readonly string[] {
  const all = checkedFor(measured);
  const isBest = (name: string): number =>
    Number(rated.some(({ setting, standing }) => setting === name && standing === "best"));
  const sentences = all
    .toSorted(([a], [b]) => isBest(b) - isBest(a))
    .flatMap(([setting, names]) => {
      const own = rated.filter((each) => each.setting === setting);
      if (own.some(violationIn)) return [];
      const loss = lossesOf(own).find((loss) => rated.some((other) => !lossesOf([other]).includes(loss)));
      if (loss) return `${setting} ${loss}. Valid runs do not rule that out.`;
      const missing = [...new Set(all.flatMap(([, others]) => others))].filter(
        (name) => !names.includes(name),
      );
      if (missing.length === 0) return [];
      const instead = names.filter((name) => all.some(([, others]) => !others.includes(name)));
      return instead.length > 0
        ? `${setting} was checked for ${listed(instead)} in place of ${listed(missing)}.`
        : `Unlike other configurations, ${setting} was not checked for ${listed(missing)}, which it may give up.`;
    });
  return few(sentences, " configurations differ in their guarantees.");
}

function lossesOf(some: readonly Rated[]): string[] {
  return some.flatMap(({ plan }) => {
    const fields = byPath([plan]);
    return WEAKER.filter(
      ({ path, value, workload }) =>
        fields[path] === value && (workload === undefined || workload === (plan.workload ?? workload)),
    ).map(({ loss }) => loss);
  });
}
