import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { tlsOf } from "../../../core/cluster/endpoint.ts";
import { layoutOf } from "../layout.ts";
import { addressesOf } from "../services.ts";
import { testCertificate } from "./certificates.ts";
import { areCertificatesValid, declaredTls, startFor } from "./declaration.ts";

const { recent } = JSON.parse(readFileSync("cluster/simulator/node/testdata/certificates.json", "utf8"));
const own = testCertificate("own");
const service = (tls, more = {}) => ({
  name: "api",
  label: "service api",
  nodes: ["api-1"],
  plan: {},
  definition: { name: "api", ports: [443], tls: () => tls, ...more },
});
const contextOf = (...given) => ({ service: "api", services: addressesOf([service(...given)], String) });

it("lets clients follow a declaration, unless the service's own URL is plain", () => {
  expect(contextOf({}).services.api.url).toBe("https://api-1:443");
  expect(tlsOf(contextOf({}))).toMatchObject({ rejectUnauthorized: false });
  expect(tlsOf(contextOf({ ...own, ca: Buffer.from(own.ca) }))).toMatchObject({
    ...own,
    rejectUnauthorized: true,
  });
  expect(tlsOf(contextOf(undefined))).toBeUndefined();
  expect(tlsOf(contextOf(own, { url: () => "http://api" }))).toBeUndefined();
});

it.each([
  [{ ca: "ca.pem" }, /tls.ca is no certificate/],
  [{ ...own, key: own.cert }, /tls.key is no unencrypted private key/],
  [{ cert: own.cert }, /not the key of tls.cert/],
  [{ ...own, key: testCertificate("other").key }, /not the key of tls.cert/],
  [{ ca: 1 }, /service api: tls/],
])("refuses declaration %#", (tls, message) => {
  expect(() => declaredTls(service(tls))).toThrow(message);
});

it("begins a run when its certificates are valid", () => {
  const services = [service(own), service({ ca: recent })];
  const before = Date.parse(new X509Certificate(recent).validFrom) - 1_000;
  expect(areCertificatesValid(services, new Date(before).toJSON())).toBe(false);
  expect(areCertificatesValid(services, new Date(startFor(services, before)).toJSON())).toBe(true);
  expect(startFor([service(own), service(undefined)], before)).toBe(before);
});

it("also waits for a certificate that only a program is given", () => {
  const layout = () => layoutOf([], new Map([["front-1", { command: [], files: { "cert.pem": recent } }]]));
  const issued = Date.parse(new X509Certificate(recent).validFrom);
  expect(startFor([service(own), { ...service(undefined), layout }], issued - 1)).toBeGreaterThan(issued);
});
