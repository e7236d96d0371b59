/** Searches for the mistakes of Go services on etcd. */
import { projectsOf } from "./testing/cases.ts";
import { ETCD_SERVICES } from "./testing/planted/others.ts";
import { testSearches } from "./testing/searches.ts";

const open = projectsOf("etcd-services");

testSearches(open, ETCD_SERVICES);
