/**
 * What hunts of one system on one backend keep for the next: `STORE/corpus/SYSTEM/BACKEND/`, one small file for each
 * draft, named by its hash. Hunts can share the directory without locks, directories merge by copying, and a damaged
 * file loses one draft.
 */

import { randomUUID } from "node:crypto";
import { existsSync, lstatSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { digestOf } from "../../../cluster/digest.ts";
import { unlessThrown } from "../../../core/attempt.ts";
import { isOfLaterFormat, migrated, withFormats } from "../../store/formats.ts";
import { MIGRATIONS } from "../../store/migrations/table.ts";
import { makeDirectory } from "../../store/run-directory.ts";
import { readPart } from "../../store/run-files.ts";
import { storedText } from "../../store/stored-json.ts";
import { Draft } from "./draft.ts";
import type { Memory } from "./hunter.ts";

/** Only a draft that is `failing` is worth repeating. */
const Entry = withFormats(z.object({ failing: z.boolean(), draft: Draft }), MIGRATIONS.draft);
const NAME = /^[0-9a-f]{16}\.json$/;
const MOST_BYTES = 100_000;
/** The newest are kept: what fails in no hunt again ages out. */
const MOST_FAILING = 50;

interface StoredDraft extends z.infer<typeof Entry> {
  readonly file: string;
}

export class CorpusDirectory {
  readonly path: string;

  constructor(store: string, system: string, place: string) {
    this.path = join(store, "corpus", system, place);
  }

  /** The newest first, and the files that were skipped as damaged. Files of a later format are left alone. */
  read(): Memory & { readonly damaged: readonly string[] } {
    const { entries, damaged } = this.#list();
    return { failing: entries.flatMap(({ failing, draft }) => (failing ? draft : [])), damaged };
  }

  /** Adds drafts that have failed, and removes the oldest and the damaged. Throws if it cannot be written. */
  write(failing: readonly Draft[]): void {
    if (failing.length > 0) makeDirectory(this.path);
    for (const draft of failing) this.#add(draft);
    const { entries, damaged } = this.#list();
    const surplus = entries.filter((entry) => entry.failing).slice(MOST_FAILING);
    for (const file of [...surplus.map((entry) => entry.file), ...damaged]) rmSync(file, { force: true });
  }

  #add(draft: Draft): void {
    const name = digestOf(JSON.stringify(draft), 16);
    const aside = join(this.path, `.${randomUUID()}.part`);
    try {
      writeFileSync(aside, storedText(Entry, { failing: true, draft }, this.path));
      renameSync(aside, join(this.path, `${name}.json`));
    } finally {
      rmSync(aside, { force: true });
    }
  }

  #list(): { readonly entries: readonly StoredDraft[]; readonly damaged: readonly string[] } {
    const entries: StoredDraft[] = [];
    const damaged: string[] = [];
    for (const file of this.#files()) {
      const bytes = readPart(file, 0, MOST_BYTES);
      // Another hunt has removed it meanwhile.
      if (bytes === undefined) continue;
      const value: unknown = unlessThrown(() => JSON.parse(bytes.toString()));
      const data = unlessThrown(() => Entry.parse(migrated(Entry, value, file)));
      if (data !== undefined) entries.push({ ...data, file });
      else if (!isOfLaterFormat(Entry, value)) damaged.push(file);
    }
    return { entries, damaged };
  }

  #files(): readonly string[] {
    if (!existsSync(join(this.path, "/"))) return [];
    return readdirSync(this.path)
      .filter((name) => NAME.test(name))
      .sort()
      .map((name) => join(this.path, name))
      .map((file) => ({ file, written: lstatSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0 }))
      .sort((a, b) => b.written - a.written)
      .map(({ file }) => file);
  }
}
