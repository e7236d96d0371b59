/** The bugs of etcd that the workloads `watch`, `lease` and `lock` can show. The versions are from etcd's changelogs. */

export interface KnownBug {
  /** As a suite lists it under `known`. */
  readonly finding: string;
  /** The issue or pull request in etcd-io/etcd. */
  readonly reference: number;
  readonly needs: "watches" | "compactions" | "leases" | "locks";
  /** The first release without it, for each minor version that had it. */
  readonly fixed: readonly string[];
  /** A minor version that has it and no known fix, so that the next minor version is the first without it. */
  readonly unfixed?: string;
  /** Describes another cause of the same finding, which those releases do not fix. */
  readonly otherCause?: string;
}

const BUGS: readonly KnownBug[] = [
  {
    finding: "watch: event behind a bookmark",
    reference: 15220,
    needs: "watches",
    fixed: ["3.4.25", "3.5.8"],
  },
  { finding: "watch: duplicate event", reference: 15271, needs: "watches", fixed: ["3.4.25", "3.5.8"] },
  {
    finding: "watch: bookmark before the start",
    reference: 20221,
    needs: "watches",
    fixed: ["3.4.38", "3.5.22", "3.6.2"],
  },
  {
    finding: "watch: event before the start",
    reference: 20221,
    needs: "watches",
    fixed: ["3.4.38", "3.5.22", "3.6.2"],
  },
  {
    finding: "watch: missed delete at a compaction",
    reference: 19179,
    needs: "compactions",
    fixed: ["3.4.36", "3.5.18"],
  },
  { finding: "watch: missed event", reference: 19179, needs: "compactions", fixed: ["3.4.36", "3.5.18"] },
  {
    finding: "lease: gone early",
    reference: 17425,
    needs: "leases",
    fixed: ["3.4.31", "3.5.13"],
    otherCause: "a paused leader still causes this finding in 3.5.30",
  },
  {
    finding: "lease: keepalive of a revoked lease",
    reference: 20615,
    needs: "leases",
    fixed: ["3.4.38", "3.5.23", "3.6.5"],
  },
  {
    finding: "mutual-exclusion: lock without ownership",
    reference: 11456,
    needs: "locks",
    fixed: ["3.5.0"],
    unfixed: "3.4.",
  },
];

/** Those of a version such as "3.5.16", each with the release of its line that fixes it. */
export function knownBugs(version: string): (KnownBug & { readonly fixedIn: string })[] {
  const line = version.slice(0, version.lastIndexOf(".") + 1);
  const patchOf = (release: string): number => Number(release.slice(line.length));
  return BUGS.flatMap((bug) => {
    if (bug.unfixed === line) return { ...bug, fixedIn: bug.fixed[0] as string };
    const fixedIn = bug.fixed.find((release) => release.startsWith(line));
    return fixedIn !== undefined && patchOf(version) < patchOf(fixedIn) ? { ...bug, fixedIn } : [];
  });
}
