/** Finds and reads the folders that etcd's robustness tests leave behind. */
import { existsSync, readdirSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { readJsonValues } from "../../core/history/formats/json.ts";
import type { Recording } from "../../core/history/formats/recorder.ts";
import { type ClientReport, readRobustness } from "../../core/history/formats/robustness.ts";
import { TextSource } from "../../core/history/formats/text-source.ts";
import type { Json } from "../../core/history/op.ts";
import { naming } from "./file-errors.ts";
import { wholeText } from "./file-pieces.ts";

export const ROBUSTNESS_REPORT = "report of etcd's robustness tests";

const FILES = { operations: "operations.json", watches: "watch.json" } as const;

/** The folders of the report's clients; empty if `path` is not such a report. */
function clientsOf(path: string): readonly string[] {
  if (!existsSync(path) || !statSync(path).isDirectory()) return [];
  const clients = readdirSync(path).filter((name) => /^client-\d+$/.test(name));
  return clients
    .sort((a, b) => Number(a.slice(7)) - Number(b.slice(7)))
    .map((name) => join(path, name))
    .filter((client) => Object.values(FILES).some((file) => existsSync(join(client, file))));
}

export function isRobustnessReport(path: string): boolean {
  return clientsOf(path).length > 0;
}

/** Throws UsageError that names the file. */
export function readRobustnessReport(path: string): Recording {
  const reports = clientsOf(path).map(
    (client): ClientReport => ({
      name: basename(client),
      operations: values(join(client, FILES.operations)),
      watches: values(join(client, FILES.watches)),
    }),
  );
  return naming(path, undefined, () => readRobustness(reports));
}

function values(file: string): readonly Json[] {
  if (!existsSync(file)) return [];
  // Leases are 64 bits, more than a number holds.
  const text = wholeText(file).replace(/"LeaseID":\s*(-?\d+)/g, '"LeaseID": "$1"');
  return naming(file, undefined, () => [...readJsonValues(new TextSource([text]))]);
}
