/** What a native secure context was given and does not give back: its chain, its trust, and its cipher suites. */
import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { wrap } from "../current.ts";
import type { EventLoop } from "../event-loop.ts";
import { internalBinding, internalModule } from "../internals.ts";

export interface NativeContext {
  getCertificate(): Buffer | null;
  getIssuer(): Buffer | null;
  getMinProto(): number;
  getMaxProto(): number;
}

export interface Credentials {
  /** The own certificate first. */
  readonly chain: readonly X509Certificate[];
  /** Returns the key of the own certificate, if it was given as PEM. */
  readonly key?: () => KeyObject;
  readonly trusted: readonly X509Certificate[];
  /** Whether the process's default authorities are trusted too. */
  readonly trustsDefaults: boolean;
  /** Whether a trusted certificate needs no root above it. */
  readonly allowsPartialChain: boolean;
  /** The suites of TLS 1.3, in order of preference. */
  readonly suites: readonly string[];
  /** Which of the simulated ciphers below TLS 1.3 its list names. */
  readonly ciphers: readonly string[];
  /** OpenSSL's security level, from 0 to 5, which says how strong keys and signatures have to be. */
  readonly securityLevel: number;
  readonly hasRevocations: boolean;
}

const PEM = /-----BEGIN (?:\w+ )?CERTIFICATE-----[^-]+-----END (?:\w+ )?CERTIFICATE-----/g;
const SUITES = ["TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256", "TLS_AES_128_GCM_SHA256"];
const CACHED = 1_000;
const recorded = new WeakMap<object, Credentials>();
const parsed = new Map<string, X509Certificate>();
const parsedKeys = new Map<string, KeyObject>();

/** Parsing costs more than the rest of a handshake. */
export function certificateOf(pem: string): X509Certificate {
  if (parsed.size > CACHED) parsed.clear();
  if (!parsed.has(pem)) parsed.set(pem, new X509Certificate(pem));
  return parsed.get(pem) as X509Certificate;
}

function keyOf(key: string, passphrase: string): KeyObject {
  if (parsedKeys.size > CACHED) parsedKeys.clear();
  if (!parsedKeys.has(key)) parsedKeys.set(key, createPrivateKey({ key, passphrase }));
  return parsedKeys.get(key) as KeyObject;
}

function textOf(pem: unknown): string {
  return typeof pem === "string" ? pem : Buffer.from(pem as Uint8Array).toString();
}

/** As OpenSSL does with authorities, this stops at the first that it cannot read. */
export function certificatesIn(pem: unknown): X509Certificate[] {
  const certificates: X509Certificate[] = [];
  try {
    for (const [one] of textOf(pem).matchAll(PEM)) certificates.push(certificateOf(one));
  } catch {}
  return certificates;
}

export function credentialsOf(loop: EventLoop, context: NativeContext): Credentials {
  const credentials = recorded.get(context);
  if (credentials === undefined)
    loop.refuse("a secure context that was made before the run", "make it where the client connects");
  if (credentials.hasRevocations)
    loop.refuse("the option crl of tls", "leave it out, or use --place processes");
  return credentials;
}

export function recordContexts(): void {
  const { prototype } = internalBinding<{ readonly SecureContext: { readonly prototype: NativeContext } }>(
    "crypto",
  ).SecureContext;
  const usualLevel = internalModule<{ getOpenSSLSecLevel(): number }>(
    "internal/crypto/util",
  ).getOpenSSLSecLevel();
  const after = (
    name: string,
    change: (
      own: Credentials,
      given: unknown,
      context: NativeContext,
      second: unknown,
    ) => Partial<Credentials>,
  ): void =>
    wrap(
      prototype,
      name,
      (real) =>
        function (...args) {
          const result = real.apply(this, args);
          const own = recorded.get(this) ?? {
            chain: [],
            trusted: [],
            trustsDefaults: false,
            allowsPartialChain: false,
            suites: SUITES,
            ciphers: [],
            securityLevel: usualLevel,
            hasRevocations: false,
          };
          recorded.set(this, { ...own, ...change(own, args[0], this, args[1]) });
          return result;
        },
    );
  after("init", () => ({}));
  after("setCert", (_, pem) => ({ chain: certificatesIn(pem) }));
  after("setKey", (_, pem, __, passphrase) => ({ key: () => keyOf(textOf(pem), String(passphrase ?? "")) }));
  after("addCACert", ({ trusted }, pem) => ({ trusted: [...trusted, ...certificatesIn(pem)] }));
  after("addRootCerts", () => ({ trustsDefaults: true }));
  after("setAllowPartialTrustChain", () => ({ allowsPartialChain: true }));
  after("setCipherSuites", (_, list) => (list ? { suites: String(list).split(":") } : {}));
  after("setCiphers", ({ securityLevel }, list) => ({
    securityLevel: Number(/.*@SECLEVEL=(\d)/.exec(String(list))?.[1] ?? securityLevel),
    ciphers: String(list).match(/(?<![^:, ])ECDHE-(RSA|ECDSA)-AES(128-GCM-SHA256|256-GCM-SHA384)/g) ?? [],
  }));
  after("addCRL", () => ({ hasRevocations: true }));
  after("loadPKCS12", ({ trusted }, _, context) => {
    const chain = [context.getCertificate(), context.getIssuer()].flatMap((der) =>
      der ? [new X509Certificate(der)] : [],
    );
    return { chain, trusted: [...trusted, ...chain.slice(1)] };
  });
}
