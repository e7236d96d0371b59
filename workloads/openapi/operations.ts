/**
 * Makes the operations of a workload from an OpenAPI document. Their arguments are
 * `{ path, query, header, cookie, body }`.
 */
import { mapOrigins } from "../../checkers/properties/values.ts";
import type { Json } from "../../core/history/op.ts";
import { type Random, seededRandom } from "../../core/runtime/random.ts";
import type { Omission } from "../../core/scope.ts";
import type { OperationContext } from "../defined/definition.ts";
import { linkedArguments } from "../defined/links.ts";
import { type Link, placeholder } from "../defined/made.ts";
import type { ParsedOpenApi, ParsedOperation, ParsedWorkload } from "../defined/parse.ts";
import { argumentSchema } from "./arguments.ts";
import { type Document, documentOf, readDocument } from "./document.ts";
import type { Endpoint } from "./endpoints.ts";
import { Flows } from "./flows.ts";
import { examplesOf, type Part } from "./parts.ts";
import { send } from "./request.ts";
import { oversized, Sampler, type Sampling, TOO_LARGE } from "./samples.ts";
import { select } from "./selection.ts";

export interface Generated {
  readonly operations: readonly ParsedOperation[];
  /** What the document describes, and these operations never send. */
  readonly omissions: readonly Omission[];
}

/** Yields the names of makers, and gets back whether each can run before the operation. */
type Building = Generator<string, ParsedOperation, boolean>;

type Values = ReadonlyMap<string, ReturnType<typeof linkedArguments>>;

/** The share of calls with optional fields, and with names that other calls have too. */
const VARIED = 0.3;
/** How many keys clients choose among, so that they meet. */
const KEYS = 3;
/** Objects must outlive a few operations. */
const WEIGHT_OF_DELETE = 0.3;
/** How many schemas are drawn of a value whose required parts are too many. */
const CUT_OFF = 20;
/** The owner of an argument that only that header can give. */
const LOCATION = "the Location";
const OWN_HEADERS = /^(authorization|cookie|accept|host|content-(type|length))$/i;

/** Reads a file at once; the result takes the body of a route. Both throw UsageError. */
export function generatorOf(
  openapi: ParsedOpenApi,
  workload: ParsedWorkload,
): (served: Json | undefined) => Generated {
  const { where, file, route } = openapi;
  const known = file === undefined ? undefined : remembered(readDocument(where, file), openapi, workload);
  return (served = null) => known ?? remembered(documentOf(`${where}: ${route}`, served), openapi, workload);
}

/** The trials of a campaign ask for the same operations, whose number also decides how many trials there are. */
let latest: { readonly key: readonly unknown[]; readonly generated: Generated } | undefined;

function remembered(document: Document, openapi: ParsedOpenApi, workload: ParsedWorkload): Generated {
  const { values, ...options } = openapi;
  const settings = JSON.stringify([
    options,
    Object.keys(values),
    workload.functions.all,
    workload.login === undefined,
  ]);
  const key = [document, settings, ...Object.values(values)];
  if (!latest?.key.every((part, i) => part === key[i]))
    latest = { key, generated: generate(document, openapi, workload) };
  return latest.generated;
}

