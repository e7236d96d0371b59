const HEARTBEAT_MS = 200;
const ELECTION_MS = 1e3;
const MOST_ENTRIES = 500;
export class Raft {
  /** The leader of the current term, if this node knows it. */
  leaderId = null;
  #id;
  #peers;
  #storage;
  #apply;
  /** The proposals of this leadership that are not committed yet, by index. */
  #waiting = new Map();
  #followers = [];
  #commitIndex = 0;
  #election;
  constructor(id, peers, storage, apply) {
    this.#id = id;
    this.#peers = peers;
    this.#storage = storage;
    this.#apply = apply;
    this.#resetElectionTimer();
    setInterval(() => this.#replicate(), HEARTBEAT_MS);
  }
  get isLeader() {
    return this.leaderId === this.#id;
  }
  /** Only for the leader. Resolves once the command is applied. After a rejection, it may still be committed. */
  propose(command) {
    const after = this.#lastIndex;
    this.#storage.save({ after, entries: [{ term: this.#term, command }] });
    this.#replicate();
    return new Promise(
      (resolve, reject) => this.#waiting.set(
        after + 1,
        (isCommitted) => isCommitted ? resolve() : reject(new Error("lost the leadership"))
      )
    );
  }
  requestVote({ term, candidateId, lastLogIndex, lastLogTerm }) {
    this.#observe(term);
    const isUpToDate = (lastLogTerm - this.#termAt(this.#lastIndex) || lastLogIndex - this.#lastIndex) >= 0;
    const isFree = (this.#storage.votedFor ?? candidateId) === candidateId;
    const voteGranted = term === this.#term && isFree && isUpToDate;
    if (voteGranted) {
      this.#storage.save({ currentTerm: term, votedFor: candidateId });
      this.#resetElectionTimer();
    }
    return { term: this.#term, voteGranted };
  }
  appendEntries({ term, leaderId, prevLogIndex, prevLogTerm, entries, leaderCommit }) {
    this.#observe(term);
    if (term < this.#term) return { term: this.#term, success: false };
    this.leaderId = leaderId;
    this.#resetElectionTimer();
    if (this.#termAt(prevLogIndex) !== prevLogTerm) return { term, success: false };
    const firstNew = entries.findIndex((entry, i) => entry.term !== this.#termAt(prevLogIndex + 1 + i));
    if (firstNew >= 0)
      this.#storage.save({ after: prevLogIndex + firstNew, entries: entries.slice(firstNew) });
    this.#commit(Math.min(leaderCommit, prevLogIndex + entries.length));
    return { term, success: true };
  }
  get #term() {
    return this.#storage.currentTerm;
  }
  get #lastIndex() {
    return this.#storage.log.length - 1;
  }
  #termAt(index) {
    return this.#storage.log[index]?.term ?? -1;
  }
  #isMajority(others) {
    return 2 * (others + 1) > this.#peers.length + 1;
  }
  /** A higher term makes any node a follower. */
  #observe(term) {
    if (term <= this.#term) return;
    this.#storage.save({ currentTerm: term, votedFor: null });
    this.leaderId = null;
    this.#followers = [];
    for (const settle of this.#waiting.values()) settle(false);
    this.#waiting.clear();
  }
  #resetElectionTimer() {
    clearTimeout(this.#election);
    this.#election = setTimeout(() => this.#campaign(), ELECTION_MS * (1 + Math.random()));
  }
  #campaign() {
    this.#resetElectionTimer();
    if (this.isLeader) return;
    const term = this.#term + 1;
    this.leaderId = null;
    this.#storage.save({ currentTerm: term, votedFor: this.#id });
    const lastLogIndex = this.#lastIndex;
    const request = { term, candidateId: this.#id, lastLogIndex, lastLogTerm: this.#termAt(lastLogIndex) };
    let votes = 0;
    for (const peer of this.#peers)
      void this.#call(peer, "requestVote", request).then((reply) => {
        if (reply?.voteGranted && term === this.#term && this.#isMajority(++votes) && !this.isLeader)
          this.#lead();
      });
  }
  #lead() {
    console.log(`${this.#id} is the leader of term ${this.#term}`);
    this.leaderId = this.#id;
    const nextIndex = this.#lastIndex + 1;
    this.#followers = this.#peers.map((peer) => ({ peer, nextIndex, matchIndex: 0, isBusy: false }));
    this.propose(null).catch(() => {
    });
  }
  #replicate() {
    for (const follower of this.#followers) if (!follower.isBusy) void this.#replicateTo(follower);
  }
  async #replicateTo(follower) {
    const term = this.#term;
    const prevLogIndex = follower.nextIndex - 1;
    const entries = this.#storage.log.slice(follower.nextIndex, follower.nextIndex + MOST_ENTRIES);
    follower.isBusy = true;
    const reply = await this.#call(follower.peer, "appendEntries", {
      term,
      leaderId: this.#id,
      prevLogIndex,
      prevLogTerm: this.#termAt(prevLogIndex),
      entries,
      leaderCommit: this.#commitIndex
    });
    follower.isBusy = false;
    if (reply === void 0 || term !== this.#term) return;
    if (reply.success) {
      const index = prevLogIndex + entries.length;
      follower.matchIndex = index;
      follower.nextIndex = index + 1;
      const copies = this.#followers.filter(({ matchIndex }) => matchIndex >= index).length;
      if (this.#isMajority(copies) && this.#termAt(index) === term) this.#commit(index);
    } else follower.nextIndex = Math.ceil(prevLogIndex / 2);
    if (follower.nextIndex <= this.#lastIndex) await this.#replicateTo(follower);
  }
  #commit(index) {
    for (const { command } of this.#storage.log.slice(this.#commitIndex + 1, index + 1)) {
      this.#apply(command);
      this.#waiting.get(++this.#commitIndex)?.(true);
      this.#waiting.delete(this.#commitIndex);
    }
  }
  /** Resolves to undefined if the peer does not respond in time. */
  async #call(peer, rpc, request) {
    const reply = await fetch(`http://${peer}/raft/${rpc}`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify(request),
      signal: AbortSignal.timeout(ELECTION_MS / 2)
    }).then((response) => response.ok ? response.json() : void 0).catch(() => void 0);
    if (reply !== void 0) this.#observe(reply.term);
    return reply;
  }
}
