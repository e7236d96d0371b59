/**
 * Whether a method of a client takes a request id. The number of its parameters does not tell, because a client may use
 * that position for something else, as in `(amount, key = "c")`. So the guess goes by the parameter's name and default.
 */
import type { AnyNode } from "acorn";
import { nodesIn, syntaxOf } from "../../checkers/syntax.ts";
import { ClientError, show } from "../client-errors.ts";
import type { RequestIdClient } from "../clients.ts";

/** Such as id, requestId, req_id, opId and idempotencyKey, but not counterId or clientId. */
const ID = /^((r|req|request|op|operation|msg|message)?(id|uuid)|(idempotency|dedupe?)(key|id|token))$/;
/** The functions that make an id, and the names by which a number becomes a string. */
const MAKES_ID = /uuid|nanoid|ulid|random_?id/i;
const MAKES_STRING = /^(toString|String|join)$/;

export interface Parameter {
  readonly name: string;
  /**
   * A "named" parameter is an id by its name. A "guessed" one only has a new string as its default, as a trace id has too.
   * An "unclear" one may be an id, but gets none: a UUID in place of a timestamp or a random node would break the client.
   */
  readonly role: "named" | "guessed" | "unclear" | "constant";
}

/** The parameter at a position, as the source of the function spells it. */
export function parameterOf(method: unknown, position: number): Parameter | undefined {
  const parameter = typeof method === "function" ? syntaxOf(method)?.params[position] : undefined;
  const [target, initial] =
    parameter?.type === "AssignmentPattern" ? [parameter.left, parameter.right] : [parameter, undefined];
  return target?.type === "Identifier"
    ? { name: target.name, role: roleOf(target.name, initial) }
    : undefined;
}

function roleOf(name: string, initial: AnyNode | undefined): Parameter["role"] {
  // A bundler numbers a name that shadows another, as in id2.
  const isNamed = ID.test(name.toLowerCase().replace(/[_$]|\d+$/g, ""));
  if (initial === undefined) return isNamed ? "named" : "unclear";
  const nodes = nodesIn(initial, false);
  const called = nodes
    .flatMap((node) =>
      node.type === "CallExpression" || node.type === "NewExpression" ? nodesIn(node.callee) : [],
    )
    .flatMap((node) => (node.type === "Identifier" || node.type === "PrivateIdentifier" ? node.name : []));
  const calls = (pattern: RegExp): boolean => called.some((each) => pattern.test(each));
  const counts = nodes.some(({ type }) => type === "UpdateExpression");
  if (isNamed) return counts || called.length > 0 ? "named" : "constant";
  if (!counts && !calls(/random/i) && !calls(MAKES_ID)) return "constant";
  if (initial.type === "ObjectExpression") return "unclear";
  return calls(MAKES_ID) || calls(MAKES_STRING) || isString(initial) ? "guessed" : "unclear";
}

function isString(node: AnyNode): boolean {
  if (node.type === "BinaryExpression") return [node.left, node.right].some(isString);
  return node.type === "TemplateLiteral" || (node.type === "Literal" && typeof node.value === "string");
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
      return parameter?.role === "named" || parameter?.role === "guessed";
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