function generate(document: Document, openapi: ParsedOpenApi, workload: ParsedWorkload): Generated {
  const { endpoints, omissions } = select(document, openapi, workload);
  const values: Values = new Map(
    Object.entries(openapi.values).map(([name, given]) => [
      name,
      linkedArguments(openapi.where, `values.${name}`, given),
    ]),
  );
  const flows = new Flows(endpoints);
  const isOversized = oversized((name) => values.has(name));
  const unsent = new Map<string, Omission>();
  const skip = (what: string, why: string): void =>
    void unsent.set(what, { what, why, remedy: "Give it a value in `openapi.values`." });
  const generated = new Map(
    endpoints.flatMap((each) => (workload.functions.all.includes(each.f) ? [] : [[each.f, each]])),
  );
  // An operation is undefined here while it waits for its makers, and none of these may then wait for it.
  const built = new Map<string, ParsedOperation | undefined>();
  // A chain of makers may be too long for recursion.
  const waiting: Building[] = [];
  const begin = (f: string): void => {
    const endpoint = generated.get(f);
    if (endpoint === undefined || built.has(f)) return;
    built.set(f, undefined);
    waiting.push(operationOf(endpoint, flows, values, skip, isOversized(endpoint.body?.schema ?? {})));
  };
  // A cycle is broken at the operation that is reached last, which should be the one with the shortest path.
  for (const { f } of endpoints.toSorted((a, b) => b.path.length - a.path.length)) {
    begin(f);
    for (let maker = f; waiting.length > 0;) {
      const step = (waiting.at(-1) as Building).next(!generated.has(maker) || built.get(maker) !== undefined);
      maker = step.done ? step.value.f : step.value;
      if (step.done) {
        built.set(maker, step.value);
        waiting.pop();
      } else begin(maker);
    }
  }
  return {
    operations: endpoints.flatMap(({ f }) => built.get(f) ?? []),
    omissions: [...omissions, ...unsent.values()],
  };
}

/** One of a few values for a variable of a path that no operation makes. The first is its example. */
function keyOf(name: string, schema: Part, sampling: Sampling): Json | undefined {
  const serial = sampling.isVaried ? sampling.random.between(1, KEYS) : 1;
  const example = examplesOf(schema).find((each) => typeof each === "string" || typeof each === "number");
  if (serial === 1 && example !== undefined && !(sampling.choose && schema.enum)) return example;
  return new Sampler({ ...sampling, random: seededRandom(serial), serial, made: () => undefined }).parameter(
    name,
    schema,
    true,
  );
}

/** Why a header or a cookie is not sent. A made-up value of an optional one would mostly be refused. */
function whyUnsent({ name, in: place, isRequired }: Endpoint["parameters"][number]): string | undefined {
  if (place === "header" && OWN_HEADERS.test(name)) return "left to the client and its login";
  if (place !== "header" && place !== "cookie") return undefined;
  return isRequired || /idempotency/i.test(name) ? undefined : "optional, and never sent";
}

/** A path has only text, while a body may need the same id as a number. */
function numeric(link: Link): Link {
  const converted = (id: Json): Json => (/^(0|[1-9]\d{0,14})$/.test(String(id)) ? Number(id) : id);
  return { ...link, values: (...call) => link.values(...call).map(converted) };
}

