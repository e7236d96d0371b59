/** Two Kubernetes API servers on the service `store`. They admit any test certificate, so keep them off real networks. */
import { defineService, testCertificate, z } from "faultline";

export const MAPS = "/api/v1/namespaces/default/configmaps";
/** With "any", a list asks for `resourceVersion=0`, which a server may take from a stale cache. */
export const Lists = z.enum(["consistent", "any"]).default("consistent");

export type ConfigMap = { metadata: { name: string; resourceVersion: string }; data: { value: string } };
export type List = { metadata: { resourceVersion: string }; items: ConfigMap[] };

export const apiserver = defineService({
  install: "micromamba create -p DIR -c conda-forge kubernetes-server, and put DIR/bin on the PATH",
  replicas: 2,
  ports: [6443],
  tls: () => testCertificate("admin"),
  ready: "/readyz",
  bootTimeoutMs: 300_000,
  program({ address, listen, services }) {
    const { ca, cert, key } = testCertificate("kubernetes", [address]);
    return {
      files: { "ca.pem": ca, "cert.pem": cert, "key.pem": key },
      command: `kube-apiserver --etcd-servers=${services.store?.urls}
        --bind-address=${listen} --advertise-address=${address} --endpoint-reconciler-type=none
        --tls-cert-file=cert.pem --tls-private-key-file=key.pem --client-ca-file=ca.pem
        --service-account-key-file=cert.pem --service-account-signing-key-file=key.pem
        --service-account-issuer=kubernetes --service-cluster-ip-range=10.96.0.0/24`.split(/\s+/),
    };
  },
});
