/** What a study says if its configurations do not all give the same guarantees. */
import { isDeepStrictEqual } from "node:util";
import { groupBy } from "../../../core/history/group.ts";
import { type Checked, mergeScopes, type Scope } from "../../../core/scope.ts";
import { listed } from "../../../reports/html/format.ts";
import { guaranteesOf } from "../../../reports/scope/guarantees.ts";
import { byPath } from "../../settings/spellings.ts";
import { scopeOfTrial } from "../scope.ts";
import { violationIn } from "./flaws.ts";
import type { Measured, Rated } from "./rated.ts";
import { hasLost } from "./standing.ts";
import type { Study } from "./study.ts";
import type { GivenUp } from "./weakenings.ts";
import { few } from "./words.ts";

/**
 * The guarantees that a configuration gives up, unless every configuration takes that loss from the study's base. Its runs
 * may pass their checks all the same, above all runs without faults. A configuration that broke a guarantee has lost anyway.
 */
function lossesOf(setting: string, study: Study, measured: readonly Measured[]): GivenUp[] {
  const own = measured.filter((each) => each.setting === setting);
  if (own.some(violationIn)) return [];
  const paths = Object.keys(byPath([study.settings[setting] ?? {}]));
  const declared = measured.flatMap(({ readings: [first] }) => (first ? [first.givenUp ?? []] : []));
  const isOwn = (loss: GivenUp): boolean =>
    paths.some((path) => `${path}.`.startsWith(`${loss.path}.`)) ||
    !declared.every((others) => others.some((other) => isDeepStrictEqual(other, loss)));
  const losses = own.flatMap(({ readings: [first] }) => first?.givenUp?.filter(isOwn) ?? []);
  return losses.filter((loss, i) => losses.findIndex(({ guarantee }) => guarantee === loss.guarantee) === i);
}

export function withLosses(own: Rated, study: Study, measured: readonly Measured[]): Rated {
  const givesUp = lossesOf(own.setting, study, measured).map(({ guarantee }) => guarantee);
  return givesUp.length > 0 ? { ...own, givesUp } : own;
}

/** For each configuration with a valid run, the guarantees that its runs were checked for. */
function checkedFor(measured: readonly Measured[]): (readonly [setting: string, names: string[]])[] {
  return [...groupBy(measured, ({ setting }) => setting)].flatMap(([setting, own]) => {
    const valid = own.flatMap(({ readings }) => readings).filter(({ validity }) => validity === "valid");
    const names = guaranteesOf(mergeScopes(valid.map(scopeOfTrial)));
    return names.length > 0 ? [[setting, names] as const] : [];
  });
}

/** The scope without the guarantees that only some of the configurations were checked for, or that one gives up. */
export function withCommonGuarantees(scope: Scope, study: Study, measured: readonly Measured[]): Scope {
  const all = checkedFor(measured);
  const lost = all
    .flatMap(([setting]) => lossesOf(setting, study, measured))
    .map(({ guarantee }) => guarantee);
  const isCommon = (name: string): boolean =>
    !lost.includes(name) && all.every(([, names]) => names.includes(name));
  const checked = scope.checked.flatMap((each): Checked[] => {
    if (guaranteesOf({ checked: [each] }).every(isCommon)) return [each];
    const guarantees = each.guarantees?.filter(isCommon) ?? [];
    return guarantees.length > 0 ? [{ ...each, guarantees }] : [];
  });
  return { ...scope, checked };
}

/** A sentence for each configuration that gives up a guarantee, or was not checked for one. The configurations that may be chosen come first. */
export function weakerGuaranteesIn(
  study: Study,
  measured: readonly Measured[],
  rated: readonly Rated[],
): readonly string[] {
  const all = checkedFor(measured);
  const rankOf = (name: string): number =>
    Math.min(
      ...rated.map((each) => (each.setting !== name || hasLost(each) ? 2 : each.standing === "best" ? 0 : 1)),
    );
  const sentences = all
    .toSorted(([a], [b]) => rankOf(a) - rankOf(b))
    .flatMap(([setting, names]) => {
      if (rated.some((each) => each.setting === setting && violationIn(each))) return [];
      const losses = lossesOf(setting, study, measured).map(
        ({ guarantee, risk }) => `gives up ${guarantee}: ${risk}.`,
      );
      if (losses.length > 0) return `${setting} ${losses.join(" It also ")} Valid runs do not rule that out.`;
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
