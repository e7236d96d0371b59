/** The figures of the manual: a question, the command that measures it, and how the answer follows from the output. */

interface Figure {
  readonly question: string;
  readonly command: string;
  /** Throws if the output is incomplete. */
  answer(output: string): string;
}

/** The first group of every match. Throws unless there are `count` matches or, without `count`, at least one. */
function all(output: string, pattern: RegExp, count?: number): string[] {
  const found = [...output.matchAll(new RegExp(pattern, "gm"))].map(([, group = ""]) => group);
  if (found.length === (count ?? Math.max(1, found.length))) return found;
  throw new Error(`the output has ${found.length} matches of ${pattern}`);
}

const first = (output: string, pattern: RegExp): string => all(output, pattern)[0] as string;
const sum = (texts: readonly string[]): string =>
  texts.reduce((total, text) => total + Number(text), 0).toLocaleString("en-US");

export const FIGURES: Record<string, Figure> = {
  "unseen-bugs": {
    question: "Does it find bugs that it was not tuned on?",
    command: "npm run bench -- hunts ^unseen/ --seeds 1 --budget 120",
    answer(output) {
      const seconds = all(output, /^unseen\/.*, seed \d+: (.*)/, 10)
        .filter((line) => line.startsWith("found"))
        .map((line) => Number(first(line, /([\d.]+) CPU-s/)))
        .filter((each) => each <= 120);
      return `Hunts of two CPU-minutes find ${seconds.length} of 10 such bugs in four styles of store, after ${Math.min(...seconds).toFixed(0)} to ${Math.max(...seconds).toFixed(0)} CPU-seconds.`;
    },
  },
  "known-bugs": {
    question: "Does it find the bugs that it was tuned on?",
    command: "npx faultline zoo --blind --jobs 1 --control 0 --shrink-budget 0",
    answer: (output) =>
      `Random runs find ${first(output, /(\d+ of \d+) bugs found/)} planted bugs of the Raft KV within one CPU-minute each.`,
  },
  "false-alarms": {
    question: "Does it raise false alarms?",
    command: "npm run bench -- correct-stores",
    answer(output) {
      const count = (verdict: string): string[] => all(output, new RegExp(`"${verdict}":(\\d+).*CPU-s$`), 7);
      const undecided = [...count("unknown"), ...count("vacuous")];
      const runs = sum([...count("valid"), ...count("invalid"), ...undecided]);
      return `Of ${runs} random runs on four correct stores, ${sum(count("invalid"))} reported a violation, and ${sum(undecided)} stayed inconclusive.`;
    },
  },
  "partial-fixes": {
    question: "Does `repro` notice a partial fix?",
    command: "npm run bench -- partial-fixes ^unseen/",
    answer: (output) =>
      `Without tuning, \`repro\` exposes ${first(output, /(\d+ of \d+) partial fixes are exposed/)} partial fixes, and passes ${first(output, /(\d+ of \d+) full fixes pass/)} full fixes.`,
  },
  determinism: {
    question: "Does a seed repeat its run?",
    command: "npm run bench -- determinism --seeds 3 --duration 5",
    answer(output) {
      const verdicts = all(output, /virtual seconds: (\w+)/);
      const same = verdicts.filter((verdict) => verdict === "identical");
      return `For ${same.length} of ${verdicts.length} workloads, three seeds give the same bytes in two processes.`;
    },
  },
  simulator: {
    question: "How fast is the simulator?",
    command: "npm run bench -- simulator standard",
    answer: (output) =>
      `One CPU-second simulates ${first(output, /(\d+) virtual seconds/)} seconds of the Raft KV on five nodes, with faults and all checks.`,
  },
  "long-histories": {
    question: "How fast is a long history checked?",
    command: "npm run bench -- linearizable 100000",
    answer(output) {
      const seconds = all(output, / 100000 operations.*\n +([\d.]+) s .* MB, (?:in)?valid/, 7).map(Number);
      return `Checking 100,000 operations by 100 clients for linearizability takes ${Math.min(...seconds)} to ${Math.max(...seconds)} CPU-seconds.`;
    },
  },
  "hard-histories": {
    question: "How fast is a hard history checked?",
    command: "npm run bench -- classic --histories 0",
    answer(output) {
      // A row may go on with the verdict and the time of Porcupine.
      const seconds = all(output, /^│[\d. │]+'(?:in)?valid' *│ *'([\d.]+)'/).map(Number);
      return `Of twelve histories with repeated values and timeouts, ${seconds.length} are decided, in at most ${Math.max(...seconds)} CPU-seconds each.`;
    },
  },
  porcupine: {
    question: "Is the checker faster than Porcupine?",
    command: "npm run bench -- porcupine",
    answer(output) {
      const [twice, middle, worst] = [/shapes, (\d+) are/, /median is ([\d.]+),/, /worst ([\d.]+)\./].map(
        (each) => first(output, each),
      );
      return `On 36 histories of 10,000 operations or more, it is ${middle} times as fast in the median. It is at least twice as fast on ${twice}, and ${worst} times as fast on the worst.`;
    },
  },
};
