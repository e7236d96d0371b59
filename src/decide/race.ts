/**
 * The one loop that adds seeds. It runs in rounds, and only the arms of open questions get further seeds. A round depends
 * only on the results of earlier rounds, so neither the number of jobs nor a resumption changes an answer.
 */
import { type Answer, type Arm, answer, type Question } from "./question.ts";
import { roomFor } from "./test.ts";

/** The numbers of seeds after which the questions are asked. Each look is another chance of a wrong answer, so they are few. */
export const LOOKS = [10, 20, 40, 80, 160, 320, 640] as const;

export interface Race<Side extends Arm> {
  /** It is called again after each round, since a question may be about the arm that is best so far. */
  questions(): readonly Question<Side>[];
  /** How many questions share the chance of a wrong answer, if `questions` leaves out those that no longer matter. */
  readonly among?: number | undefined;
  /** Runs each arm until it has so many seeds. Resolves to false if the time has ended, or the race is over otherwise. */
  run(seeds: ReadonlyMap<Side, number>): Promise<boolean>;
}

/** Resolves to the answer of each of the last questions. */
export async function race<Side extends Arm>(given: Race<Side>): Promise<Map<Question<Side>, Answer>> {
  for (let goesOn = true; ;) {
    const questions = given.questions();
    const answers = new Map(
      questions.map((question) => [question, answer(question, given.among ?? questions.length)]),
    );
    const round = nextRound(answers, given.among ?? questions.length);
    if (!goesOn || round.size === 0) return answers;
    goesOn = await given.run(round);
  }
}

/** How many seeds each arm should have after the next round. Arms that need no further seed are left out. */
function nextRound<Side extends Arm>(
  answers: ReadonlyMap<Question<Side>, Answer>,
  among: number,
): Map<Side, number> {
  const round = new Map<Side, number>();
  for (const [question, given] of answers) {
    const [{ arm, against }, { doubt }] = [question, given];
    const arms = typeof against === "number" ? [arm] : [arm, against];
    const fewest = Math.min(...arms.map(({ runs }) => runs.length));
    const isHopeless = fewest >= LOOKS[0] && (doubt === "no data" || doubt === "unfinished");
    if (isSettled(question, given, among) || isHopeless) continue;
    const recorded = arms.flatMap(({ runs, isRecorded }) => (isRecorded ? runs.length : []));
    const next = Math.min(LOOKS.find((look) => look > fewest) ?? fewest, ...recorded);
    for (const each of arms)
      if (next > each.runs.length) round.set(each, Math.max(next, round.get(each) ?? 0));
  }
  return round;
}

/**
 * A pass ends the race only if it allows for all looks. And few seeds may have missed the slow runs of the other arm too, so
 * they settle a slowdown only if it exceeds the same room as a pass needs.
 */
function isSettled(question: Question, { decision, seeds }: Answer, among: number): boolean {
  if (decision === "held") return answer(question, among, LOOKS.length).decision === "held";
  if (decision === "open" || typeof question.against === "number") return decision === "broken";
  const margin = roomFor(seeds) * (100 + (question.margin ?? 0)) - 100;
  return roomFor(seeds) === 1 || answer({ ...question, margin }, among).decision === "broken";
}
