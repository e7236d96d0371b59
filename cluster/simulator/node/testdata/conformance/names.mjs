// A guest has the names that Node has, and merely importing a module is never refused.
import { builtinModules } from "node:module";

const named = (owner) => Object.getOwnPropertyNames(owner).sort();
process.removeAllListeners("warning");
console.log(named(globalThis).filter((name) => name !== "$$load").join(" "));
for (const name of builtinModules) {
  const { default: exports, ...rest } = await import(name);
  const names = named(exports).filter((key) => !/^(length|name|prototype)$/.test(key));
  console.log(name, typeof exports, names.join(" "));
  // What an ES module can import by name. Node hides some deprecated names.
  console.log(Object.keys(rest).filter((key) => !/^(_|prng|rng|pseudo|REPL_|builtinM|wrap|sourceMapsE)/.test(key)).length);
}
