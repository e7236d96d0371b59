/** Reads and checks the `tls` of a service. */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { z } from "zod";
import type { ServiceTls } from "../../../core/plan/services.ts";
import { parse } from "../../../core/plan.ts";
import { optionsOf } from "../../../core/system.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { Service } from "../services.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const Pem = z.preprocess((given) => (Buffer.isBuffer(given) ? String(given) : given), z.string().default(""));
const Declaration = z.looseObject({ ca: Pem, cert: Pem, key: Pem, servername: z.string().optional() });

type Declaring = Pick<Service, "definition" | "plan" | "label" | "layout">;

/** The certificates of each declaration that has passed. Every start of a node asks again, and parsing is slow. */
const checked = new Map<string, readonly X509Certificate[]>();

/** Throws UsageError. */
export function declaredTls({ definition, plan, label }: Declaring): ServiceTls | undefined {
  const given = definition.tls?.(optionsOf(definition, plan));
  if (!given) return undefined;
  const tls = parse(Declaration, given, `${label}: tls`);
  certificatesOf(tls, label);
  return tls;
}

/**
 * The date at which a simulated run begins by default: `usualMs`, unless a certificate was issued later. Programs
 * check certificates against the simulated clock. The day that is added covers those that were issued along with it.
 */
export function startFor(services: readonly Declaring[], usualMs: number): number {
  const later = lifetimesOf(services).filter(({ from }) => from > usualMs);
  const margin = Math.min(DAY_MS, ...later.map(({ from, to }) => Math.floor((to - from) / 2)));
  return Math.max(usualMs, ...later.map(({ from }) => from + margin));
}

/** Whether all certificates are valid from this date until an hour later. */
export function areCertificatesValid(services: readonly Declaring[], date: string): boolean {
  const timeMs = Date.parse(date);
  return lifetimesOf(services).every(({ from, to }) => from <= timeMs && timeMs + HOUR_MS < to);
}

/** If any service declares TLS, the certificates that programs are given count too, since one may have been renewed. */
function lifetimesOf(services: readonly Declaring[]): { readonly from: number; readonly to: number }[] {
  const declared = services.flatMap((service) => {
    const tls = declaredTls(service);
    return tls === undefined ? [] : [certificatesOf(tls, service.label)];
  });
  const nodes =
    declared.length === 0 ? [] : services.flatMap(({ layout }) => [...(layout?.().values() ?? [])]);
  const given = nodes.flatMap(({ certificates }) => certificates).flatMap(firstCertificateIn);
  return [...declared.flat(), ...given].map(({ validFrom, validTo }) => ({
    from: Date.parse(validFrom),
    to: Date.parse(validTo),
  }));
}

/** What cannot be parsed is for the program to refuse. */
function firstCertificateIn(text: string): readonly X509Certificate[] {
  try {
    return certificatesOf({ ca: text, cert: "", key: "" }, "");
  } catch {
    return [];
  }
}

function certificatesOf(tls: ServiceTls, label: string): readonly X509Certificate[] {
  const id = [tls.ca, tls.cert, tls.key].join();
  const known = checked.get(id);
  if (known !== undefined) return known;
  const read = <Value>(field: "ca" | "cert" | "key", from: (pem: string) => Value): Value | undefined => {
    try {
      return tls[field] === "" ? undefined : from(tls[field]);
    } catch {
      const what = field === "key" ? "unencrypted private key" : "certificate";
      throw new UsageError(`${label}: tls.${field} is no ${what} in PEM; give the text that has -----BEGIN`);
    }
  };
  const ca = read("ca", (pem) => new X509Certificate(pem));
  const cert = read("cert", (pem) => new X509Certificate(pem));
  const key = read("key", (pem) => createPrivateKey({ key: pem, passphrase: "" }));
  if ((cert ?? key) && !(key && cert?.checkPrivateKey(key)))
    throw new UsageError(`${label}: tls.key is not the key of tls.cert; give a matching pair, or neither`);
  const certificates = [ca, cert].filter((each) => each !== undefined);
  checked.set(id, certificates);
  return certificates;
}
