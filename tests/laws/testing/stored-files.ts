/** Finds the data files of a store, opens each with the product's own reader, and damages files as accidents do. */
import fs from "node:fs";
import { basename, dirname, join } from "node:path";
import * as fc from "fast-check";
import { UncheckedPlan } from "../../../core/result/schemas.ts";
import { COMPARISONS } from "../../../src/against/outcome.ts";
import { EXPLORATIONS, explorations } from "../../../src/campaign/explore/campaign.ts";
import { hunts } from "../../../src/campaign/hunt/campaign.ts";
import { CorpusDirectory } from "../../../src/campaign/hunt/corpus-directory.ts";
import { HUNTS } from "../../../src/campaign/hunt/output.ts";
import { suiteShards } from "../../../src/campaign/suite/campaign.ts";
import { NIGHT_FILES } from "../../../src/campaign/suite/unreadable.ts";
import { sweeps } from "../../../src/campaign/sweep/campaign.ts";
import { tunings } from "../../../src/campaign/tune/campaign.ts";
import { TUNINGS } from "../../../src/campaign/tune/output.ts";
import { zoos } from "../../../src/campaign/zoo/campaign.ts";
import { FindingRecords } from "../../../src/findings/records.ts";
import { CampaignDirectory } from "../../../src/store/campaign-directory.ts";
import { CampaignFiles, TRIALS } from "../../../src/store/campaign-files.ts";
import { RunDirectory } from "../../../src/store/run-directory.ts";

/** The paths within the store of its JSON files, without those that nodes have written. */
export function dataFilesIn(store: string): string[] {
  return fs
    .readdirSync(store, { recursive: true, encoding: "utf8" })
    .filter((path) => /\.jsonl?$/.test(path) && !/^latest\/|\/members\//.test(path))
    .sort();
}

/** The content of a file as its reader should give it, which is without the numbers of formats. */
export function dataOf(path: string): unknown {
  const bare = ({ version, ...data }: Record<string, unknown>) =>
    typeof version === "string" ? { version, ...data } : data;
  const content = contentOf(path);
  return Array.isArray(content) ? content.map(bare) : bare(Object(content));
}

/** The content of a file, without any schema. */
export function contentOf(path: string): unknown {
  const text = fs.readFileSync(path, "utf8");
  return JSON.parse(path.endsWith(".jsonl") ? `[${text.split("\n").slice(0, -1)}]` : text);
}

const KINDS = {
  explore: explorations,
  hunt: hunts,
  suite: suiteShards,
  sweep: sweeps,
  tune: tunings,
  zoo: zoos,
};

const PARTS_OF_RUN: Record<string, (run: RunDirectory) => unknown> = {
  "plan.json": (run) => run.plan(),
  "build.json": (run) => run.build(),
  "commit.json": (run) => run.commit(),
  "system.json": (run) => ({ file: run.systemFile() }),
  "masks.json": (run) => run.masks(),
  "context.json": (run) => run.context(),
  "related.json": (run) => run.related(),
  "result.json": (run) => run.result(),
  "cross-check.json": (run) => run.crossCheck(),
  "cause.json": (run) => run.read().result?.cause,
  "probes.jsonl": (run) => run.read().history.columns.probes,
  "requests.jsonl": (run) => run.read().requests,
  "trace.jsonl": (run) => run.read().trace,
  "messages.jsonl": (run) => run.read().messages,
  "files.jsonl": (run) => run.read().files,
  "usage.jsonl": (run) => run.read().usage,
  "history.jsonl": (run) => run.readJournal().history.events,
};

/** What Faultline reads from a file. Undefined for a new kind of file, which has to be added here. */
export function readBack(store: string, path: string): unknown {
  const [folder, system = "", place = ""] = path.split("/");
  const [file, directory] = [basename(path), new CampaignFiles(join(store, dirname(path)))];
  const run = RunDirectory.find(directory.path);
  if (run !== undefined) return PARTS_OF_RUN[file]?.(run);
  if (folder === "findings") return new FindingRecords(store).read(basename(file, ".json"));
  if (folder === "corpus") {
    const entry = contentOf(join(store, path)) as { draft: { seed: number } };
    const { failing } = new CorpusDirectory(store, system, place).read();
    return { ...entry, draft: failing.find(({ seed }) => seed === entry.draft.seed) };
  }
  const campaign = folder === "campaigns" ? CampaignDirectory.open(directory.path).campaign : undefined;
  if (file === "campaign.json") return campaign;
  if (file === TRIALS)
    return [...directory.trials<unknown>(KINDS[campaign?.command ?? "suite"].entry(UncheckedPlan))];
  const stored =
    [HUNTS, EXPLORATIONS, TUNINGS, COMPARISONS].find((each) => each.folder === folder) ??
    NIGHT_FILES.find((each) => each.file === file);
  return stored && directory.read<unknown>(stored);
}

/** Each takes the JSON of a file or of one line, and a number that chooses a position. */
const DAMAGES = {
  truncated: (json: string, at: number): string => json.slice(0, 1 + (at % (json.length - 1))),
  zeroed: (json: string): string => "\0".repeat(json.length),
  "other JSON": (_: string, at: number): string => ["null", "7", '"text"', "{}", "[7]"][at % 5] as string,
  "wrong field": (json: string, at: number): string => {
    const value = JSON.parse(json);
    const keys = Object.keys(value);
    const key = keys[at % keys.length] ?? 0;
    return JSON.stringify(Object.assign(value, { [key]: typeof value[key] === "number" ? "text" : 7 }));
  },
};

export interface Damage {
  readonly kind: keyof typeof DAMAGES | "emptied" | "replaced by a folder";
  readonly at: number;
}

export const damages: fc.Arbitrary<Damage> = fc.record({
  kind: fc.constantFrom(...(Object.keys(DAMAGES) as Damage["kind"][]), "emptied", "replaced by a folder"),
  at: fc.nat(),
});

export function damage(path: string, { kind, at }: Damage): void {
  const text = fs.readFileSync(path, "utf8").trim();
  fs.rmSync(path);
  if (kind === "replaced by a folder") fs.mkdirSync(path);
  else if (kind === "emptied") fs.writeFileSync(path, "");
  else {
    const parts = path.endsWith(".jsonl") ? text.split("\n") : [text];
    const changed = parts.map((json, i) => (i === at % parts.length ? DAMAGES[kind](json, at) : json));
    fs.writeFileSync(path, `${changed.join("\n")}\n`);
  }
}

/** The objects whose keys are data, such as the names of figures, or are the fields of a plan. */
const MAPS = /^(suite|plans?|limits|figures|lowerBounds|files|methods|suites)$/;

/** Adds a field to each object of the file, as a later release might. */
export function addLaterFields(path: string): void {
  const extended = (value: unknown, key: string): unknown => {
    if (typeof value !== "object" || value === null || MAPS.test(key)) return value;
    if (Array.isArray(value)) return value.map((each) => extended(each, key));
    const fields = Object.entries(value).map(([name, each]) => [name, extended(each, name)]);
    return { ...Object.fromEntries(fields), later: ["field"] };
  };
  const content = extended(contentOf(path), "");
  const values = path.endsWith(".jsonl") ? (content as unknown[]) : [content];
  fs.writeFileSync(path, values.map((each) => `${JSON.stringify(each)}\n`).join(""));
}
