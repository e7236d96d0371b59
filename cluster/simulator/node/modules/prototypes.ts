/**
 * Guests share Node's classes, whose methods instrumentation replaces. A value that a guest has put on one of their
 * prototypes becomes an accessor, which gives it to that guest alone.
 */
import { current } from "../current.ts";
import type { Guest } from "../guest.ts";

interface Slot {
  /** What everybody else sees. Undefined if it is inherited. */
  usual: { readonly value: unknown } | undefined;
  readonly own: WeakMap<object, unknown>;
  /** The getter of its accessor, once it is one. */
  get?: () => unknown;
  /** The getter with which the class came. */
  readonly original?: (() => unknown) | undefined;
}

/** The modules whose classes are worth instrumenting, and are shared by all guests. */
const INSTRUMENTED = /^(async_hooks|buffer|crypto|url|events|stream|net|tls|dgram|dns|https?|http2)$/;
const slots = new WeakMap<object, Map<PropertyKey, Slot>>();
const ofModules = new Set<object>();
/** The classes of each module. */
const known = new Map<string, readonly object[]>();
/** The guest of each realm, by the realm's `Object.prototype`. */
const owners = new WeakMap<object, Guest>();
/** What was scanned within the guest's present callback, so that any change since then is the guest's. */
const freshOf = (): Set<object> => new Set();

/** Remembers the properties of a module's classes, before the guest gets the module. */
export function notePrototypes(name: string, exports: unknown, guest: Guest): void {
  owners.set(guest.globals.Object.prototype, guest);
  // The other classes that tracers wrap in this module are each guest's own.
  if (name === "fs") noteShared(Object(exports).Dir, ofModules);
  if (!INSTRUMENTED.test(name)) return;
  if (!known.has(name))
    known.set(
      name,
      Object.values(Object.getOwnPropertyDescriptors(exports))
        .map(({ value }) => value)
        .filter((value) => typeof value === "function" && /^[A-Z]/.test(value.name)),
    );
  const fresh = guest.local(freshOf);
  for (const type of known.get(name) ?? []) {
    noteShared(type, ofModules);
    for (const owner of [type, Object(type).prototype]) {
      if (!slots.has(owner) || fresh.has(owner)) continue;
      scan(owner, undefined);
      fresh.add(owner);
    }
  }
}

/** The same for one object or class. A wrapper that stayed on it would keep its guest alive, and run in later ones. */
export function noteShared<Value>(value: Value, watched: Set<object>): Value {
  for (const owner of [value, Object(value).prototype]) {
    if (Object(owner) !== owner) continue;
    watched.add(owner);
    if (slots.has(owner)) continue;
    const byKey = new Map<PropertyKey, Slot>();
    slots.set(owner, byKey);
    for (const key of Reflect.ownKeys(owner)) {
      const { value, get } = Reflect.getOwnPropertyDescriptor(owner, key) ?? {};
      byKey.set(key, { usual: get ? undefined : { value }, own: new WeakMap(), original: get });
    }
  }
  return value;
}

/** To be called after a guest may have changed classes, and before anybody else runs. */
export function isolatePrototypes(guest: Guest): void {
  owners.set(guest.globals.Object.prototype, guest);
  for (const prototype of [...ofModules, ...guest.realm.shared]) scan(prototype, guest);
  guest.local(freshOf).clear();
}

/** `latest` is the guest that has just run. */
function scan(prototype: object, latest: Guest | undefined): void {
  // Each guest has its own classes of `fetch`.
  if (realmOf(prototype) !== undefined) return;
  const byKey = slots.get(prototype) as Map<PropertyKey, Slot>;
  for (const key of Reflect.ownKeys(prototype)) {
    const property = Reflect.getOwnPropertyDescriptor(prototype, key) ?? {};
    const { get, enumerable = false, configurable } = property;
    const slot: Slot = byKey.get(key) ?? { usual: undefined, own: new WeakMap() };
    byKey.set(key, slot);
    // Instrumentation that finds an accessor may replace its getter.
    const isReplaced = get !== undefined && (slot.get ?? get) !== get;
    if (get !== undefined && !isReplaced) {
      if (get !== slot.get && get !== slot.original) remarkOn(realmOf(get), prototype, key);
      continue;
    }
    const value: unknown = isReplaced ? get.call(prototype) : property.value;
    if (!isReplaced && slot.get === undefined && slot.usual && Object.is(value, slot.usual.value)) continue;
    const guest = authorOf(value, usualOf(slot, prototype, key), prototype, latest);
    if (guest === undefined || !configurable) {
      slot.usual = { value };
      remarkOn(guest, prototype, key);
      continue;
    }
    slot.own.set(guest, value);
    slot.get ??= function (this: object) {
      return (current.loop && slot.own.get(current.loop)) ?? usualOf(slot, prototype, key, this);
    };
    Object.defineProperty(prototype, key, {
      enumerable,
      configurable,
      get: slot.get,
      set(this: object, value: unknown) {
        if (this !== prototype)
          Object.defineProperty(this, key, { value, writable: true, enumerable: true, configurable: true });
        else if (current.loop === undefined) slot.usual = { value };
        else slot.own.set(current.loop, value);
      },
    });
  }
}

function usualOf({ usual }: Slot, prototype: object, key: PropertyKey, self = prototype): unknown {
  return usual ? usual.value : Reflect.get(Object(Object.getPrototypeOf(prototype)), key, self);
}

/** The guest that has put `value` in the place of `usual`, if that can be known. */
function authorOf(
  value: unknown,
  usual: unknown,
  prototype: object,
  latest: Guest | undefined,
): Guest | undefined {
  if (value === usual) return undefined;
  // A primitive has no realm, such as the mark with which instrumentation avoids wrapping a method twice.
  if (Object(value) !== value) return latest?.local(freshOf).has(prototype) ? latest : undefined;
  // A wrapper may inherit from the method that it wraps, which hides its realm.
  const isWrapper =
    typeof usual === "function" && Object.prototype.isPrototypeOf.call(usual, value as object);
  return isWrapper ? latest : realmOf(value as object);
}

export function realmOf(value: object): Guest | undefined {
  for (let above: object | null = value; above !== null; above = Object.getPrototypeOf(above))
    if (owners.has(above)) return owners.get(above);
  return undefined;
}

/** To be called when a change to a property has been undone. */
export function forgetValue(prototype: object, key: PropertyKey): void {
  const slot = slots.get(prototype)?.get(key);
  const property = Reflect.getOwnPropertyDescriptor(prototype, key);
  if (slot && !property?.get) slot.usual = property && { value: property.value };
}

export function nameOfOwner(owner: object): string {
  return typeof owner === "function" ? owner.name : `${owner.constructor.name}.prototype`;
}

/** An accessor or a property that is not configurable cannot be given to one guest alone. */
function remarkOn(guest: Guest | undefined, prototype: object, key: PropertyKey): void {
  if (!guest?.alive) return;
  guest.surroundings.remarks.add(
    "shared class",
    `The program of ${guest.runtime.node} has defined ${String(key)} on Node's ${nameOfOwner(prototype)}, which the other nodes see too; if the program keeps state there, use --place processes.`,
  );
}
