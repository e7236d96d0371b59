/**
 * The files in which runtimes keep compiled code. They write them without a sync and trust them afterwards, but no
 * program chose that, and a deployed one has them from its build. So faults leave their contents whole.
 */

/** Each is the layout of one tool. A folder that is merely called "cache" may hold a program's data. */
const CACHES: { readonly [tool: string]: RegExp } = {
  Python: /\/__pycache__$|\.[a-z]+-?\d+[a-z]*(\.opt-\d)?\.pyc(\.\d+)?$/,
  Node: /\/(node-compile-cache|v8-compile-cache(-\d+)?)(\/|$)/,
  tsx: /\/tsx-\d+(\/\d+-[\da-f]+)?$/,
  jiti: /\/(node_modules\/\.cache\/|node-)jiti(\/|$)/,
  Babel: /\/node_modules\/\.cache\/@babel(\/|$)/,
  Deno: /\/\.cache\/deno\/(gen(\/|$)|\w+_cache_v\d)/,
  Bun: /\/\.bun\/install\/cache(\/|$)/,
  Bootsnap: /\/cache\/bootsnap(\/|$)/,
  Go: /\/\.cache\/go-build(\/|$)/,
};

/** The tool to whose cache of compiled code a file or folder belongs; undefined for any other. */
export function codeCacheOf(path: string): string | undefined {
  return Object.keys(CACHES).find((tool) => CACHES[tool]?.test(`/${path}`));
}
