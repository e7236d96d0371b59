/**
 * Node's internal modules and native bindings. Where a module hands its work to native code that has threads or a clock
 * of its own, guests get a second copy of that module, from the source that Node carries, on bindings of ours.
 */
import { Session } from "node:inspector";
import { type Context, compileFunction } from "node:vm";

interface Internals {
  readonly primordials: object;
  internalBinding(name: string): object;
  requireBuiltin(id: string): object;
}

/** What a copy gets in place of Node's own. Undefined leaves Node's. */
export interface Substitutes {
  module?(id: string): unknown;
  binding?(name: string): unknown;
  readonly process?: object;
  /** The realm to compile it in. */
  readonly context?: Context;
  readonly primordials?: object;
}

interface Remote {
  readonly result: { readonly objectId: string };
}

interface Properties {
  readonly result: readonly Property[];
  readonly internalProperties?: readonly Property[];
}

interface Property {
  readonly name: string;
  readonly value?: { readonly objectId: string; readonly description: string };
}

const PARAMETERS = ["exports", "require", "module", "process", "internalBinding", "primordials"];
const HANDOVER = "faultline.internals";
const compiled = new Map<string, ReturnType<typeof compileFunction>>();
let found: Internals | undefined;

export function internalModule<Exports>(id: string): Exports {
  found ??= find();
  return found.requireBuiltin(id) as Exports;
}

export function internalBinding<Binding>(name: string): Binding {
  found ??= find();
  return found.internalBinding(name) as Binding;
}

/** One of Node's own errors, by its code. */
export function nodeError(code: string, ...args: unknown[]): Error {
  const { codes } = internalModule<{ readonly codes: object }>("internal/errors");
  return Reflect.construct(Reflect.get(codes, code), args);
}

/** One of Node's own checks of an argument. `name` is what the error calls it. */
export function validate(
  type: "Array" | "Boolean" | "Int32" | "Integer" | "OneOf" | "String" | "Uint32",
  value: unknown,
  name: string,
  ...limits: unknown[]
): void {
  Reflect.get(internalModule<object>("internal/validators"), `validate${type}`)(value, name, ...limits);
}

/** Evaluates one of Node's modules once more. */
export function copyOfModule<Exports>(id: string, substitutes: Substitutes): Exports {
  found ??= find();
  const { natives } = internalBinding<{ readonly natives: { readonly [id: string]: string } }>("builtins");
  const module = { exports: {} };
  const { context } = substitutes;
  const body =
    (context ? undefined : compiled.get(id)) ??
    compileFunction(natives[id] as string, PARAMETERS, { filename: `node:${id}`, parsingContext: context });
  if (context === undefined) compiled.set(id, body);
  body(
    module.exports,
    (name: string) => substitutes.module?.(name) ?? internalModule(name),
    module,
    substitutes.process ?? process,
    (name: string) => substitutes.binding?.(name) ?? internalBinding(name),
    Object.create(found.primordials, Object.getOwnPropertyDescriptors(substitutes.primordials ?? {})),
  );
  return module.exports as Exports;
}

/** `--expose-internals` would be a flag for every user. The inspector shows the variables around `process.binding`. */
function find(): Internals {
  const session = new Session();
  const post = <Reply>(method: string, parameters: object): Reply => {
    let reply: unknown;
    // A session of the same thread replies at once.
    session.post(method, parameters, (_, result) => {
      reply = result;
    });
    return reply as Reply;
  };
  const propertiesOf = (objectId: string | undefined): readonly Property[] => {
    const reply = post<Properties | undefined>("Runtime.getProperties", { objectId, ownProperties: true });
    return [...(reply?.result ?? []), ...(reply?.internalProperties ?? [])];
  };
  const variablesOf = (fn: string | undefined): readonly Property[] => {
    const scopes = propertiesOf(fn).find(({ name }) => name === "[[Scopes]]");
    const closure = propertiesOf(scopes?.value?.objectId).find(({ value }) =>
      value?.description.startsWith("Closure"),
    );
    const variables = propertiesOf(closure?.value?.objectId);
    // `--pending-deprecation` wraps the function in another.
    const wrapped = variables.find(({ name }) => name === "fn");
    return wrapped === undefined ? variables : variablesOf(wrapped.value?.objectId);
  };
  const internals: Partial<Internals> = {};
  const wanted = ["primordials", "internalBinding", "requireBuiltin"];
  Reflect.set(globalThis, Symbol.for(HANDOVER), internals);
  session.connect();
  try {
    const { result } = post<Remote>("Runtime.evaluate", { expression: "process.binding" });
    for (const { name, value } of variablesOf(result.objectId))
      if (wanted.includes(name))
        post("Runtime.callFunctionOn", {
          objectId: value?.objectId,
          functionDeclaration: `function () { globalThis[Symbol.for("${HANDOVER}")].${name} = this; }`,
        });
  } finally {
    session.disconnect();
    Reflect.deleteProperty(globalThis, Symbol.for(HANDOVER));
  }
  const missing = wanted.find((name) => !(name in internals));
  if (missing !== undefined) throw new Error(`guests cannot run on Node ${process.version}: no ${missing}`);
  return internals as Internals;
}
