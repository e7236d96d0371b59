/** A map from a key of the store and one of its values. Numbers, the common case, are looked up without making a text. */
import type { Json } from "../core/history/op.ts";

export class ByValue<T> {
  readonly #keys = new Map<string, Map<number | string, T>>();

  has(key: string, value: Json): boolean {
    return this.#keys.get(key)?.has(nameOf(value)) ?? false;
  }

  get(key: string, value: Json): T | undefined {
    return this.#keys.get(key)?.get(nameOf(value));
  }

  set(key: string, value: Json, item: T): void {
    const values = this.#keys.get(key);
    if (values === undefined) this.#keys.set(key, new Map<number | string, T>().set(nameOf(value), item));
    else values.set(nameOf(value), item);
  }

  /** Returns the item, which `create` makes if there is none yet. */
  getOrInsert(key: string, value: Json, create: () => T): T {
    const known = this.get(key, value);
    if (known !== undefined) return known;
    const item = create();
    this.set(key, value, item);
    return item;
  }
}

function nameOf(value: Json): number | string {
  return typeof value === "number" ? value : JSON.stringify(value);
}
