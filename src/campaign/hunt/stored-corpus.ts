/** The corpus in the store. No verdict depends on it, so trouble with it is only a warning. */
import { counted } from "../../../reports/html/format.ts";
import { reasonOf } from "../../run/best-effort.ts";
import { WHOLE } from "../../settings/shard.ts";
import type { Session } from "../session.ts";
import type { Space } from "../space/space.ts";
import { CorpusDirectory } from "./corpus-directory.ts";
import type { Hunter, Memory } from "./hunter.ts";

export class StoredCorpus {
  readonly #directory: CorpusDirectory;
  readonly #warn: (message: string) => void;

  constructor({ system, place }: Space, session: Session) {
    this.#directory = new CorpusDirectory(session.store, system.name, place);
    this.#warn = (message) => session.notify({ kind: "warning", message });
  }

  /** Shards that have the same corpus repeat different drafts of it. */
  recall({ index, count } = WHOLE): Memory | undefined {
    const { path } = this.#directory;
    const isOwn = ({ seed }: { readonly seed: number }): boolean => seed % count === index - 1;
    try {
      const { failing, damaged } = this.#directory.read();
      if (damaged.length > 0) this.#warn(`${path}: skipped ${counted(damaged.length, "damaged file")}`);
      return { failing: failing.filter(isOwn) };
    } catch (error) {
      this.#warn(`${path}: cannot be read (${reasonOf(error)}); the hunt starts without a corpus`);
      return undefined;
    }
  }

  remember({ ledger }: Hunter): void {
    try {
      this.#directory.write(ledger.failingDrafts);
    } catch (error) {
      this.#warn(`the corpus was not saved: ${reasonOf(error)}`);
    }
  }
}
