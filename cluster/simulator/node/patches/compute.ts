/** What Node leaves to other threads, compression and the compiler of WebAssembly, is done at once. */
import { types } from "node:util";
import zlib from "node:zlib";
import { current, intercept, type Method, wrap } from "../current.ts";
import type { Asker } from "../stalls/askers.ts";
import { unwatched } from "../watchdog.ts";
import { bytesOf, POOL_TIME } from "./crypto.ts";
import { OWNER } from "./tcp.ts";

interface CompressionHandle {
  writeSync: Method;
  onerror: Method;
}

interface Wasm {
  Module: new (bytes: unknown) => object;
  Instance: new (module: unknown, imports: unknown) => object;
}

const KEPT_MODULES = 8;
const STREAMS = ["Gzip", "BrotliCompress", "BrotliDecompress", "ZstdCompress", "ZstdDecompress"];

export function patchCompute(): void {
  const callbacks = new WeakMap<object, Method>();
  /** The code that has made each stream. Node itself writes most chunks. */
  const makers = new WeakMap<object, Asker | undefined>();
  for (const name of STREAMS.filter((each) => each in zlib)) {
    const sample = new (Reflect.get(zlib, name))() as zlib.Gzip & { readonly _handle: object };
    const prototype = Object.getPrototypeOf(sample._handle) as CompressionHandle;
    sample.close();
    if (name === "Gzip" && process.platform !== "linux") patchGzipHeader(prototype);
    wrap(
      prototype,
      "init",
      (real) =>
        function (...args) {
          callbacks.set(this, args.find((arg) => typeof arg === "function") as Method);
          makers.set(this, current.loop?.stalls?.asker());
          return real.apply(this, args);
        },
    );
    intercept(prototype, "write", function (loop, args) {
      const { onerror } = this;
      let report = (): unknown => callbacks.get(this)?.call(this);
      // An error comes from the thread pool too, and never within the write.
      this.onerror = (...error) => {
        report = () => onerror.apply(this, error);
      };
      this.writeSync(...args);
      this.onerror = onerror;
      loop.after(POOL_TIME, () => loop.stalls?.holds("zlib", makers.get(this), report) || report());
    });
  }
  const wasm = Reflect.get(globalThis, "WebAssembly") as Wasm;
  const compiled: { readonly bytes: Buffer; readonly module: object }[] = [];
  // A module has no state, so incarnations share it, and the code that the engine has optimized.
  const compile = (source: unknown): object => {
    if (!ArrayBuffer.isView(source) && !types.isArrayBuffer(source)) return new wasm.Module(source);
    const bytes = bytesOf(source);
    const known = compiled.find((each) => each.bytes.equals(bytes));
    if (known !== undefined) return known.module;
    const module = unwatched(() => new wasm.Module(bytes));
    compiled.unshift({ bytes: Buffer.from(bytes), module });
    compiled.splice(KEPT_MODULES);
    return module;
  };
  intercept(wasm, "compile", async (_, [bytes]) => compile(bytes));
  intercept(wasm, "instantiate", async (_, [source, imports]) => {
    if (source instanceof wasm.Module) return new wasm.Instance(source, imports);
    const module = compile(source);
    return { module, instance: new wasm.Instance(module, imports) };
  });
  for (const name of ["compileStreaming", "instantiateStreaming"])
    intercept(wasm, name, (loop) => loop.refuse(`WebAssembly.${name}`, "compile the bytes of the response"));
}

/** The tenth byte of gzip names the operating system, where 3 is Unix. Checksums and ETags depend on it. */
function patchGzipHeader(prototype: CompressionHandle): void {
  const begun = new WeakSet<object>();
  intercept(prototype, "writeSync", function (_, args, real) {
    real.apply(this, args);
    const [output, offset] = args.slice(4) as [Buffer, number];
    if (!begun.has(this) && Reflect.get(this, OWNER) instanceof Object(zlib).Gzip) output[offset + 9] = 3;
    begun.add(this);
  });
  // Without options, Node makes no stream, and nothing tells that the handle is one of gzip.
  intercept(zlib, "gzipSync", (_, [bytes, options = {}], real) => real.call(zlib, bytes, options));
}
