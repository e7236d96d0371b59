/**
 * Replaces each reference of a document by its target, in place. Each part is visited once and without recursion, since
 * a walk through the schemas of a large API is thousands of references deep.
 */
import { basename, dirname, extname, resolve } from "node:path";
import { oneLine } from "../../core/result/assertions/thrown.ts";
import { UsageError } from "../../core/usage-error.ts";
import { decoded, isPart, listOf, type Part, partOf } from "./parts.ts";
import { identify, identityOf } from "./schemas.ts";

type Holder = { [key: string]: unknown };

interface File {
  /** Undefined for a served document. */
  readonly path: string | undefined;
  readonly root: Holder;
}

/** A value and where it stands. */
interface Position {
  readonly holder: Holder;
  readonly key: string;
  readonly parent: Position | undefined;
  readonly file: File;
  /** The nearest schema with an `$id`. */
  readonly resource: Part | undefined;
  /** In "names" the user chooses the keys. In "data", such as an example, `$ref` may be an ordinary field. */
  readonly kind: "keywords" | "names" | "data";
}

/** A reference to a URL, from a served document to a file, or in data to nothing. */
export interface Unfollowed {
  readonly reference: string;
  readonly at: string;
  readonly isData: boolean;
}

const NAMES =
  /^(?:paths|webhooks|callbacks|pathItems|schemas|definitions|\$defs|(?:patternP|p)roperties|responses|parameters|requestBodies|headers|examples|links|content|encoding)$/;
const DATA = /^(?:example|x-examples?|default|enum|const|value)$/;
const URL_FORM = /^(?:[a-z][\w+.-]+:|\/\/)/i;

class Broken extends Error {}
class Remote extends Error {}

/**
 * `read` parses a file, or throws. Returns the references that were left in place, by their objects. Throws UsageError.
 */
export function dereference(
  where: string,
  root: Part,
  path: string | undefined,
  read: (path: string) => unknown,
): ReadonlyMap<unknown, Unfollowed> {
  return new Resolver(where, read).resolveAll(root, path);
}

class Resolver {
  readonly #where: string;
  readonly #read: (path: string) => unknown;
  readonly #files = new Map<string | undefined, File>();
  /** The schemas that have an `$id`, or an `$anchor` in a file. */
  readonly #named = new Map<string, Part>();
  /** Each place that holds a reference. The aliases of YAML put one object in several. */
  readonly #uses: Position[] = [];
  readonly #references = new Map<unknown, Position>();
  readonly #mappings: Position[] = [];
  readonly #links: Position[] = [];
  readonly #operationIds = new Set<unknown>();
  readonly #heirs: Part[] = [];
  readonly #targets = new Map<unknown, unknown>();
  readonly #resolving = new Set<unknown>();
  /** The targets of references with fields beside them, each after those that it rests on. */
  readonly #extended = new Map<Holder, Part>();
  readonly #names = new Map<Part, string>();
  readonly #unfollowed = new Map<unknown, Unfollowed>();

  constructor(where: string, read: (path: string) => unknown) {
    this.#where = where;
    this.#read = read;
  }

