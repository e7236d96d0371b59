/** Finds what a node had lost from its disk when it crashed. */
import { CRASH } from "../../core/result.ts";
import type { Incident, Recording } from "./incident.ts";
import { type DataLoss, shortPath } from "./power-loss.ts";

/** The anomalies in which a node gives up. */
const ENDS: readonly string[] = [CRASH, "fatal log entry"];

/**
 * The last loss of a file that its error names. Otherwise its last loss of any file, unless it has since run for longer
 * than it took to crash. Undefined if the violation is no crash.
 */
export function lossBeforeCrash({ run, scene, anomaly }: Incident<Recording>): DataLoss | undefined {
  const crash = run.result?.nodeEnds.find(
    ({ kind, node }) => kind === "crash" && node === anomaly.facts?.node,
  );
  if (crash === undefined || !ENDS.includes(anomaly.name)) return undefined;
  const losses = scene.losses.filter(
    ({ node, time, files }) => node === crash.node && time <= crash.time && files.length > 0,
  );
  const words = crash.reason.split(/[^\w.-]+/).map((word) => word.replace(/\.$/, ""));
  for (const loss of losses.toReversed()) {
    const file = loss.files.find((path) => words.includes(path.slice(path.lastIndexOf("/") + 1)));
    if (file !== undefined) return ofOneFile(loss, file);
  }
  const last = losses.at(-1);
  const outages = scene.outages.filter(
    ({ node, kind, until }) =>
      node === crash.node && kind === "down" && until >= (last?.time ?? 0) && until <= crash.time,
  );
  const lives = outages.map(({ until }, i) => (outages[i + 1]?.from ?? crash.time) - until);
  return lives.every((life) => life <= (lives.at(-1) as number)) ? last : undefined;
}

function ofOneFile(loss: DataLoss, file: string): DataLoss {
  if (loss.files.length === 1) return loss;
  const isGone = loss.gone?.includes(file) === true;
  return { ...loss, files: [file], isGone, text: `${shortPath(file)} ${isGone ? "vanished" : "lost data"}` };
}
