/** ZooKeeper's guarantees for a one-shot watch: it fires for a change, once, and before its client can read that change. */
import { Findings, who } from "../../../checkers/findings.ts";
import type { Checker } from "../../../core/checker.ts";
import type { History, Operation } from "../../../core/history/history.ts";

export type WatchSignature = {
  write: { in: number; out: { readonly version: number } };
  /** The version in the cache, the one that a read gives now, and the notifications that came between the two. */
  compare: {
    in: null;
    out: {
      readonly cached: number;
      readonly current: number;
      readonly notifications: number;
      /** The data of the current version, if the history has it. */
      readonly data?: string;
    };
  };
};

export const znodeWatch: Checker<WatchSignature> = {
  name: "znode-watch",
  check(history) {
    const findings = new Findings();
    const writes = new Map(
      history
        .byFunction("write")
        .flatMap((write) => (write.type === "ok" ? [[write.output.version, write] as const] : [])),
    );
    const compares = history.byFunction("compare").filter((compare) => compare.type === "ok");
    const counts = { notified: 0, changesWithoutOwnNotification: 0 };
    for (const compare of compares) {
      const { cached, current, notifications } = compare.output;
      const witness = [compare.completeIndex];
      const had = `${who(compare)} had version ${cached} in its cache`;
      if (notifications === 0 && current !== cached)
        findings.add(
          "missed notification",
          "a change is notified before it can be read",
          [writes.get(cached + 1)?.completeIndex ?? compare.invokeIndex, ...witness],
          () => `${had} and read version ${current}, but its watch had not fired.`,
        );
      if (notifications > 0 && current <= cached)
        findings.add(
          "notification without a change",
          "a notification follows a change",
          witness,
          () => `${had}, was notified, and then read version ${current}.`,
        );
      if (notifications > 1)
        findings.add(
          "watch fired twice",
          "a watch fires once",
          witness,
          () => `${had}, and was notified ${notifications} times by one watch.`,
        );
      if (notifications === 0) continue;
      counts.notified++;
      counts.changesWithoutOwnNotification += Math.max(0, current - cached - notifications);
    }
    checkVersions(history, findings);
    checkData(history, findings);
    return findings.verdict("znode-watch", compares.length, "comparisons of a cache with its znode", {
      doubt: counts.notified === 0 ? "no watched znode changed" : undefined,
      evidence: counts,
    });
  },
};

/** Each write makes the next version, so the versions grow, and no faster than writes are sent. */
function checkVersions(history: History<WatchSignature>, findings: Findings): void {
  const seen = history.client.flatMap((by) => {
    if (by.type !== "ok") return [];
    const { completeIndex } = by;
    if (by.f === "write") return { completeIndex, from: by.output.version - 1, to: by.output.version };
    return by.f === "compare" ? { completeIndex, from: by.output.cached, to: by.output.current } : [];
  });
  checkOrderOfWrites(history, findings);
  const first = seen.reduce((least, { from }) => Math.min(least, from), Infinity);
  const writes = history.byFunction("write").filter(({ type }) => type !== "fail").length;
  for (const { completeIndex, to } of seen)
    if (to > first + writes)
      findings.add(
        "value never written",
        "a notification follows a change",
        [completeIndex],
        () =>
          `The znode went from version ${first} to version ${to}, but only ${writes} writes did not fail.`,
        { value: to },
      );
}

/** A version has one content. If the version of a lost write was given to a write of unknown outcome, only the data shows it. */
function checkData(history: History<WatchSignature>, findings: Findings): void {
  const known = new Map<number, { readonly data: string; readonly by: Operation<WatchSignature> }>();
  for (const by of history.byFunction("write"))
    if (by.type === "ok") known.set(by.output.version, { data: String(by.input), by });
  for (const by of history.byFunction("compare")) {
    if (by.type !== "ok" || by.output.data === undefined) continue;
    const { current, data } = by.output;
    const other = known.get(current) ?? { data, by };
    known.set(current, other);
    if (other.data === data) continue;
    findings.add(
      "one revision, two values",
      "revision order",
      [other.by.completeIndex, by.completeIndex],
      () =>
        `${who(other.by)} ${other.by.f === "write" ? "wrote" : "read"} ${JSON.stringify(other.data)} as version ${current}, but ${who(by)} read ${JSON.stringify(data)} as that version.`,
      { key: "the znode", revision: current, value: data, otherValue: other.data },
    );
  }
}

/** A write with a later version cannot have completed before a write with an earlier version was invoked. */
function checkOrderOfWrites(history: History<WatchSignature>, findings: Findings): void {
  const byVersion = history
    .byFunction("write")
    .filter((write) => write.type === "ok")
    .sort((a, b) => a.output.version - b.output.version);
  let lastInvoked = byVersion[0];
  for (const [i, write] of byVersion.entries()) {
    const previous = byVersion[i - 1];
    if (previous === undefined || lastInvoked === undefined) continue;
    const { version } = write.output;
    if (previous.invokeIndex > lastInvoked.invokeIndex) lastInvoked = previous;
    const isShared = previous.output.version === version;
    if (!isShared && write.completeIndex > lastInvoked.invokeIndex) continue;
    const other = isShared ? previous : lastInvoked;
    findings.add(
      isShared ? "two writes share a revision" : "revision did not grow",
      "revision order",
      [write.completeIndex, other.invokeIndex, other.completeIndex].sort((a, b) => a - b),
      () =>
        `The write of ${who(write)} made version ${version}, and ${isShared ? "the" : "then the"} write of ${who(other)} made version ${other.output.version}.`,
      { revision: version },
    );
  }
}