  resolveAll(root: Part, path: string | undefined): ReadonlyMap<unknown, Unfollowed> {
    const main = this.#scan(path, root);
    const schemas = partOf(this.#target(partOf(this.#target(root.components)).schemas ?? root.definitions));
    // A reference may load a file, which adds to these lists.
    for (let [uses, mappings] = [0, 0]; uses < this.#uses.length || mappings < this.#mappings.length;) {
      const isMapping = uses === this.#uses.length;
      const at = (isMapping ? this.#mappings[mappings++] : this.#uses[uses++]) as Position;
      const value = at.holder[at.key];
      if (!isMapping) at.holder[at.key] = this.#target(value);
      else if (Object.hasOwn(schemas, String(value)))
        at.holder[at.key] = this.#target(schemas[String(value)]);
      else at.holder[at.key] = this.#follow(String(value), at);
    }
    this.#checkLinks(main);
    // The name of a component goes before that of its file, and before that of an alias.
    const components = Object.entries(partOf(partOf(root.components).schemas ?? root.definitions));
    for (const [name, schema] of components)
      if (isPart(schema) && !Object.hasOwn(schemas, this.#names.get(schema) ?? ""))
        this.#names.set(schema, name);
    for (const [schema, name] of this.#names) identify(schema, name);
    for (const [extended, target] of this.#extended) {
      delete extended.$ref;
      Object.assign(extended, { ...target, ...extended });
    }
    for (const heir of this.#heirs)
      if (identityOf(heir))
        for (const parent of listOf(heir.allOf)) identityOf(partOf(parent))?.heirs.push(heir);
    return this.#unfollowed;
  }

  #scan(path: string | undefined, content: unknown): File {
    const file: File = { path, root: { "#": content } };
    this.#files.set(path, file);
    const seen = new Set<unknown>();
    const open: Position[] = [
      { holder: file.root, key: "#", parent: undefined, file, resource: undefined, kind: "keywords" },
    ];
    for (const at of open) {
      const holder = at.holder[at.key] as Holder;
      if (typeof holder !== "object" || holder === null) continue;
      if (typeof holder.$ref === "string") this.#uses.push(at);
      if (seen.has(holder)) continue;
      seen.add(holder);
      const resource = at.kind === "keywords" && typeof holder.$id === "string" ? holder : at.resource;
      if (typeof holder.$ref === "string") this.#references.set(holder, { ...at, resource });
      if (at.kind === "keywords") this.#note(holder, at);
      for (const key of Object.keys(holder)) {
        const value = holder[key];
        const isMapping =
          at.kind === "keywords" && at.key === "mapping" && at.parent?.key === "discriminator";
        if (isMapping || typeof value === "object")
          (isMapping ? this.#mappings : open).push({
            holder,
            key,
            parent: at,
            file,
            resource,
            kind: kindOf(at, key, value),
          });
      }
    }
    return file;
  }

  #note(part: Part, at: Position): void {
    const { $id, $anchor, $ref, allOf, operationId } = part;
    if (typeof $id === "string") this.#named.set($id.startsWith("#") ? `${at.file.path}${$id}` : $id, part);
    if (typeof $anchor === "string") this.#named.set(`${at.file.path}#${$anchor}`, part);
    if ($ref !== undefined && typeof $ref !== "string" && !isPart($ref))
      throw this.#refusal(
        String($ref),
        at,
        "it is no string (in YAML, a # begins a comment unless it is quoted)",
      );
    if (allOf !== undefined) this.#heirs.push(part);
    if (/^(x-)?links$/.test(at.parent?.key ?? "")) this.#links.push(at);
    else this.#operationIds.add(operationId);
  }

  /** What a value stands for: itself, unless it is a reference that can be followed. */
  #target(value: unknown): unknown {
    const at = this.#references.get(value);
    if (at === undefined) return value;
    if (this.#targets.has(value)) return this.#targets.get(value);
    const own = value as Holder;
    if (this.#resolving.has(own)) throw new Broken("it leads back to itself");
    this.#resolving.add(own);
    const found = this.#follow(String(own.$ref), at, own);
    this.#resolving.delete(own);
    const isExtended =
      found !== own && isPart(found) && !this.#unfollowed.has(found) && Object.keys(own).length > 1;
    if (isExtended) this.#extended.set(own, found);
    this.#targets.set(own, isExtended ? own : found);
    return this.#targets.get(own);
  }

  /** The target of `reference`, or `own` if it is not followed. */
  #follow(reference: string, at: Position, own: Part = { $ref: reference }): unknown {
    try {
      return this.#lookUp(reference, at);
    } catch (error) {
      if (!(error instanceof Broken || error instanceof Remote)) throw error;
      const isData = at.kind === "data";
      if (error instanceof Broken && !isData) throw this.#refusal(reference, at, error.message);
      this.#unfollowed.set(own, { reference, at: this.#placeOf(at), isData });
      return own;
    }
  }

  #lookUp(reference: string, { file, resource }: Position): unknown {
    const [address = "", fragment = ""] = reference.split(/#(.*)/s);
    const base = String(resource?.$id);
    const byId = this.#named.get(URL.canParse(address, base) ? new URL(address, base).href : address);
    const other = address === "" || byId !== undefined ? file : this.#load(address, file);
    if (/^[^/]/.test(fragment) && this.#named.has(`${other.path}#${fragment}`))
      return this.#target(this.#named.get(`${other.path}#${fragment}`));
    const steps = /^\/?$/.test(fragment) ? [] : fragment.replace(/^\//, "").split("/");
    // A schema with an `$id` is a root for its pointers, but some tools write them from the document's.
    for (const root of [
      ...listOf(address === "" ? resource : byId),
      ...(address && byId ? [] : [other.root["#"]]),
    ]) {
      const found = this.#target(steps.reduce((part, step) => this.#child(part, step), root));
      if (found === undefined || found === null) continue;
      if (isPart(found) && !this.#names.has(found))
        this.#names.set(found, unescaped(steps.at(-1) ?? basename(address, extname(address))));
      return found;
    }
    throw new Broken(
      `${address || "the file"} ${fragment === "" ? "is empty" : `has nothing at #${fragment}`}`,
    );
  }

  #child(part: unknown, step: string): unknown {
    if (typeof part !== "object" || part === null) return undefined;
    const key = [unescaped(step), step].find((each) => Object.hasOwn(part, each));
    if (key !== undefined) return (part as Holder)[key];
    const target = this.#target(part);
    if (this.#unfollowed.has(target)) throw new Remote();
    return this.#child(target === part ? this.#extended.get(part as Holder) : target, step);
  }

  #load(address: string, from: File): File {
    if (from.path === undefined || URL_FORM.test(address.replace(/^file:\/\//, ""))) throw new Remote();
    const path = resolve(dirname(from.path), decoded(address.replace(/^file:\/\//, "")));
    const known = this.#files.get(path);
    if (known !== undefined) return known;
    try {
      return this.#scan(path, this.#read(path));
    } catch (error) {
      if (error instanceof UsageError) throw error;
      const { code, message } = Object(error);
      throw new Broken(
        `${path} cannot be read (${/^E[A-Z]+$/.test(code) ? code : oneLine(String(message).split(/:?\n/)[0] ?? "")})`,
      );
    }
  }

  #checkLinks(main: File): void {
    for (const at of this.#links) {
      const { operationId, operationRef } = partOf(at.holder[at.key]);
      if (typeof operationId === "string" && !this.#operationIds.has(operationId))
        throw this.#refusal(operationId, at, "no operation has that operationId");
      if (typeof operationRef === "string" && operationRef.startsWith("#"))
        this.#follow(operationRef, { ...at, file: main });
    }
  }

  #refusal(reference: string, at: Position, reason: string): UsageError {
    return new UsageError(
      `${this.#where}: the reference ${oneLine(reference)} at ${this.#placeOf(at)} is broken: ${reason}; correct it, or remove it`,
    );
  }

  #placeOf(position: Position): string {
    const keys: string[] = [];
    for (let at = position; at.parent !== undefined; at = at.parent) keys.push(at.key);
    const [main] = this.#files.keys();
    const { path } = position.file;
    const inFile = path === main ? "" : ` in ${basename(String(path))}`;
    return `${oneLine(keys.reverse().join(".")) || "the top"}${inFile}`;
  }
}

function kindOf(parent: Position, key: string, value: unknown): Position["kind"] {
  if (parent.kind !== "keywords") return parent.kind === "data" ? "data" : "keywords";
  if (DATA.test(key) || (key === "examples" && Array.isArray(value))) return "data";
  return NAMES.test(key) ? "names" : "keywords";
}

/** A step of a JSON pointer in a URL. */
export function unescaped(step: string): string {
  return decoded(step).replaceAll("~1", "/").replaceAll("~0", "~");
}
