/** Gives a module of a guest what the review allows, and refusals in the place of all else. */
import { createRequire } from "node:module";
import type { Method } from "../current.ts";
import type { EventLoop } from "../event-loop.ts";
import { CONSTANT, namesOf } from "./names.ts";

type Refusing = Pick<EventLoop, "refuse">;

export const REPLACE = "replace the module that needs it (--set modules.NAME=FILE), or use --place processes";
/** What `await`, loaders and tracers look for on any value. */
const PROBED = /^(_|(then|default|toJSON)$)/;
const require = createRequire(import.meta.url);

/** Node's own module. */
export function realModule(name: string): object {
  return require(`node:${name}`) as object;
}

/** Completes `imitation`, which has the imitated exports of `module`, and returns it. */
export function withReviewed<Exports extends object>(
  user: Refusing,
  module: string,
  imitation: Exports,
): Exports {
  const { passed } = namesOf(module);
  // A module of which nothing is passed may have effects as it loads.
  const real = passed.length === 0 ? {} : realModule(module);
  const constants = Object.getOwnPropertyNames(real).filter(
    (name) => CONSTANT.test(name) && !(name in imitation) && isPlain(real, name),
  );
  for (const name of [...passed, ...constants]) {
    const property = Object.getOwnPropertyDescriptor(real, name);
    if (property !== undefined) Object.defineProperty(imitation, name, { ...property, configurable: true });
  }
  return withRefusals(user, module, imitation);
}

/** Gives `owner` the names of `module` that are refused or not reviewed, and returns it. */
export function withRefusals<Owner extends object>(user: Refusing, module: string, owner: Owner): Owner {
  const { refused, unreadable } = namesOf(module);
  const common = { enumerable: true, configurable: true };
  for (const name of refused)
    Object.defineProperty(owner, name, {
      ...common,
      writable: true,
      value: refuser(user, `${module}.${name}`),
    });
  for (const name of unreadable)
    Object.defineProperty(owner, name, { ...common, get: () => user.refuse(`${module}.${name}`, REPLACE) });
  return owner;
}

/** Stands for a function, a class or an object of such. It refuses to be called, and so do its members. */
export function refuser(user: Refusing, what: string): Method {
  function refused(): never {
    return user.refuse(what, REPLACE);
  }
  return new Proxy(refused, {
    get: (target, name, receiver) =>
      typeof name === "symbol" || name in target || PROBED.test(name)
        ? Reflect.get(target, name, receiver)
        : refuser(user, `${what}.${name}`),
  });
}

function isPlain(owner: object, name: string): boolean {
  return ["number", "string"].includes(typeof Object.getOwnPropertyDescriptor(owner, name)?.value);
}
