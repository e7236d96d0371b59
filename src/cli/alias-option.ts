import { Option } from "commander";

/** A second name for a flag. Both set the same value, and `--help` lists both. */
export class AliasOption extends Option {
  readonly #original: Option;

  constructor(flags: string, original: string) {
    super(flags, `same as ${original}`);
    this.#original = new Option(original);
  }

  override attributeName(): string {
    return this.#original.attributeName();
  }
}

/** An alias that a release had. The help sets it apart, below the flags. */
export function olderSpelling(flags: string, original: string): Option {
  return new AliasOption(flags, original).helpGroup("Older spellings:");
}
