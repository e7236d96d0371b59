/**
 * Certificates to try TLS with, whose keys are random. They are for tests and demonstrations: keys lie about unencrypted,
 * and nothing is ever revoked.
 */
import { generateKeyPairSync, sign } from "node:crypto";
import { type Authority, authorityOf } from "../../../cluster/services/tls/authority.ts";

const HOUR_MS = 3_600_000;

/** Valid for `days` from now. */
export function createAuthority(name: string, days: number): Authority {
  const now = Date.now();
  return authorityOf({
    name,
    // An hour back, for clocks that differ.
    validity: [new Date(now - HOUR_MS), new Date(now + days * 24 * HOUR_MS)],
    keyOf: () => generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey,
    sign: (content, key) => sign("sha256", content, key),
  });
}
