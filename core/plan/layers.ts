/**
 * Settings come in layers, such as a system's defaults, a file and flags. This file has the one rule by which layers are
 * merged: maps merge field by field at every depth, and any other value replaces the value below it.
 */

export type Settings = { readonly [name: string]: unknown };

/** Unlike `isObject`, it is false for a URL or a Map, which a system's options may hold. */
function isGroup(value: unknown): value is Settings {
  return Object.prototype.toString.call(value) === "[object Object]";
}

/** `below` with `above` on top. A field of `above` that is undefined counts as left out. */
export function merged<Layer extends object>(below: Layer, above: NoInfer<Layer>): Layer {
  const all = new Map<string, unknown>(Object.entries(below));
  for (const [name, value] of Object.entries(above)) {
    const lower = all.get(name);
    if (value !== undefined) all.set(name, isGroup(lower) && isGroup(value) ? merged(lower, value) : value);
  }
  return Object.fromEntries(all) as Layer;
}

/**
 * Turns the paths of a layer, such as `network.loss`, into groups. A path overrides a group of the same layer. Names
 * inside a group keep their dots, since they may name a file or an option of a server.
 */
export function nested(layer: Settings): Settings {
  const entries = Object.entries(layer).filter(([, value]) => value !== undefined);
  const groups = entries
    .filter(([path]) => path.includes("."))
    .map(
      ([path, value]) => path.split(".").reduceRight((inner, name) => ({ [name]: inner }), value) as Settings,
    );
  return groups.reduce<Settings>(merged, Object.fromEntries(entries.filter(([path]) => !path.includes("."))));
}

/** The reverse of `nested`: each value by its whole path. A group stays whole if no path can name its fields. */
export function flattened(layer: Settings): Settings {
  const leavesOf = ([path, value]: [string, unknown]): [string, unknown][] => {
    const fields = isGroup(value) ? Object.entries(value) : [];
    if (fields.length === 0 || fields.some(([name]) => /[.=]/.test(name))) return [[path, value]];
    return fields.flatMap(([name, inner]) => leavesOf([`${path}.${name}`, inner]));
  };
  return Object.fromEntries(Object.entries(layer).flatMap(leavesOf));
}

/** The value at a path such as `network.loss`, in nested settings. */
export function settingAt(settings: object, path: string): unknown {
  return path.split(".").reduce<unknown>((group, name) => Object(group)[name], settings);
}
