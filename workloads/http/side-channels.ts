/** Code that takes an address may write beside `http`, by `fetch` or a driver. A refusal then proves nothing. */

const ADDRESSES: readonly string[] = ["address", "addressOf", "services", "endpoint"];

/** Records which fields of a context the user's code reads. */
export class TakenFields {
  readonly #names = new Set<PropertyKey>();

  watch<Context extends object>(context: Context): Context {
    return new Proxy(context, {
      get: (target, name) => {
        const value: unknown = Reflect.get(target, name);
        if (value !== undefined) this.#names.add(name);
        return value;
      },
    });
  }

  has(name: string): boolean {
    return this.#names.has(name);
  }

  /** Whether an address was taken, and not for the refused request itself. */
  mayBypass(refusal: Error): boolean {
    return ADDRESSES.some((name) => this.has(name)) && !/^\w+ http/.test(refusal.message);
  }
}
