/** What every output says of a finding. */
import type { Validity } from "../../../core/checker.ts";
import { nameOf } from "../../../reports/explain/name.ts";
import { extentOf, labelOf, remarksOn } from "../../findings/words.ts";
import type { Shown } from "./summary.ts";

/** A store is not committed, so what a CI job prints needs the job's files. */
export const NEEDS_STORE = 'on another machine, first download the CI artifact "store" into store/';

/** It follows the name of a finding, and introduces its script. */
export const PASTE =
  "can be repeated without the results folder. Paste this YAML into a file, and run npx faultline repro FILE";

export function toneOfFinding(finding: Parameters<typeof labelOf>[0]): Validity {
  const label = labelOf(finding);
  return label === "passing"
    ? "valid"
    : ["regressed", "new", "ongoing"].includes(label)
      ? "invalid"
      : "unknown";
}

/** The lines under its headline. The first says where it was seen, and may be empty. */
export function factsOf(finding: Shown): [string, ...string[]] {
  const { notes = [], stored, shrunk, livelock, script } = finding;
  // A script has the livelock as a comment.
  const loop = livelock && !script ? [`livelock: ${livelock}`] : [];
  const unrepeated = shrunk?.nondeterminism ?? stored?.nondeterminism ?? [];
  return [extentOf(finding), ...loop, ...[unrepeated].flat(), ...remarksOn(finding), ...notes];
}

/** The keys by which a suite's `known` matches the finding. They are no names, so only the details have them. */
export function signatureLine({ signature, headline, also = [] }: Shown, id = ""): string {
  const keys = [signature, ...also.map((each) => each.signature)].map((each) => `"${each}"`);
  const name = nameOf({ signature, headline });
  const note =
    name === nameOf({ signature }) ? "" : ` (the checker's name for what the report calls "${name}")`;
  return `signature${id && ` of ${id}`}: ${keys.join(", ")}${note}`;
}

export function commandsOf({
  stored,
  shrunk: run = stored,
  accept,
  repro,
  isReal,
  appeared,
  bisection,
}: Shown): [string, string][] {
  const commands = {
    [isReal ? "rerun (not deterministic)" : "repeat"]: run?.repeat,
    "to test a fix": repro,
    "to find the commit": appeared && !bisection ? repro?.replace("repro", "bisect") : undefined,
    "to accept it as a known bug": accept,
  };
  return Object.entries(commands).flatMap(([name, line]) => (line ? [[name, line]] : []));
}
