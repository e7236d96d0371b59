import { createPrivateKey, X509Certificate } from "node:crypto";
import { expect, it } from "vitest";
import { oneIn } from "../../../core/testing/thorough.ts";
import { testCertificate } from "./certificates.ts";

// One signature in 128 has a number that begins with a zero byte.
it.each(oneIn(3, [0, 100, 200]))("issues certificates that OpenSSL verifies, from name %i on", (first) => {
  for (let i = first; i < first + 100; i++) {
    const { ca, cert, key } = testCertificate(`store-${i}`, ["10.0.0.1", "store"]);
    const [authority, own] = [new X509Certificate(ca), new X509Certificate(cert)];
    expect(authority.ca && own.checkIssued(authority) && own.verify(authority.publicKey)).toBe(true);
    expect(own.checkPrivateKey(createPrivateKey(key))).toBe(true);
    expect([own.checkIP("10.0.0.1"), own.checkHost("store"), own.checkHost("other")]).toEqual([
      "10.0.0.1",
      "store",
      undefined,
    ]);
  }
});
