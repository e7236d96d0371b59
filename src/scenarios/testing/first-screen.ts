/** What the first screen of each built-in scenario's report must say: its heading, then steps in their order. */
import { expect } from "vitest";
import type { FinishedRun } from "../../../core/result/finished-run.ts";
import { storyOf } from "../../../reports/explain/story.ts";
import { firstScreen } from "../../../reports/pages/first-screen.ts";
import { builtins, explainerOf } from "../../registry.ts";

const STORM = /^Retry storm.*pause.*nodes are up.*Retries raise the load/;

const SCREENS: { readonly [scenario: string]: RegExp } = {
  "split-brain": /^Split brain.*partition.*Two leaders.*2 of 4 votes/,
  "deposed-leader": /^Stale read.*old leader.*partition.*Two leaders/,
  "deaf-leader": /^Outage.*partition.*can send but not receive/,
  "rejoining-member": /^Outage.*partition.*raising its term.*steps down/,
  "serializable-reads": /^Stale read.*serializable reads locally/,
  "watch-gap":
    /^Lost watch event.*skipped revisions (\d+) to \d+.*(reset|kill).*breaks.*resumes at revision \d+ instead of \1/,
  "watch-off-by-one": /^Lost watch event.*skipped revision (\d+).*kill.*breaks.*instead of \1/,
  "watch-one-shot": /^Lost watch event: a one-shot watch.*fires.*resumes at/,
  "watch-compacted": /^Lost watch event.*reset.*breaks.*is compacted.*without relisting/,
  "watch-restore-synced": /^Lost watch event.*partition.*in a snapshot.*skipping/,
  "watch-skips-compacted": /^Lost watch event.*is compacted.*without a compaction error/,
  "watch-drops-unfitting": /^Lost watch event: a watch never received/,
  "watch-loses-delete": /^Lost watch event.*the delete of.*where it started/,
  "lock-outlived": /^Lost update.*pauses.*lease expires.*without a fencing token/,
  "check-then-put": /^Lost update.*checks that it holds the lock.*lease expires/,
  "lock-without-lease": /^Lock never released.*without a lease.*kill/,
  "retry-after-timeout": /^Duplicate write.*pause.*retries without an idempotency key/,
  "retry-storm": STORM,
  "registry-lingers": /^Stale registration.*without a lease.*stops.*still lists/,
  "registry-vanishes": /^Early lease expiry.*clock.*forward.*(no longer lists|the deletion of) the instance/,
  "config-mix": /^Fractured read.*one put at a time/,
  "backup-mix": /^Inconsistent backup.*each page at the newest revision/,
  "restore-loses-leases": /^Replica divergence.*restores the snapshot.*leases.*still lists/,
  "circuit-breaker": STORM,
  "stale-config-cache": /^Stale read.*partition.*from its cache/,
  "redis-failover-loses-writes": /^Lost write.*partition/,
  // On a busy machine, a holder also outlives its lock without a pause of its own.
  "redis-lock-outlived": /^Lost update.*pauses.*lock has expired|^Missed increment/,
  "zookeeper-stale-read": /^Stale read/,
  "zookeeper-watch-gap": /^Lost watch event.*without setting a watch.*watch is set/,
  "sql-dirty-read": /^Dirty read.*writes row.*reads row.*rolls back/,
  "sql-lost-update": /^Lost update(.*reads row){2}(.*writes row){2}/,
  "sql-phantom": /^Phantom.*queries.*writes row.*queries/,
  "sql-write-skew": /^Write skew(.*reads row){2}(.*writes row){2}/,
  "postgres-async-failover": /^Lost write.*partition/,
};

/** The heading and the steps that are left once the page has fitted them into its screen. */
export function firstScreenOf(run: FinishedRun): string {
  const story = storyOf(run, explainerOf(run.plan, builtins));
  const page = story && firstScreen(story, { repeat: "npx faultline repro report.html" }, () => "red");
  return (page?.text.match(/<(h1|li)\b.*?<\/\1>/g) ?? []).join(" ").replace(/<.*?>/g, "");
}

export function expectFirstScreen(scenario: string, run: FinishedRun): void {
  expect(firstScreenOf(run)).toMatch(SCREENS[scenario] ?? `an entry for ${scenario}`);
}
