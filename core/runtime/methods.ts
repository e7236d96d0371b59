/** Lists the methods of an object that a user has written, which may be an instance of a class. */

/** The names of its functions, with those of its classes. It calls no getter. */
export function methodsOf(owner: object): string[] {
  const names = new Set<string>();
  // Every chain of prototypes ends with Object.prototype, which may be that of another realm.
  const isOwn = (each: object | null): each is object =>
    each === owner || (each !== null && Object.getPrototypeOf(each) !== null);
  for (let each: object | null = owner; isOwn(each); each = Object.getPrototypeOf(each))
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(each)))
      if (typeof value === "function" && name !== "constructor") names.add(name);
  return [...names];
}

/**
 * The methods that are meant for a caller from outside. A method is left out as a helper if its name begins with an
 * underscore, or if the source of another method reads it from `this`.
 */
export function publicMethodsOf(owner: object): string[] {
  const names = methodsOf(owner);
  const used = new Set(
    names.flatMap((name) =>
      [...String(Reflect.get(owner, name)).matchAll(/\bthis\s*\??\.\s*([\w$]+)/g)]
        .map(([, other]) => other)
        .filter((other) => other !== name),
    ),
  );
  return names.filter((name) => !name.startsWith("_") && !used.has(name));
}

/** A copy of `original` with some fields replaced. The other methods of an instance of a class keep their `this`. */
export function overlaid<Original extends object>(original: Original, changes: object): Original {
  const copy = { ...original, ...changes };
  if (Object.getPrototypeOf(original) === Object.prototype) return copy;
  return new Proxy(copy, {
    has: (own, name) => name in own || name in original,
    get(own, name) {
      if (Object.hasOwn(changes, name)) return Reflect.get(own, name);
      const other: unknown = Reflect.get(original, name);
      return typeof other === "function" && name !== "constructor" ? other.bind(original) : other;
    },
  });
}
