/** Whether two configurations can decide apart: the question that joint consensus answers (dissertation, 4.1 and 4.3). */
import type { Configuration, MemberId } from "./records.ts";
import { type MemberNames, numbered } from "./violation.ts";

/**
 * Members that form a quorum of `before` while the others hold a quorum of `after`; undefined if every two quorums
 * share a member. Takes 2^n steps for n voters in all.
 */
export function disjointQuorum(before: Configuration, after: Configuration): MemberId[] | undefined {
  const voters = [
    ...new Set([...before.voters, ...before.votersOutgoing, ...after.voters, ...after.votersOutgoing]),
  ];
  const all = (1 << voters.length) - 1;
  for (let set = 0; set <= all; set++) {
    if (isQuorum(before, voters, set) && isQuorum(after, voters, all & ~set))
      return voters.filter((_, position) => ((set >> position) & 1) === 1);
  }
  return undefined;
}

function isQuorum(configuration: Configuration, voters: readonly MemberId[], set: number): boolean {
  const isInSet = (member: MemberId): boolean => ((set >> voters.indexOf(member)) & 1) === 1;
  return isMajority(configuration.voters, isInSet) && isMajority(configuration.votersOutgoing, isInSet);
}

/** Whether most of one half of a configuration agree. An empty half has no say. */
export function isMajority(half: readonly MemberId[], agrees: (member: MemberId) => boolean): boolean {
  let count = 0;
  for (const voter of half) if (agrees(voter)) count++;
  return half.length === 0 || count * 2 > half.length;
}

/** For messages to people. */
export function describeConfiguration(configuration: Configuration, nameOf: MemberNames = numbered): string {
  const { voters, votersOutgoing, learners, learnersNext } = configuration;
  let text = describeMembers(voters, nameOf);
  if (votersOutgoing.length > 0) text += ` joint with ${describeMembers(votersOutgoing, nameOf)}`;
  if (learners.length > 0) text += `, learners ${describeMembers(learners, nameOf)}`;
  if (learnersNext.length > 0) text += `, to be learners ${describeMembers(learnersNext, nameOf)}`;
  return text;
}

export function describeMembers(members: readonly MemberId[], nameOf: MemberNames): string {
  return `{${members.map(nameOf).join(" ")}}`;
}
