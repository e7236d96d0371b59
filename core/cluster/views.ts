/** A view is an object with some of its members replaced. Each fault gets a view of the cluster. */

const origins = new WeakMap<object, object>();

/** Returns `original` with the members of `replaced`. Its other methods still run on the original, which may have private fields. */
export function viewOf<Original extends object>(original: Original, replaced: Partial<Original>): Original {
  const view = new Proxy(replaced, {
    get(_, key) {
      if (Object.hasOwn(replaced, key)) return Reflect.get(replaced, key);
      const member: unknown = Reflect.get(original, key);
      return typeof member === "function" ? member.bind(original) : member;
    },
    has: (_, key) => key in replaced || key in original,
    ownKeys: () => [...new Set([...Reflect.ownKeys(original), ...Reflect.ownKeys(replaced)])],
    getOwnPropertyDescriptor(_, key) {
      const found = [replaced, original]
        .map((each) => Reflect.getOwnPropertyDescriptor(each, key))
        .find(Boolean);
      return found && { ...found, configurable: true };
    },
  });
  origins.set(view, originOf(original));
  return view as Original;
}

/** The object that a view stands for. State that all faults of a run share is kept under this key. */
export function originOf(view: object): object {
  return origins.get(view) ?? view;
}
