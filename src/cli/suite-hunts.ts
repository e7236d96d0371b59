/** The hunts of a suite's cells, with the corpus that `faultline hunt` uses too. */
import { hashLabel } from "../../core/runtime/random.ts";
import { Hunter } from "../campaign/hunt/hunter.ts";
import { spaceOf } from "../campaign/hunt/space.ts";
import type { Cell } from "../campaign/suite/suite.ts";
import { CorpusDirectory } from "../store/corpus-directory.ts";
import { recall, remember } from "./hunt-blind.ts";
import { project } from "./project.ts";

export class SuiteHunts {
  readonly #hunts = new Map<string, { readonly hunter: Hunter; readonly corpus: CorpusDirectory }>();
  readonly #store: string;
  readonly #done: number;

  /** `done` counts the trials before an interruption: a hunt that goes on must not begin with the same ones. */
  constructor(store: string, done: number) {
    this.#store = store;
    this.#done = done;
  }

  hunter({ id, plan, seeds }: Cell): Hunter {
    const begun = this.#hunts.get(id);
    if (begun !== undefined) return begun.hunter;
    const space = spaceOf(plan, project());
    const corpus = new CorpusDirectory(this.#store, space.system.name, space.place);
    const hunter = new Hunter(space, hashLabel(this.#done, `${id} ${seeds.first}`), recall(corpus));
    this.#hunts.set(id, { hunter, corpus });
    return hunter;
  }

  save(): void {
    for (const { hunter, corpus } of this.#hunts.values()) remember(corpus, hunter);
  }
}
