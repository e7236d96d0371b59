/**
 * Whether a method of a client takes a request id. The number of its parameters does not tell, because a client may use
 * that position for something else, as in `(amount, key = "c")`. So the guess goes by the parameter's name and default.
 */
import { ClientError, show } from "../client-errors.ts";
import type { RequestIdClient } from "../clients.ts";

/** Such as id, requestId, req_id, opId and idempotencyKey, but not counterId or clientId. */
const ID = /^((r|req|request|op|operation|msg|message)?(id|uuid)|(idempotency|dedupe?)(key|id|token))$/;
/** A default that is new in each call. */
const FRESH = /uuid|nanoid|ulid|random|\+\+/i;

/** The parts of source code that nest or separate parameters, and the texts and comments in which those mean nothing. */
const TOKENS = /\/\/.*|\/\*[\s\S]*?\*\/|(["'`])(?:\\.|(?!\1)[^\\])*\1|[\s\S]/g;

export interface Parameter {
  readonly name: string;
  /** The source of its default. */
  readonly initial: string | undefined;
}

/** The parameter at a position, as the source of the function spells it. */
export function parameterOf(method: unknown, position: number): Parameter | undefined {
  const source = typeof method === "function" ? String(method) : "";
  // An arrow function without parentheses has one parameter, which is never an id.
  if (/^(async\s+)?[\w$]+\s*=>/.test(source)) return undefined;
  const parameters = [""];
  let depth = 0;
  for (const [token] of source.slice(source.indexOf("(") + 1).matchAll(TOKENS)) {
    if (token.length === 1) depth += Number("([{".includes(token)) - Number(")]}".includes(token));
    if (depth < 0) break;
    if (depth === 0 && token === ",") parameters.push("");
    else if (!/^\/[/*]/.test(token)) parameters[parameters.length - 1] += token;
  }
  const [, name, initial] = /^\s*([\w$]+)\s*(?:=([\s\S]+))?$/.exec(parameters[position] ?? "") ?? [];
  return name === undefined ? undefined : { name, initial };
}

function isRequestId({ name, initial }: Parameter): boolean {
  // A bundler numbers a name that shadows another, as in id2.
  const isNamed = ID.test(name.toLowerCase().replace(/[_$]|\d+$/g, ""));
  return initial === undefined ? isNamed : FRESH.test(initial) || (isNamed && /\w\(/.test(initial));
}

/**
 * The methods of the client that take an id. `positions` has the position of the id for each method that can take one.
 * Throws ClientError for a wrong declaration.
 */
export function takingIds(
  client: RequestIdClient,
  positions: { readonly [method: string]: number },
): string[] {
  const { requestIds } = client;
  const names = Object.keys(positions).filter((name) => typeof Reflect.get(client, name) === "function");
  if (requestIds === undefined)
    return names.filter((name) => {
      const parameter = parameterOf(Reflect.get(client, name), positions[name] as number);
      return parameter !== undefined && isRequestId(parameter);
    });
  if (typeof requestIds === "boolean") return requestIds ? names : [];
  if (Array.isArray(requestIds) && requestIds.every((name) => names.includes(name))) return [...requestIds];
  throw new ClientError(
    `requestIds is ${show(requestIds)}, but must be true, false or a list of some of the methods ${names.join(", ")}`,
  );
}

/** Gives a function that wraps a client's method the source of that method, so that its parameters can still be read. */
export function spelledAs<Wrapper extends object>(method: unknown, wrapper: Wrapper): Wrapper {
  return Object.defineProperty(wrapper, "toString", { value: () => String(method), configurable: true });
}
