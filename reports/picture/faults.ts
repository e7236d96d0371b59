/**
 * The faults of a picture. Each that was in force in its time or in the violation's window is drawn, or else counted
 * under it: a picture without a fault would say that there was none.
 */
import { coreIsolationOf, type FaultSpan, spanOf, tookEffect } from "../../core/history/fault-spans.ts";
import { UNNAMED_FAULT } from "../../core/history/formats/jepsen-faults.ts";
import type { Nanos } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import { turnsIn } from "../explain/last-stage.ts";
import type { Story } from "../explain/story.ts";
import { counted } from "../html/format.ts";
import { type Html, html } from "../html/html.ts";

/** How many faults are drawn beside the suspects, unless a screen has less room. */
export const MOST_OTHERS = 4;
/** With more kinds than this, the line under a picture does not name them. */
const MOST_KINDS = 3;
const RECOVERY = "recovery";
const MINORITY_TEST = "minority test";
/** The names under which Faultline's own cuts are drawn. */
export const OWN_CUTS: readonly string[] = [RECOVERY, MINORITY_TEST];

export interface PicturedFaults {
  /** By time. */
  readonly drawn: readonly FaultSpan[];
  readonly counted: readonly FaultSpan[];
}

/** `first` and `last` are the times of the picture. The suspects are drawn, and at most `most` others, the latest first. */
export function picturedFaults(story: Story, first: Nanos, last: Nanos, most: number): PicturedFaults {
  const suspects = story.faults.map(({ fault }) => fault);
  const others = faultsDuring(story, first, last).filter((span) =>
    suspects.every(({ index }) => index !== span.index),
  );
  const chosen = others
    .filter(({ from, until }) => from <= last && until >= first)
    .sort(
      (a, b) =>
        Math.min(b.until, story.until) - Math.min(a.until, story.until) || b.cut.length - a.cut.length,
    )
    .slice(0, most);
  return {
    drawn: [...suspects, ...chosen].sort((a, b) => a.from - b.from),
    counted: others.filter((span) => !chosen.includes(span)),
  };
}

/** Those in force between `first` and `last`, or since the last right result. */
export function faultsDuring(story: Story, first: Nanos, last: Nanos): FaultSpan[] {
  const { window } = story;
  const [since, end] = [
    Math.min(first, window.isBounded ? window.from : story.from),
    Math.max(last, window.until),
  ];
  return picturableFaults(story).filter(({ from, until }) => from <= end && until >= since);
}

type RunInScene = Pick<Story, "run" | "scene">;

/** The faults of a whole run that were in force, including the cuts that Faultline makes by itself. */
function picturableFaults(source: RunInScene): FaultSpan[] {
  // A partition was in force even if it dropped nothing.
  const spans = source.scene.spans.filter((span) => tookEffect(span) || span.cut.length > 0);
  return [...spans, ...recoveryOf(source), ...turnsOf(source)];
}

/** The line under a picture for the faults that it does not draw. `areMore` if it draws some. */
export function undrawnLine(spans: readonly FaultSpan[], areMore: boolean): Html | undefined {
  if (spans.length === 0) return undefined;
  const names = spans.map(({ fault }) => fault);
  const kinds = [...new Set(names)]
    .filter((name) => name !== UNNAMED_FAULT)
    .map((name) => [name, names.filter((each) => each === name).length] as const)
    .map(([name, times]) => (times > 1 ? `${name} ×${times}` : name));
  const which = kinds.length === 0 || kinds.length > MOST_KINDS ? "" : `: ${kinds.join(", ")}`;
  return html`<p class="undrawn" title="${kinds.join(", ")}">${counted(spans.length, areMore ? "more fault" : "fault")} in this period${which}</p>`;
}

/** While only a quorum is healed, the other nodes are cut off from it, which is a partition like any other. */
function recoveryOf({ run, scene }: RunInScene): FaultSpan[] {
  const isolation = coreIsolationOf(run.history);
  if (isolation === undefined) return [];
  const { from, until, core } = isolation;
  const cut = scene.nodes
    .filter((node) => !core.includes(node) && node !== CLIENTS)
    .flatMap((a) => core.flatMap((b) => [[a, b] as const, [b, a] as const]));
  return cut.length === 0
    ? []
    : [{ ...spanOf(RECOVERY, { time: from, index: -1, value: null }, until), cut }];
}

/** The turns of a store's last stage, which are drawn as the recovery is. */
function turnsOf({ run }: RunInScene): FaultSpan[] {
  return turnsIn(run.history).map(({ begin, end, away, entry, fault }) => {
    const span = spanOf(MINORITY_TEST, { ...begin, value: null }, end.time);
    const cut = away.flatMap((a) => entry.flatMap((b) => [[a, b] as const, [b, a] as const]));
    return fault === "pause" ? { ...span, nodes: away } : { ...span, cut };
  });
}
