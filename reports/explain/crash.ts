/** Finds what a node had lost from its disk when it crashed. */

import { mentions } from "../../core/cluster/traffic/decoded.ts";
import { CRASH, type NodeEnd } from "../../core/result.ts";
import { at } from "../html/format.ts";
import type { Incident, Recording } from "./incident.ts";
import { type DataLoss, shortPath } from "./power-loss.ts";
import type { Row } from "./row.ts";
import type { Scene } from "./scene.ts";

/** The anomalies in which a node gives up. */
const ENDS: readonly string[] = [CRASH, "fatal log entry"];

/** Undefined if the violation is no crash, or its node had lost nothing. */
export function lossBeforeCrash({ run, scene, anomaly }: Incident<Recording>): DataLoss | undefined {
  const crash = run.result?.nodeEnds.find(
    ({ kind, node }) => kind === "crash" && node === anomaly.facts?.node,
  );
  return crash && ENDS.includes(anomaly.name) ? lossBefore(crash, scene) : undefined;
}

/** A program that does not survive its first power loss may lack a file that it writes only once. */
export function firstBootNote(incident: Incident<Recording>): string | undefined {
  const loss = lossBeforeCrash(incident);
  if (loss === undefined || incident.anomaly.facts?.exit === undefined) return undefined;
  return incident.scene.losses.some(({ node, time }) => node === loss.node && time < loss.time)
    ? undefined
    : "A power loss also takes what a node wrote at its first boot and never synced, unless the definition sets durableBoot: true.";
}

const TOP_FRAMES = 4;

/** The innermost frames of the crash that is the violation. */
export function topFramesOf({ run, anomaly }: Incident<Recording>): readonly string[] {
  const crash = run.result?.nodeEnds.find(
    ({ kind, node }) => kind === "crash" && node === anomaly.facts?.node,
  );
  return (ENDS.includes(anomaly.name) && crash?.stack?.slice(0, TOP_FRAMES)) || [];
}

/** What follows the words for a crash: ", after its db.json lost a page in a power loss". */
export function afterLoss(loss: DataLoss | undefined): string {
  return loss === undefined ? "" : `, after its ${loss.text} in a power loss`;
}

/** A wrong result is reported before a crash. If the crashed node had lost a file, that is still worth a step. */
export function crashSteps(incident: Incident<Recording>): Row[] {
  const crash = incident.run.result?.nodeEnds.find(({ kind }) => kind === "crash");
  const loss = crash && !lossBeforeCrash(incident) && lossBefore(crash, incident.scene);
  if (!loss) return [];
  const { node, time } = crash;
  const text = `${node} crashes at ${at(time)}${afterLoss(loss)}.`;
  return [{ text, time, rank: 0.85, marks: [{ node, time, kind: "crash", label: "crash" }] }];
}

/**
 * The node's last loss of a file that its error names. Otherwise its last loss of any file, unless it has since run for
 * longer than it took to crash.
 */
export function lossBefore(crash: NodeEnd, scene: Scene): DataLoss | undefined {
  const losses = scene.losses.filter(
    ({ node, time, files }) => node === crash.node && time <= crash.time && files.length > 0,
  );
  for (const loss of losses.toReversed()) {
    const file = loss.files.find((path) => mentions(crash.reason, path.slice(path.lastIndexOf("/") + 1)));
    if (file !== undefined) return { ...ofOneFile(loss, file), isBlamed: true };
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
