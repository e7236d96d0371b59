// Raft with pre-votes, snapshots, changes of one member at a time, transfers, and reads that a majority confirms.
const MOST_ENTRIES = 100;

/** The request had no effect. */
export const REFUSED = { status: 503, error: "try again" };
export const UNKNOWN = { status: 504, error: "the outcome is unknown" };

export class Raft {
  role = "follower";
  leader = null;
  heardAt = -Infinity;
  /** Counts the leader's broadcasts. A reply to a later one confirms a read. */
  round = 0;
  reads = [];
  proposals = [];
  transferee = null;

  constructor({ id, storage, send, electionMs, snapshotEvery }) {
    Object.assign(this, { id, storage, send, electionMs, snapshotEvery });
    this.config = storage.configAt(Infinity);
    this.restore();
    this.rest();
    setInterval(() => this.role === "leader" && this.broadcast(), electionMs / 3);
  }

  get term() {
    return this.storage.term;
  }

  get peers() {
    return this.config.members.filter((member) => member !== this.id);
  }

  get hasCommitted() {
    return this.storage.termAt(this.commit) === this.term;
  }

  isMajority(agrees) {
    const { members } = this.config;
    return 2 * members.filter((member) => member === this.id || agrees(member)).length > members.length;
  }

  /** Returns the reply, if the message has one. */
  receive(message) {
    if (message.term > this.term && message.type !== "PreVote") {
      this.storage.save({ term: message.term, vote: null });
      this.follow(null);
    }
    const reply = this[`on${message.type}`](message);
    return reply && { type: `${message.type}Reply`, from: this.id, term: this.term, ...reply };
  }

  request(to, type, fields) {
    this.send(to, { type, from: this.id, term: this.term, ...fields });
  }

  follow(leader) {
    this.role = "follower";
    this.leader = leader;
    for (const { resolve } of this.reads.splice(0)) resolve(REFUSED);
  }

  // Elections

