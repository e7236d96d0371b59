/** Follows a campaign that runs in another process. */
import fs from "node:fs";
import { join } from "node:path";
import { unlessThrown } from "../core/attempt.ts";

/** The whole entries so far of the one campaign in `store`. */
export function journalIn<Entry>(store: string): Entry[] {
  const campaigns = join(store, "campaigns");
  return (unlessThrown(() => fs.readdirSync(campaigns)) ?? [])
    .map((name) => unlessThrown(() => fs.readFileSync(join(campaigns, name, "trials.jsonl"), "utf8")))
    .filter((text) => text !== undefined)
    .slice(0, 1)
    .flatMap((text) => text.split("\n").slice(0, -1))
    .map((line) => JSON.parse(line));
}
