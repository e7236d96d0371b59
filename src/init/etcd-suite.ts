/** Fits the starter's suite for etcd to the version that it will test. */
import { type KnownBug, knownBugs } from "../../systems/etcd/known-bugs.ts";

/** By matrix, what its runs have. */
const EXPOSED: { readonly [matrix: string]: readonly KnownBug["needs"][] } = {
  watches: ["watches"],
  "container-watches": ["watches"],
  compactions: ["watches", "compactions"],
  leases: ["leases"],
  locks: ["locks"],
  keys: ["locks"],
};

/** Lists the bugs of `version` as known, in the matrices that can show them. It is undefined if etcd is missing. */
export function withKnownBugs(suite: string, version: string | undefined): string {
  if (version === undefined)
    return suite.replace(
      "name:",
      "# etcd was not installed, so init could not list the known bugs of your version.\nname:",
    );
  return suite.replace(/^ {2}- name: ([\w-]+).*\n(?: {4}.*\n)*/gm, (matrix, name: string) => {
    const items = knownBugs(version)
      .filter(({ needs }) => EXPOSED[name]?.includes(needs))
      .map(
        ({ finding, reference, fixedIn, otherCause }) =>
          `      - "${finding}" # etcd-io/etcd#${reference}, fixed in ${fixedIn}${otherCause ? `, but ${otherCause}` : ""}\n`,
      );
    if (items.length === 0) return matrix;
    return `${matrix}    known: # bugs of etcd ${version}, which do not fail the suite; remove a line once your version has its fix\n${items.join("")}`;
  });
}
