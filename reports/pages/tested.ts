/** What was tested: the versions, the commit, the faults, and each check with its result. */

import { type FaultSpan, faultSpans, fields, tookEffect } from "../../core/history/fault-spans.ts";
import type { Json } from "../../core/history/op.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { type FaultSummary, injectionsOf } from "../../core/result.ts";
import { faultName } from "../explain/fault-effects.ts";
import { counted } from "../html/format.ts";
import { type Content, type Html, html, shortened, shown } from "../html/html.ts";
import { verdictBadge } from "./checkers.ts";
import { extentOf, type Origin } from "./origin.ts";
import { serverVersions } from "./server-versions.ts";

type Fact = readonly [name: Content, value: Content];

const MOST_FILES = 6;

export function testedSummary(run: FinishedRun, origin: Origin, colourOf: (fault: string) => string): Html {
  const { verdicts = [], faults = [] } = run.result ?? {};
  const part = (title: string, facts: readonly Fact[], otherwise: string): Html =>
    html`<h3>${title}</h3>${facts.length === 0 ? html`<p>${otherwise}</p>` : html`<dl>${facts.map(([name, value]) => html`<dt>${name}</dt><dd>${value}</dd>`)}</dl>`}`;
  const checks = verdicts.map(({ checker, validity, checked, evidence = null }): Fact => {
    const { probes } = fields(evidence);
    const extent = `${checked} checked${typeof probes === "number" ? `, ${probes} of them from probes` : ""}`;
    return [shortened(checker, 60), html`${verdictBadge(validity)} <span class="muted">${extent}</span>`];
  });
  const injected = faults.map((summary): Fact => {
    const { fault, starts, unconfirmed } = summary;
    const spans = faultSpans(run.history);
    // Many faults count their effects only at the heal.
    const isUncounted =
      summary.hits === 0 && spans.some((span) => span.fault === fault && span.isOpen && tookEffect(span));
    const count = isUncounted && injectionsOf(summary) === 0 ? "started" : `×${injectionsOf(summary)}`;
    const outcome = `${count}, ${isUncounted ? "still active at the end, with no effect counted yet" : effectsOf(summary, spans)}`;
    return [
      html`<span class="swatch" style="background:${colourOf(fault)}"></span>${shortened(faultName(fault, spans), 60)}`,
      starts === 0 ? "never started" : `${outcome}${unconfirmed ? `; ${unconfirmed} unconfirmed` : ""}`,
    ];
  });
  const isOwn = origin.source === undefined;
  return html`<h2>What was tested</h2>${isOwn ? part("Versions", versionsOf(run, origin), "") : undefined}
${part("Checks", checks, "No checker has run.")}
${isOwn && run.result ? part("Faults", injected, "None was requested.") : undefined}`;
}

/** A `disk-slow` with a probability has a hit even if it has spared every sync, so its hits are no count of effects. */
function effectsOf({ fault, hits }: FaultSummary, spans: readonly FaultSpan[]): string {
  if (hits === 0) return "no effect counted";
  const isByChance =
    fault === "disk-slow" && spans.some((span) => span.fault === fault && "probability" in fields(span.did));
  return isByChance ? "with a chance of delaying each sync" : counted(hits, "visible effect");
}

/** Only what the run has recorded. */
function versionsOf(run: FinishedRun, { build, commit }: Origin): Fact[] {
  const { plan, result } = run;
  const { services = {}, upgrade, nodeVersions = {} } = plan;
  // These options say which program a system runs.
  const names = ["version", plan.place === "docker" ? "image" : "binary"];
  const programs = Object.entries<Json>({
    [plan.system]: Object(plan)[plan.system] ?? null,
    ...services,
  }).flatMap(([owner, options]) => names.map((name) => [owner, fields(options)[name]] as const));
  const hashes = Object.entries(result?.platform?.files ?? {})
    .filter(([path]) => !/\.so[\d.]*$/.test(path))
    .slice(0, MOST_FILES)
    .map(([path, hash]) => [path.slice(path.lastIndexOf("/") + 1), `hash ${hash.slice(0, 12)}`] as const);
  const all: (readonly [string, unknown])[] = [
    ["System", `${plan.system} (${plan.place}): ${extentOf(plan)}`],
    ...[...serverVersions(run)].map(([version, nodes]) => [[...nodes].join(", "), version] as const),
    ...(result?.standIns ?? []).map(({ service, by, of }) => [service, `${by} in place of ${of}`] as const),
    ...programs.filter(([owner, value]) => value !== owner),
    ...Object.entries(nodeVersions),
    ...hashes,
    ["Upgrade to", upgrade?.to],
    ["Commit", commit],
    ["Faultline", build],
    ["Processor", result?.platform?.processor],
  ];
  return all.flatMap(([name, value]) => (value == null || value === "" ? [] : [[name, shown(value, 120)]]));
}