  rest() {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.timeOut(), this.electionMs * (1 + Math.random() / 2));
  }

  timeOut() {
    this.rest();
    if (this.role === "leader") return;
    this.follow(null);
    // The others may need a node's log until its removal is committed.
    if (this.config.members.includes(this.id) || this.config.index > this.commit) this.campaign("PreVote", this.term + 1);
  }

  stand() {
    this.storage.save({ term: this.term + 1, vote: this.id });
    this.leader = null;
    this.rest();
    this.campaign("RequestVote", this.term);
  }

  campaign(type, term) {
    const lastLogIndex = this.storage.lastIndex;
    const lastLogTerm = this.storage.termAt(lastLogIndex);
    this.role = type === "PreVote" ? "pre-candidate" : "candidate";
    this.votes = new Set();
    for (const peer of this.peers) this.request(peer, type, { term, candidateId: this.id, lastLogIndex, lastLogTerm });
    this.count(this.id);
  }

  count(voter) {
    this.votes.add(voter);
    if (!this.isMajority((member) => this.votes.has(member))) return;
    if (this.role === "candidate") this.lead();
    else this.stand();
  }

  isUpToDate({ lastLogIndex, lastLogTerm }) {
    const { lastIndex } = this.storage;
    return (lastLogTerm - this.storage.termAt(lastIndex) || lastLogIndex - lastIndex) >= 0;
  }

  onPreVote(message) {
    const hasLeader = this.role === "leader" || performance.now() - this.heardAt < 0.9 * this.electionMs;
    return { proposed: message.term, voteGranted: !hasLeader && message.term > this.term && this.isUpToDate(message) };
  }

  onPreVoteReply({ from, proposed, voteGranted }) {
    if (voteGranted && this.role === "pre-candidate" && proposed === this.term + 1) this.count(from);
  }

  onRequestVote(message) {
    const { term, from } = message;
    if (term < this.term || (this.storage.vote ?? from) !== from || !this.isUpToDate(message)) return { voteGranted: false };
    this.storage.save({ term, vote: from });
    this.rest();
    return { voteGranted: true };
  }

  onRequestVoteReply({ from, term, voteGranted }) {
    if (voteGranted && this.role === "candidate" && term === this.term) this.count(from);
  }

  onTimeoutNow({ term }) {
    if (term === this.term && this.role === "follower") this.stand();
  }

  // The leader

  lead() {
    console.log(`n${this.id} is the leader of term ${this.term}`);
    this.role = "leader";
    this.leader = this.id;
    this.progress = new Map();
    this.transferee = null;
    this.propose(null);
  }

  progressOf(peer) {
    if (!this.progress.has(peer)) this.progress.set(peer, { next: this.storage.lastIndex, match: 0, sent: 0, round: 0 });
    return this.progress.get(peer);
  }

  propose(command) {
    if (command !== null && this.transferee !== null) return REFUSED;
    const entry = { index: this.storage.lastIndex + 1, term: this.term, command };
    const outcome = new Promise((resolve) => this.proposals.push({ ...entry, resolve }));
    this.append([entry]);
    this.broadcast();
    return outcome;
  }

  read(key) {
    const outcome = new Promise((resolve) => this.reads.push({ key, round: this.round + 1, resolve }));
    this.broadcast();
    return outcome;
  }

  setMember(member, isMember) {
    if (!this.hasCommitted || this.config.index > this.commit) return REFUSED;
    if (this.config.members.includes(member) === isMember) return this.propose(null);
    const others = this.config.members.filter((each) => each !== member);
    return this.propose({ members: isMember ? [...others, member] : others });
  }

  transfer(to) {
    if (to === this.id) return {};
    if (!this.peers.includes(to) || this.transferee !== null) return REFUSED;
    this.transferee = to;
    setTimeout(() => (this.transferee = null), this.electionMs);
    this.replicate(to);
    return {};
  }

  broadcast() {
    this.round++;
    for (const peer of this.peers) this.replicate(peer);
    this.advance();
  }

  replicate(peer) {
    const { snapshot, log } = this.storage;
    const progress = this.progressOf(peer);
    const common = { leaderId: this.id, round: this.round };
    if (progress.next <= snapshot.index) {
      const { index: lastIncludedIndex, term: lastIncludedTerm, members, data } = snapshot;
      progress.sent = snapshot.index;
      return this.request(peer, "InstallSnapshot", { ...common, lastIncludedIndex, lastIncludedTerm, members, data });
    }
    const prevLogIndex = progress.next - 1;
    const prevLogTerm = this.storage.termAt(prevLogIndex);
    const entries = log.slice(prevLogIndex - snapshot.index).slice(0, MOST_ENTRIES);
    progress.sent = prevLogIndex + entries.length;
    this.request(peer, "AppendEntries", { ...common, prevLogIndex, prevLogTerm, entries, leaderCommit: this.commit });
  }

  onAppendEntriesReply({ from, term, success, matchIndex, retryFrom, round }) {
    if (this.role !== "leader" || term !== this.term || round === undefined) return;
    const progress = this.progressOf(from);
    const before = progress.next;
    progress.round = Math.max(progress.round, round);
    if (success) progress.match = Math.max(progress.match, matchIndex);
    progress.next = Math.max(progress.match + 1, success ? 0 : Math.min(before, retryFrom));
    if (progress.next !== before && (!success || progress.sent < this.storage.lastIndex)) this.replicate(from);
    if (from === this.transferee && progress.match === this.storage.lastIndex) this.request(from, "TimeoutNow");
    this.advance();
  }

  onInstallSnapshotReply(message) {
    this.onAppendEntriesReply(message);
  }

  advance() {
    for (let index = this.storage.lastIndex; index > this.commit && this.storage.termAt(index) === this.term; index--)
      if (this.isMajority((peer) => this.progressOf(peer).match >= index)) this.applyUpTo(index);
    const isConfirmed = ({ round }) => this.isMajority((peer) => this.progressOf(peer).round >= round);
    while (this.hasCommitted && this.reads.length > 0 && isConfirmed(this.reads[0])) {
      const { key, resolve } = this.reads.shift();
      resolve({ value: this.data[key] ?? null });
    }
    if (!this.config.members.includes(this.id) && this.config.index <= this.commit) this.follow(null);
  }

  // Followers

  obeys({ term, from }) {
    if (term < this.term) return false;
    this.follow(from);
    this.heardAt = performance.now();
    this.rest();
    return true;
  }

  onAppendEntries(message) {
    if (!this.obeys(message)) return { success: false };
    const { prevLogIndex, prevLogTerm, entries, leaderCommit, round } = message;
    const lacks = ({ index, term }) => index > this.storage.snapshot.index && this.storage.termAt(index) !== term;
    if (lacks({ index: prevLogIndex, term: prevLogTerm })) return { success: false, retryFrom: this.commit + 1, round };
    const first = entries.findIndex(lacks);
    if (first >= 0) this.append(entries.slice(first));
    const matchIndex = prevLogIndex + entries.length;
    this.applyUpTo(Math.min(leaderCommit, matchIndex));
    return { success: true, matchIndex, round };
  }

  onInstallSnapshot(message) {
    if (!this.obeys(message)) return { success: false };
    const { lastIncludedIndex: index, lastIncludedTerm: term, members, data, round } = message;
    if (index > this.commit) {
      this.storage.saveSnapshot({ index, term, members, data });
      this.config = this.storage.configAt(Infinity);
      this.restore();
      this.settle(() => UNKNOWN);
    }
    return { success: true, matchIndex: index, round };
  }

  // The log and the state

  append(entries) {
    this.storage.save({ entries });
    this.config = this.storage.configAt(this.storage.lastIndex);
  }

  applyUpTo(index) {
    while (this.commit < index) {
      const { term, command } = this.storage.entryAt(++this.commit);
      if (command?.key !== undefined) this.data[command.key] = command.value;
      this.settle((proposal) => (proposal.term === term ? {} : REFUSED));
    }
    if (this.commit - this.storage.snapshot.index >= this.snapshotEvery) this.takeSnapshot();
  }

  /** Responds to the proposals whose place in the log is committed. */
  settle(outcomeOf) {
    for (const each of this.proposals) if (each.index <= this.commit) each.resolve(outcomeOf(each));
    this.proposals = this.proposals.filter(({ index }) => index > this.commit);
  }

  takeSnapshot() {
    const { members } = this.storage.configAt(this.commit);
    this.storage.saveSnapshot({ index: this.commit, term: this.storage.termAt(this.commit), members, data: { ...this.data } });
    return {};
  }

  restore() {
    this.commit = this.storage.snapshot.index;
    this.data = { ...this.storage.snapshot.data };
  }
}
