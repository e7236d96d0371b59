/** Stride scheduling: each party is charged its work over its share, and the party with the least charge goes next. */
export class Shares<Party> {
  readonly #shareOf: (party: Party) => number;
  readonly #charges = new Map<Party, number>();
  #runs = 0;
  #work = 0;

  constructor(shareOf: (party: Party) => number) {
    this.#shareOf = shareOf;
  }

  /** A run whose work is unknown counts as an average run. */
  charge(party: Party, work = this.#mean): void {
    this.#charges.set(party, (this.#charges.get(party) ?? 0) + work / this.#shareOf(party));
    this.#runs++;
    this.#work += work;
  }

  /** The first of the parties with the least charge. `pending` has a party once for each run that is not charged yet. */
  next(parties: readonly Party[], pending: readonly Party[]): Party | undefined {
    const chargeOf = (party: Party): number =>
      (this.#charges.get(party) ?? 0) +
      (pending.filter((each) => each === party).length * this.#mean) / this.#shareOf(party);
    return parties.toSorted((a, b) => chargeOf(a) - chargeOf(b))[0];
  }

  get #mean(): number {
    return this.#runs === 0 ? 1 : this.#work / this.#runs;
  }
}
