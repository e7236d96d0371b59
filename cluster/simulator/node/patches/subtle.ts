/** `crypto.subtle` is a copy of Node's own, whose jobs are done at once and not by the thread pool. */
import crypto, { KeyObject, type webcrypto } from "node:crypto";
import { encryptOaep, signEcdsa, signPss } from "../crypto/randomized.ts";
import { current, intercept, type Method } from "../current.ts";
import type { EventLoop } from "../event-loop.ts";
import { copyOfModule, internalBinding, internalModule } from "../internals.ts";
import { type Bytes, bytesOf, POOL_TIME } from "./crypto.ts";

type Subtle = { readonly [method: string]: (...args: unknown[]) => Promise<unknown> };
type Outcome = [error: unknown, result: unknown];
type NativeJob = new (mode: unknown, ...args: unknown[]) => { run(): Outcome };
type Binding = { readonly [name: string]: unknown };

interface Keys {
  readonly InternalCryptoKey: new (...args: unknown[]) => object;
  getKeyObjectHandle(key: KeyObject): object;
}

/** These start no jobs, and keys must be of the same classes for all. */
const SHARED = /^internal\/crypto\/(keys|util|webidl|hashnames)$/;
/** What these have is among the patched functions of `node:crypto`. */
const RANDOM = /^internal\/crypto\/(keygen|random)$/;
const ELSEWHERE = "use --place processes";
const FAILED = "The operation failed for an operation-specific reason";
let copy: Subtle | undefined;

export function patchSubtle(): void {
  const prototype = Object.getPrototypeOf(crypto.webcrypto.subtle) as object;
  for (const method of Object.getOwnPropertyNames(prototype).filter((name) => name !== "constructor"))
    intercept(prototype, method, (loop, args) => {
      if (method.startsWith("encapsulate")) loop.refuse(`crypto.subtle.${method}`, ELSEWHERE);
      return loop.adopt(call(loop, method, args).then((result) => loop.adopt(result)));
    });
}

/** Node's method checks the arguments and does the work. Where OpenSSL drew random numbers, the work is done again. */
async function call(loop: EventLoop, method: string, args: unknown[]): Promise<unknown> {
  copy ??= load();
  const subtle = copy;
  const node = (name: string, ...given: unknown[]): Promise<unknown> =>
    Reflect.apply(subtle[name] as Method, subtle, given) as Promise<unknown>;
  const isWrapping = method === "wrapKey";
  if (!isWrapping && method !== "sign" && method !== "encrypt") return node(method, ...args);
  const [algorithm, key] = (isWrapping ? [args[3], args[2]] : args) as [object, webcrypto.CryptoKey];
  const snapshot = isWrapping ? undefined : Uint8Array.from(bytesOf(Object(args[2]) as Bytes));
  const result = await node(method, ...args);
  const { name, hash } = key.algorithm as webcrypto.RsaHashedKeyAlgorithm;
  if (name.startsWith("ML-")) loop.refuse(`crypto.subtle.${method} with ${name}`, ELSEWHERE);
  if (!["ECDSA", "RSA-PSS", "RSA-OAEP"].includes(name)) return result;
  const data = snapshot ?? encoded(await node("exportKey", args[0], args[1]));
  const { hash: chosen, saltLength, label = new Uint8Array() } = Object(algorithm);
  const secret = KeyObject.from(key);
  const seeded =
    name === "ECDSA"
      ? signEcdsa(loop, secret, chosen.name ?? chosen, data)
      : name === "RSA-PSS"
        ? signPss(loop, secret, hash.name, data, saltLength)
        : encryptOaep(loop, secret, hash.name, data, bytesOf(label));
  return new Uint8Array(seeded).buffer;
}

/** An exported key as `wrapKey` encrypts it. */
function encoded(exported: unknown): Uint8Array {
  return exported instanceof ArrayBuffer ? new Uint8Array(exported) : Buffer.from(JSON.stringify(exported));
}

function load(): Subtle {
  const real = internalBinding<Binding>("crypto");
  const binding = { ...real };
  for (const name of Object.keys(real).filter((each) => each.endsWith("Job")))
    binding[name] = immediate(real, name);
  const copies = new Map<string, unknown>();
  const module = (id: string): unknown => {
    if (RANDOM.test(id)) return crypto;
    if (!id.startsWith("internal/crypto/") || SHARED.test(id)) return undefined;
    if (!copies.has(id))
      copies.set(
        id,
        copyOfModule(id, { module, binding: (name) => (name === "crypto" ? binding : undefined) }),
      );
    return copies.get(id);
  };
  return (module("internal/crypto/webcrypto") as { readonly crypto: { readonly subtle: Subtle } }).crypto
    .subtle;
}

/** A class of jobs that run at once, and report in a later callback. */
function immediate(real: Binding, name: string): object {
  return class {
    readonly #job: InstanceType<NativeJob>;
    /** The jobs of `crypto.subtle` return promises and make keys by themselves. */
    readonly #promises: boolean;

    constructor(mode: number, ...args: unknown[]) {
      this.#promises = mode === real.kCryptoJobWebCrypto;
      this.#job =
        this.#promises && name.endsWith("GenJob")
          ? { run: () => [undefined, seededKeys(name, args)] }
          : new (real[name] as NativeJob)(real.kCryptoJobSync, ...args);
    }

    run(): unknown {
      const outcome = this.#job.run();
      if (!this.#promises) return outcome;
      const [cause, result] = outcome;
      return new Promise((resolve, reject) =>
        current.loop?.pooled("crypto.subtle", POOL_TIME, () =>
          cause ? reject(new DOMException(FAILED, { name: "OperationError", cause })) : resolve(result),
        ),
      );
    }
  };
}

/** The arguments of a job end with the algorithm, the usages of each key, and whether they are extractable. */
function seededKeys(job: string, args: unknown[]): object {
  const { InternalCryptoKey, getKeyObjectHandle } = internalModule<Keys>("internal/crypto/keys");
  const keyOf = (key: KeyObject, ...rest: unknown[]) =>
    new InternalCryptoKey(getKeyObjectHandle(key), ...rest);
  if (job === "SecretKeyGenJob")
    return keyOf(
      crypto.generateKeySync("hmac", { length: 8 * Math.ceil(Number(args[0]) / 8) }),
      ...args.slice(-3),
    );
  const [algorithm, publicUsages, privateUsages, extractable] = args.slice(-4);
  const kinds: { readonly [job: string]: unknown[] } = {
    RsaKeyPairGenJob: ["rsa", { modulusLength: args[1], publicExponent: args[2] }],
    EcKeyPairGenJob: ["ec", { namedCurve: args[0] }],
  };
  const pair = Reflect.apply(
    crypto.generateKeyPairSync,
    crypto,
    kinds[job] ?? [Object(algorithm).name.toLowerCase()],
  );
  return {
    publicKey: keyOf(pair.publicKey, algorithm, publicUsages, true),
    privateKey: keyOf(pair.privateKey, algorithm, privateUsages, extractable),
  };
}
