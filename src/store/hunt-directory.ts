/**
 * What a hunt leaves for its readers: `STORE/hunts/SYSTEM/TIME/`.
 *
 *   summary.json   the output of `--json`
 *   index.html     the page that a person opens
 *   junit.xml      for build servers
 *   summary.md     for the page of a job
 */
import { join } from "node:path";
import { z } from "zod";
import { LIMITS } from "../settings/limits.ts";
import { makeNewDirectory, stampOf } from "./campaign-directory.ts";
import { foldersIn, readPart, writeWhole } from "./run-files.ts";

const tracked = {
  id: z.string(),
  state: z.enum(["new", "ongoing", "gone", "unconfirmed"]),
  accepted: z.string().exactOptional(),
};

/** The part of a summary that later hunts and `serve` show. */
const PastHunt = z.object({
  started: z.string(),
  place: z.string(),
  validity: z.enum(["valid", "invalid", "unknown", "broken"]),
  trials: z.record(z.string(), z.number()),
  findings: z.array(z.object({ ...tracked, trials: z.number() })),
  earlier: z.array(z.object(tracked)),
  coverage: z.object({ features: z.number() }),
});
export type PastHunt = z.infer<typeof PastHunt> & {
  /** The name of its directory. */
  readonly name: string;
  readonly page: string;
};

export class HuntDirectory {
  readonly path: string;

  constructor(store: string, system: string, started: string) {
    this.path = makeNewDirectory(join(store, "hunts", system), stampOf(started));
  }

  /** Returns the file's path. */
  write(name: "summary.json" | "index.html" | "junit.xml" | "summary.md", text: string): string {
    writeWhole(join(this.path, name), text);
    return join(this.path, name);
  }
}

/** The systems that were hunted in `store`. */
export function huntedSystems(store: string): readonly string[] {
  return foldersIn(store).includes("hunts") ? foldersIn(join(store, "hunts")).toSorted() : [];
}

/**
 * The page of a hunt; undefined if there is no such hunt. Only listed names are resolved, so no name can escape the
 * store.
 */
export function huntPage(store: string, system: string, name: string): string | undefined {
  return namesOf(store, system).includes(name) ? join(store, "hunts", system, name, "index.html") : undefined;
}

/**
 * The newest hunts that are `wanted`. One with a missing or damaged summary is left out, and a resumed one is listed
 * once.
 */
export function pastHunts(
  store: string,
  system: string,
  most: number,
  wanted: (hunt: PastHunt) => boolean = () => true,
): readonly PastHunt[] {
  const hunts: PastHunt[] = [];
  for (const name of namesOf(store, system)) {
    const path = join(store, "hunts", system, name);
    const summary = parsed(readPart(join(path, "summary.json"), 0, LIMITS.jsonBytes)?.toString());
    const hunt = summary && { ...summary, name, page: join(path, "index.html") };
    if (hunt === undefined || hunt.started === hunts.at(-1)?.started || !wanted(hunt)) continue;
    if (hunts.push(hunt) === most) break;
  }
  return hunts;
}

function namesOf(store: string, system: string): readonly string[] {
  return huntedSystems(store).includes(system)
    ? foldersIn(join(store, "hunts", system))
        .toSorted()
        .toReversed()
    : [];
}

function parsed(text = ""): z.infer<typeof PastHunt> | undefined {
  try {
    return PastHunt.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
}