function* operationOf(
  endpoint: Endpoint,
  flows: Flows,
  values: Values,
  skip: (what: string, why: string) => void,
  isOversized: boolean,
): Building {
  const { f, method, parameters, body } = endpoint;
  const ofPath = flows.ofPath(endpoint);
  const links = new Map<string, Link | undefined>([...ofPath].map(([name, link]) => [`{${name}}`, link]));
  for (const { links: own } of values.values())
    for (const argument of own.required) links.set(argument, own.of(argument));
  // What a link yields must not depend on which run asks for it first, so only the first draws decide on numbers.
  let isBuilt = false;
  let most = isOversized ? CUT_OFF : undefined;
  const linkOf = (argument: string, isNumber = false): Link | undefined => {
    if (!links.has(argument)) {
      const [name = "", owner = ""] = argument.split(" of ");
      const link =
        owner === LOCATION ? flows.ofLocation(endpoint, name, ofPath) : flows.ofField(endpoint, name, owner);
      links.set(argument, link && isNumber && !isBuilt ? numeric(link) : link);
    }
    return links.get(argument);
  };
  const linked = (argument: string, isNumber?: boolean) =>
    linkOf(argument, isNumber) && placeholder(argument);
  // A body that repeats an id of the path must agree with it. The `id` that is posted is that of a new object.
  const repeated = (name: string) =>
    (method === "POST" ? /.id$/i : /id$/i).test(name) ? linked(`{${name}}`) : undefined;
  const guessed = (name: string, schema: Part, sampling: Sampling): Json | undefined => {
    const [argument, key] = [`${name} of ${LOCATION}`, keyOf(name, schema, sampling)];
    return linkOf(argument) ? placeholder(argument, key) : key;
  };
  const draw = (
    random: Random,
    serial: number,
    isVaried = false,
    more: Pick<Sampling, "skipped" | "choose"> = {},
  ): Json => {
    const sampling: Sampling = {
      random,
      serial,
      isVaried,
      most,
      // The user's functions may keep state, so only the calls of a run invoke them.
      given: (name) =>
        isBuilt
          ? values.get(name)?.args.draw(random.fork(name), serial, more.choose)
          : values.get(name)?.links.required.map((each) => placeholder(each)),
      made: (name, owner, isNumber) =>
        owner === "" ? (repeated(name) ?? linked(name, isNumber)) : linked(`${name} of ${owner}`, isNumber),
      ...more,
    };
    const args: { [place: string]: { [name: string]: Json } } = {};
    for (const { name, in: place, schema, isRequired } of sent) {
      const value =
        place === "path"
          ? (sampling.given(name) ?? linked(`{${name}}`) ?? guessed(name, schema, sampling))
          : new Sampler(sampling).parameter(name, schema, isRequired || place !== "query");
      if (value === undefined) continue;
      args[place] ??= {};
      args[place][name] = value;
    }
    if (body === undefined) return Object.keys(args).length === 0 ? null : args;
    // Neighbouring calls share their names, so that they race for a unique index.
    return {
      ...args,
      body: new Sampler({ ...sampling, serial: isVaried ? serial - (serial % 8) : serial }).body(body.schema),
    };
  };
  const sent = parameters.filter((each) => {
    const why = values.has(each.name) ? undefined : whyUnsent(each);
    if (why !== undefined) skip(`${each.in} ${each.name}`, why);
    return why === undefined;
  });
  const unsent = new Map<string, string>();
  const survey = (): Json =>
    draw(seededRandom(0), 1, false, { skipped: (name, why) => unsent.set(name, why) });
  const taken = new Set<string>();
  let surveyed = survey();
  mapOrigins(surveyed, ({ argument, value }) => void (value === undefined && taken.add(argument)));
  const required: string[] = [];
  for (const argument of taken) {
    const link = linkOf(argument);
    if (link === undefined) continue;
    const makers: string[] = [];
    for (const maker of link.makers) if (yield maker) makers.push(maker);
    // What an operation makes itself, such as the parent of a folder, is left out of its first call.
    if (link.makers.includes(f) && /^parent/.test(argument)) continue;
    const isUsable = makers.length > 0 && (makers[0] === link.makers[0] || makers[0]?.startsWith("POST"));
    links.set(argument, isUsable ? { ...link, makers } : undefined);
    if (isUsable) required.push(argument);
  }
  // A value that is cut off is not valid at any size, so a small one does as well.
  if ([...unsent.values()].includes(TOO_LARGE)) most = CUT_OFF;
  else if (required.length < taken.size) surveyed = survey();
  for (const [name, why] of unsent) skip(`${name} of ${f}`, why);
  isBuilt = true;
  return {
    f,
    writes: method !== "GET",
    args: {
      draw: (random, serial) => draw(random, serial, random.chance(VARIED)),
      simpler: () => [],
      schema: () => argumentSchema(endpoint, surveyed),
    },
    typical: (random, serial, choose) => draw(random, serial, false, { choose }),
    links: { required, of: (argument) => linkOf(argument) },
    weight: method === "DELETE" ? WEIGHT_OF_DELETE : 1,
    retries: 0,
    run: (context, args) => send(endpoint, context as OperationContext<unknown>, args),
    invariants: [],
  };
}
