/** A guest's time zone is that of its `TZ`, or UTC, and its locale is en-US, whatever those of the real process are. */
import { wrap } from "./current.ts";
import { patchLocalTime, TimeZone } from "./time-zone.ts";

export const LOCALE = "en-US";

let machine: Intl.ResolvedDateTimeFormatOptions | undefined;
/** The realms that are patched. */
const zones = new WeakMap<object, TimeZone>();

export function zoneOf(realm: typeof globalThis): string {
  return zones.get(realm)?.name ?? "UTC";
}

/** Patches the realm only once it differs from the machine. Returns false if the zone is unknown, which leaves UTC. */
export function fixLocale(realm: typeof globalThis, name = "UTC"): boolean {
  machine ??= new Intl.DateTimeFormat().resolvedOptions();
  const isPatched = zones.has(realm);
  if (!isPatched && name === "UTC" && machine.timeZone === name && machine.locale === LOCALE) return true;
  const named = TimeZone.named(name);
  const zone = (): TimeZone => zones.get(realm) as TimeZone;
  zones.set(realm, named ?? new TimeZone("UTC"));
  if (!isPatched) {
    patchLocalTime(realm, zone);
    patchDefaults(realm, zone);
  }
  return named !== undefined;
}

function patchDefaults(realm: typeof globalThis, zone: () => TimeZone): void {
  const defaults = ([locales = LOCALE, options]: unknown[]): unknown[] => [
    locales,
    { ...Object(options), timeZone: Object(options).timeZone ?? zone().name },
  ];
  for (const { prototype } of [realm.Date, realm.Number, realm.BigInt])
    for (const name of ["toLocaleString", "toLocaleDateString", "toLocaleTimeString"])
      wrap(
        prototype as object,
        name,
        (real) =>
          function (...args) {
            return real.apply(this, defaults(args));
          },
      );
  wrap(
    realm.String.prototype,
    "localeCompare",
    (real) =>
      function (other, ...args) {
        return real.call(this, other, ...defaults(args));
      },
  );
  for (const name of Object.getOwnPropertyNames(realm.Intl).filter((each) => /^(?!Locale)[A-Z]/.test(each))) {
    const format = new Proxy(Reflect.get(realm.Intl, name), {
      apply: (target, _, args) => Reflect.construct(target, defaults(args)),
      construct: (target, args, as) => Reflect.construct(target, defaults(args), as),
    });
    Reflect.set(realm.Intl, name, format);
  }
}
