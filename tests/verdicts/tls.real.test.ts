/** Servers that speak only TLS, as processes and in containers. */
import { testCases } from "./testing/cases.ts";
import { tlsProjects } from "./testing/tls.ts";

const ETCD = "run -s 1 --system etcd --set tls=mutual --nodes 1 --faults none -d 1s --rate 20";

testCases(tlsProjects(), {
  gateway: { args: "run -s 1 --place processes", code: 0 },
  cache: { args: "run -s 1 --place processes --system cache", code: 0 },
  PostgreSQL: { args: "run -s 1 --place processes --system own-postgres", code: 0 },
  MariaDB: { args: "run -s 1 --place processes --system own-mariadb", code: 0 },
  "etcd as processes": { args: `${ETCD} --place processes`, code: 0 },
  "etcd in containers": { args: `${ETCD} --place docker`, code: 0 },
});
