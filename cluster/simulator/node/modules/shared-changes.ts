/**
 * The changes to Node's classes that `prototypes.ts` cannot give to one guest alone. They are looked for only when the
 * run ends, which names them and undoes them.
 */
import { namesOf } from "../review/names.ts";
import { forgetValue, nameOfOwner, realmOf } from "./prototypes.ts";

type Properties = { readonly [key: PropertyKey]: PropertyDescriptor | undefined };

interface Change {
  readonly owner: object;
  readonly key: PropertyKey;
  readonly before: PropertyDescriptor | undefined;
}

export class SharedChanges {
  /** The properties of each class and prototype, from before the run's first guest got it. */
  readonly #before = new Map<object, Properties>();
  readonly #modules = new Set<string>();

  note(type: unknown): void {
    if (typeof type !== "function") return;
    for (const owner of [type, type.prototype])
      if (Object(owner) === owner && !this.#before.has(owner))
        this.#before.set(owner, Object.getOwnPropertyDescriptors(owner));
  }

  /** `exports` is a built-in module as a guest gets it. The classes that each guest has to itself are left out. */
  noteModule(name: string, exports: unknown): void {
    if (this.#modules.size === this.#modules.add(name).size) return;
    for (const key of namesOf(name).passed)
      if (/^[A-Z]/.test(key)) this.note(Object.getOwnPropertyDescriptor(exports, key)?.value);
  }

  /** A sentence on the first change, if there is any. */
  get remark(): string | undefined {
    const [first] = this.#changes();
    return (
      first &&
      `A program has set ${String(first.key)} on Node's ${nameOfOwner(first.owner)}, which the other nodes see too; if the program keeps state there, use --place processes.`
    );
  }

  undo(): void {
    for (const { owner, key, before } of this.#changes()) {
      if (before === undefined) Reflect.deleteProperty(owner, key);
      else Reflect.defineProperty(owner, key, before);
      forgetValue(owner, key);
    }
  }

  /** Faultline and Node put functions and objects on these classes too, but none of a guest's realm. */
  #changes(): Change[] {
    return [...this.#before].flatMap(([owner, properties]) =>
      Reflect.ownKeys(owner).flatMap((key) => {
        const before = Object.hasOwn(properties, key) ? properties[key] : undefined;
        const { get, set, value = get ?? set } = Reflect.getOwnPropertyDescriptor(owner, key) ?? {};
        if (before && Object.is(value, before.get ?? before.set ?? before.value)) return [];
        return Object(value) !== value || realmOf(value) !== undefined ? { owner, key, before } : [];
      }),
    );
  }
}
