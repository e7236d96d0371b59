/** The oracles of the workloads that wait for something that the store has to do by itself. */
import type { LapseSignature } from "../../../../../../checkers/progress/lapse.ts";
import type { QuietSignature } from "../../../../../../checkers/progress/signature.ts";
import type { History } from "../../../../../../core/history/history.ts";
import { parseHistory } from "../../../../../../core/history/notation.ts";
import type { Nanos } from "../../../../../../core/history/op.ts";
import { seededRandom } from "../../../../../../core/runtime/random.ts";
import { SECOND } from "../../../../../../core/runtime/runtime.ts";
import { same } from "../../parts.ts";
import type { Oracle, Subject } from "../../subject.ts";
import { typed } from "../tasks.ts";

type Poll = { readonly invokeTime: Nanos; readonly completeTime: Nanos };

/** Whether a series of polls that lasted longer than `bound` is `stuck` from its first poll to its last. */
function lasts<Each extends Poll>(
  polls: readonly Each[],
  bound: Nanos,
  isStuck: (poll: Each, first: Each) => boolean,
): boolean {
  return polls.some((first, i) =>
    polls.some(
      (last, j) =>
        last.invokeTime - first.completeTime > bound &&
        polls.slice(i, j + 1).every((poll) => isStuck(poll, first)),
    ),
  );
}

const quiet: Oracle = {
  isLegal: typed<QuietSignature>((history) => {
    const done = history.client.filter((each) => each.type === "ok");
    const puts = done.filter((each) => each.f === "put");
    return [...new Set(done.map(({ node }) => node))].every((node) => {
      const own = done.filter((each) => each.node === node);
      const lags = lasts(
        own.filter((each) => each.f === "poll"),
        SECOND,
        ({ output }, first) => {
          const { revision, term, leader } = first.output;
          const isBehind = puts.some(
            (put) => put.completeIndex < first.invokeIndex && put.output.revision > revision,
          );
          return (
            isBehind &&
            leader !== "0" &&
            same([output.revision, output.term, output.leader], [revision, term, leader])
          );
        },
      );
      const handovers = own
        .filter((each) => each.f === "handover")
        .filter(({ input }) => input.release !== "quit");
      const isLostTwice = handovers.some(({ input, output }, i) => {
        const before = handovers.slice(0, i).findLast((each) => each.input.release === input.release);
        return !output.served && before?.output.served === false;
      });
      const waits = own.flatMap((each) =>
        each.f === "poll" ? each.output.watch : each.f === "replay" || each.f === "notify" ? each.output : [],
      );
      return !lags && !isLostTwice && waits.every(({ served }) => served);
    });
  }),
};

/** With these options, a stream must end after 3 s, a token after 3 s, and a revision must be compacted after 5 s. */
const LAPSE = { electionMs: 500, tokenTtlSeconds: 2, retentionSeconds: 1 };

/** The simulator has no servers, so this history is written by hand: three processes poll for 8 s. */
function lapsing(seed: number): History {
  const random = seededRandom(seed);
  const both = ["watch", "keep-alive"];
  const [streamsEnd, tokenEnds, compacts] = [random.between(2, 3), 3, random.between(2, 5)];
  const lines = Array.from({ length: 10 }, (_, i) => {
    const results = {
      streams: {
        leader: i === 0 ? "1" : "0",
        open: i < streamsEnd ? both : [],
        ended: i === streamsEnd ? both : [],
      },
      token: { fresh: i % (tokenEnds + 1) === 0, accepted: i % (tokenEnds + 1) < tokenEnds },
      history: { fresh: i === 0, term: 2, revision: 1, kept: i < compacts, head: 2 + i },
    };
    return Object.entries(results).map(([f, result], process) => {
      const start = `${i * 900}ms ${process}`;
      return `${start} invoke ${f}\n${start} ok ${f} ${JSON.stringify(result)}\n`;
    });
  });
  return parseHistory(lines.flat().join(""));
}

const lapse: Oracle = {
  isLegal: typed<LapseSignature>(({ client }) => {
    const done = client.filter((each) => each.type === "ok");
    const streams = done.filter((each) => each.f === "streams");
    const tokens = done.filter((each) => each.f === "token");
    const revisions = done.filter((each) => each.f === "history");
    return !(
      lasts(streams, 3 * SECOND, ({ output }) => output.leader === "0" && output.open.length > 0) ||
      lasts(
        tokens,
        3 * SECOND,
        (use, login) => use.output?.accepted === true && use.output.fresh === (use === login),
      ) ||
      lasts(
        revisions,
        5 * SECOND,
        (poll, first) =>
          poll.output.kept &&
          poll.output.term === first.output.term &&
          (poll === first || !poll.output.fresh),
      )
    );
  }),
  mustPass: () => false,
  isPossible: ({ client }) => client.every(({ type }) => type === "ok"),
};

export const progress: readonly Subject[] = [
  {
    workload: "quiet",
    client: "etcd",
    options: { burstMs: 500, catchUpMs: 1_000, locks: 0.2 },
    plan: { faults: [], duration: 3 },
    oracle: quiet,
  },
  {
    workload: "lapse",
    client: "etcd-server",
    options: LAPSE,
    plan: { concurrency: 6 },
    history: lapsing,
    oracle: lapse,
  },
];
