/** The rules of `import`, by Node's own code. */
import { extname } from "node:path";
import { internalBinding, internalModule, nodeError } from "../internals.ts";

/** What follows `with` in an import. */
export type Attributes = { readonly [name: string]: string };

const ENDINGS = /^(\.([cm]?[jt]s|json|wasm))?$/;

/** The URL of a module of this machine. Throws as Node does. */
export function resolveImport(specifier: string, parentURL: string): string {
  return internalModule<{ defaultResolve(specifier: string, context: object): { readonly url: string } }>(
    "internal/modules/esm/resolve",
  ).defaultResolve(specifier, { parentURL }).url;
}

/** Node's name for the format of a file or a URL, where all JavaScript counts as "module". */
export function formatOf(file: string): "json" | "wasm" | "module" {
  const [, ofUrl, ofFile] = /^data:application\/(json|wasm)[;,]|^(?!data:).*\.(json|wasm)$/s.exec(file) ?? [];
  return (ofUrl ?? ofFile ?? "module") as ReturnType<typeof formatOf>;
}

/** Throws unless Node imports this file or URL with these attributes. */
export function checkImport(file: string, attributes: Attributes): void {
  if (!/^(data|node):/.test(file) && !ENDINGS.test(extname(file)))
    throw nodeError("ERR_UNKNOWN_FILE_EXTENSION", extname(file), file);
  internalModule<{ validateAttributes(url: string, format: string, attributes: Attributes): void }>(
    "internal/modules/esm/assert",
  ).validateAttributes(file, formatOf(file), attributes);
}

type Exports = [names: Iterable<string>, reexported: readonly string[]];

/** What Node finds in the source of a CommonJS module without running it. */
export function exportsIn(source: string): Exports {
  return internalBinding<{ parse(source: string): Exports }>("cjs_lexer").parse(source);
}

/** The source in a `data:` URL. Throws as Node does. */
export function sourceIn(url: string): string {
  const [type] = url.slice("data:".length).split(/[;,]/);
  if (!/^((text|application)\/javascript|application\/json)$/i.test(String(type)))
    throw nodeError("ERR_UNKNOWN_MODULE_FORMAT", type, url);
  const data = internalModule<{ dataURLProcessor(url: URL): "failure" | { readonly body: Uint8Array } }>(
    "internal/data_url",
  ).dataURLProcessor(new URL(url));
  if (data === "failure") throw nodeError("ERR_INVALID_URL", url);
  return new TextDecoder().decode(data.body);
}
