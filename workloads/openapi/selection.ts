/** Picks the operations of a document that the user wants and that can run, and names the others. */
import { suggestion } from "../../core/plan/names.ts";
import type { Omission } from "../../core/scope.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { ParsedOpenApi, ParsedWorkload } from "../defined/parse.ts";
import type { Document } from "./document.ts";
import { type Endpoint, endpointsOf, OWN_OPERATION } from "./endpoints.ts";
import { type Part, partOf } from "./parts.ts";

/** These would end the session of `login`, or replace it by another user's. */
const OF_SESSIONS =
  /\/((log|sign)[-_]?(in|out|up)|register|refresh([-_]?token)?|((change|reset|update)[-_]?)?password)\/?$/i;

/** Throws UsageError. */
export function select(
  document: Document,
  openapi: ParsedOpenApi,
  { login, functions }: ParsedWorkload,
): { readonly endpoints: readonly Endpoint[]; readonly omissions: readonly Omission[] } {
  const { where, base, tags, paths, exclude } = openapi;
  const listed = endpointsOf(document.root);
  const items = [document.root.paths, ...Object.values(partOf(document.root.paths))];
  for (const item of items) requireFollowed(where, document, item, "the paths need");
  const all = listed.endpoints.map((each) => ({ ...each, base: base?.replace(/\/$/, "") ?? each.base }));
  const matching = (field: string, patterns: readonly string[]): Endpoint[] =>
    patterns.flatMap((pattern) => {
      const found = all.filter(matcherOf(pattern));
      if (found.length > 0) return found;
      const known = new Set(all.flatMap((each) => (pattern.includes("/") ? each.path : each.tags)));
      throw new UsageError(
        `${where}.${field}: no operation matches ${pattern}; ${known.size > 0 ? suggestion(pattern, [...known]) : "name a path"}`,
      );
    });
  const wanted = new Set(
    tags.length + paths.length === 0 ? all : [...matching("tags", tags), ...matching("paths", paths)],
  );
  const excluded = new Set(matching("exclude", exclude));
  const whyNot = (endpoint: Endpoint): Pick<Omission, "why" | "remedy"> | undefined => {
    const { f, path, responses, unsupported } = endpoint;
    if (excluded.has(endpoint)) return { why: "listed in openapi.exclude" };
    if (!wanted.has(endpoint)) return { why: "not in openapi.tags or openapi.paths" };
    if (unsupported !== undefined && !functions.all.includes(f))
      return { why: unsupported, remedy: OWN_OPERATION };
    if (paths.includes(f) || paths.includes(path)) return undefined;
    const remedy = "Name it in `openapi.paths`.";
    if (login !== undefined && OF_SESSIONS.test(path))
      return { why: "its name suggests that it may end the session", remedy };
    const isStream = responses.some(
      ({ content }) => Object.keys(partOf(content)).join() === "text/event-stream",
    );
    return isStream ? { why: "responds with an event stream", remedy } : undefined;
  };
  const endpoints = all.filter((each) => whyNot(each) === undefined);
  const left = all.flatMap((each): Omission[] => {
    const reason = whyNot(each);
    return reason === undefined ? [] : [{ kind: "operation", what: each.f, ...reason }];
  });
  if (endpoints.length === 0) {
    const [first] = [...left, ...listed.omissions];
    throw new UsageError(
      `${where} leaves none of the document's ${all.length} operations${first ? ` (${first.what}: ${first.why})` : ""}. ${first?.remedy ?? "Pick some with tags or paths."}`,
    );
  }
  const generated = endpoints.filter(({ f }) => !functions.all.includes(f));
  if (document.unfollowed.size > 0) requireSources(where, document, generated);
  const omissions = [
    ...listed.omissions,
    ...left,
    ...generated.flatMap((each) => each.omissions),
    ...[...document.repeatedKeys].map((key) => ({
      what: `an earlier ${key}`,
      why: "replaced by a later entry of the document",
    })),
    ...[...document.unfollowed.values()].map(({ reference, isData }) => ({
      what: `reference ${reference}`,
      why: isData
        ? "taken as data, since it stands in an example and has no target"
        : "not followed, and no request needs it",
    })),
  ];
  return { endpoints, omissions };
}

function requireFollowed(
  where: string,
  { unfollowed }: Document,
  part: unknown,
  who: string,
  other = "",
): void {
  const found = unfollowed.get(part);
  if (found === undefined || found.isData) return;
  throw new UsageError(
    `${where}: ${who} the reference ${found.reference} at ${found.at}, but no URL is fetched, and a served document opens no file; bundle the document into one file${other}`,
  );
}

/** Throws UsageError if a request rests on a reference that was not followed. */
function requireSources(where: string, document: Document, endpoints: readonly Endpoint[]): void {
  const seen = new Set<unknown>();
  for (const { f, sources } of endpoints) {
    const open = [...sources];
    for (const part of open) {
      if (typeof part !== "object" || part === null || seen.has(part)) continue;
      seen.add(part);
      requireFollowed(where, document, part, `${f} needs`, ", or exclude the operation");
      for (const inner of Object.values(part)) open.push(inner);
    }
  }
}

function matcherOf(pattern: string): (endpoint: Endpoint) => boolean {
  const [, verb, glob = ""] = /^(?:(\w+) +)?(.*)$/s.exec(pattern) ?? [];
  const wildcards: Part = { "/**": "(/.*)?", "**": ".*", "*": "[^/]*" };
  const form = new RegExp(
    `^${glob.replace(/\/?\*\*|\W/g, (part) => String(wildcards[part] ?? RegExp.escape(part)))}/?$`,
  );
  return ({ method, base, path, tags }) =>
    tags.some((tag) => tag.toLowerCase() === pattern.toLowerCase()) ||
    ((verb ?? method).toUpperCase() === method && (form.test(path) || form.test(base + path)));
}
