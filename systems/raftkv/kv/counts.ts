/** The operations that a member's store has applied, counted as by etcd's metrics. They are not replicated. */
export class OperationCounts {
  /** Also the comparisons of transactions. */
  ranges = 0;
  puts = 0;
  /** One for each request, and for each key of a revoked lease. */
  deletes = 0;
  /** Requests of more than one operation. */
  txns = 0;
  grants = 0;
  revocations = 0;
  #counted = 0;

  endRequest(): void {
    const operations = this.ranges + this.puts + this.deletes;
    if (operations > this.#counted + 1) this.txns++;
    this.#counted = operations;
  }
}
