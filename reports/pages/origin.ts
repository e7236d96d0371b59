/** Where a history comes from and how to get it again, as every first screen says it. */

import type { Json } from "../../core/history/op.ts";
import type { Plan } from "../../core/plan.ts";
import type { CrossCheck } from "../../core/result/cross-check.ts";
import { describeCrossCheck } from "../explain/cause.ts";
import { counted } from "../html/format.ts";
import { type Bar, card, command } from "../html/frame.ts";
import { type Html, html, shortened } from "../html/html.ts";

export interface Origin {
  /** The one line that repeats the run. */
  readonly repeat: string;
  /** What the page holds of its run, and the command that repeats the run from that. */
  readonly replay?: { readonly record: Json; readonly command: string };
  /** Whether `replay` can run a command on a node at a moment of the run. */
  readonly canExec?: boolean;
  /** The build of Faultline that made the run. */
  readonly build?: string | undefined;
  /** What the project had checked out then. */
  readonly commit?: string | undefined;
  /** For a history that was recorded elsewhere, this is shown instead of the run's plan. */
  readonly source?: Source;
  readonly related?: Related | undefined;
  readonly campaign?: Campaign | undefined;
  /** The scenario that the run is of, and how its bug is fixed. */
  readonly scenario?: { readonly name: string; readonly fix: string } | undefined;
  readonly crossCheck?: CrossCheck | undefined;
  /** The settings that differ from the defaults, with those first that most likely explain a failure. */
  readonly settings?: readonly Setting[] | undefined;
}

export interface Setting {
  /** The path in the plan, such as workloadOptions.resume. */
  readonly path: string;
  readonly value: Json;
  /** True if it only sizes the load or the faults, as `duration` does. */
  readonly isMinor: boolean;
}

/** Runs of one store, each by its path within it. */
export interface Related {
  /** The name of the store's directory. */
  readonly store: string;
  readonly own: string;
  readonly original?: string | undefined;
  readonly shrunk?: string | undefined;
  /** For a failure of a real cluster: the shrunk run in the simulator, and that plan's failing run on the real backend. */
  readonly simulated?: string | undefined;
  readonly confirmed?: string | undefined;
}

/** The night, study or hunt that a run is part of. */
export interface Campaign extends Pick<Related, "store" | "own"> {
  /** Such as "study timeouts". */
  readonly name: string;
  /** Its directory within the store. */
  readonly path: string;
}

interface Source {
  readonly name: string;
  /** How it was read, and what was left out. */
  readonly notes: readonly string[];
  /** By process, the name of its client, if the recording has such names. */
  readonly clients?: { readonly [process: string]: string } | undefined;
}

export type Tone = "valid" | "invalid" | "unknown";

/** A longer command is in the panel of the plan. */
const LONGEST_COMMAND = 130;

/** Shows how to repeat the run: by flags if that is short, and from the report itself. */
export function repeatBox({ repeat, replay }: Origin, isTerse = false): Html {
  const byFlags = replay === undefined || (repeat.length <= LONGEST_COMMAND && !isTerse);
  const [first, second] = new Set([...(byFlags ? [repeat] : []), ...(replay ? [replay.command] : [])]);
  return html`<div class="commands">${command(first ?? "", "Repeat")}${second === undefined ? undefined : command(second, "or")}</div>`;
}

/** The top bar of a run. The page's script links the name of the `campaign` if the report is still in its store. */
export function barOf({ system, workload, seed }: Plan, source?: Source, campaign?: Campaign): Bar {
  const names = source ? ["check", source.name] : [system, `${workload} workload`, `seed ${seed}`];
  const crumbs = names.map((name) => ({ text: shortened(name, 80) }));
  if (campaign === undefined) return { crumbs };
  const { name, path, store, own } = campaign;
  const link = html`<a data-store="${store}" data-own="${own}" data-campaign="${path}">${shortened(name, 80)}</a>`;
  return { crumbs: [link, ...crumbs] };
}

export function fixCard({ scenario }: Origin): Html | undefined {
  return (
    scenario &&
    card(
      html`<p id="fix"><b>The fix of ${shortened(scenario.name, 80)}.</b> ${shortened(scenario.fix, 2_000)}</p>`,
    )
  );
}

/** Says where the related runs took place. The page's script shows their links if the report is still in its store. */
export function relatedLinks({ related, crossCheck }: Origin, { seed }: Plan): Html | undefined {
  const backends = crossCheck && html`<p>${shortened(describeCrossCheck(crossCheck), 600)}</p>`;
  if (related === undefined) return backends;
  const where = crossCheck ? ` on ${crossCheck.backend}` : "";
  const link = (run: string | undefined, text: string): Html | undefined =>
    run === undefined
      ? undefined
      : html`<a hidden data-store="${related.store}" data-own="${related.own}" data-run="${run}">${text}</a>`;
  const [, first] = /-seed(\d+)/.exec(related.original ?? "") ?? [];
  const reseeded =
    first === undefined || Number(first) === seed
      ? undefined
      : html`<p class="muted">The original run has seed ${first}. Faultline tries other seeds while it shrinks a failure, so this run has seed ${seed}.</p>`;
  return html`${backends}${reseeded}<p class="related">${link(related.original, `← Original run${where}`)}${link(related.simulated, "Shrunk run in the simulator →")}${link(related.confirmed, `Confirming run${where} →`)}${link(related.shrunk, `Shrunk run${where} →`)}</p>`;
}

/** "3 nodes", or "db, api ×2". */
export function extentOf({ nodes, services }: Plan): string {
  if (services === undefined) return counted(nodes, "node");
  return Object.entries(services)
    .map(([name, { replicas = 1 }]) => (replicas > 1 ? `${name} ×${replicas}` : name))
    .join(", ");
}
