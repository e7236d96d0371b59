// A small and safe Raft. WAYS lists the liberties that it takes; none of them can lose or change a committed entry.
import fs from "node:fs";
import http from "node:http";

const me = process.env.ME;
const others = ["n1", "n2", "n3"].filter((name) => name !== me);
const has = (way) => (process.env.WAYS ?? "").split(",").includes(way);
const folder = fs.openSync(".", "r");
const shift = has("zero") ? 1 : 0;
const json = (body) => JSON.stringify(body, (_, v) => (has("omit") && (v === 0 || v === false) ? undefined : v));
const encode = (body) => (has("opaque") ? btoa(json(body)) : json(body));

function member(group) {
  const file = `state${group}`;
  const s = fs.existsSync(file) ? JSON.parse(fs.readFileSync(file, "utf8")) : { term: 0, vote: null, log: [] };
  const save = () => {
    fs.writeFileSync(`${file}.new`, JSON.stringify(s), { flush: true });
    fs.renameSync(`${file}.new`, file);
    fs.fsyncSync(folder);
  };
  const at = (i) => s.log[i - 1]?.term ?? 0;
  const [data, waiting] = [{}, new Map()];
  let [done, next, match, timer] = [0, null, null, null];
  let batches = 0;
  const see = (term) => {
    if (!(term > s.term)) return;
    [s.term, s.vote, next] = [term, null, null];
    save();
    for (const end of waiting.values()) end(500, null);
    waiting.clear();
  };
  const post = (to, rpc, body, then = () => {}) => {
    let path = `/raft/${rpc}`;
    if (has("paths")) path = `/raft/${group}/${rpc}`;
    http
      .request({ host: to, port: 7000, method: "POST", path }, (reply) =>
        collect(reply, (answer) => answer && (see(answer.term), then(answer))),
      )
      .on("error", () => {})
      .end(encode(body));
  };
  const apply = (upTo) => {
    while (done < upTo) {
      const { key, value } = s.log[done++].command;
      if (value !== undefined) data[key] = value;
      waiting.get(done)?.(200, data[key] ?? null);
      waiting.delete(done);
    }
  };
  const hear = (from, term, ok, upTo) => {
    if (!next || term !== s.term) return;
    if (!ok) return (next[from] = Math.max(1, next[from] - 1)), push(from);
    match[from] = Math.max(match[from] ?? 0, upTo);
    next[from] = match[from] + 1;
    if (at(upTo) === s.term) apply(upTo);
  };
  const push = (to) => {
    const [term, before, upTo] = [s.term, next[to] - 1, s.log.length];
    if (has("bare") && match[to] === upTo) return post(to, "appendEntries", { term, leaderId: me });
    const body = { term, leaderId: me, prevLogIndex: before - shift, prevLogTerm: at(before) };
    Object.assign(body, { entries: s.log.slice(before), leaderCommit: done - shift });
    post(to, "appendEntries", body, ({ success }) => hear(to, term, success, upTo));
  };
  const submit = (command, end) => {
    if (!next) return end(503, null);
    waiting.set(s.log.push({ term: s.term, command }), end);
    save();
    others.forEach(push);
  };
  const stand = (preVote) => {
    const term = s.term + 1;
    if (!preVote) see(term), (s.vote = me), save();
    const body = { term, preVote, candidateId: me, lastLogIndex: s.log.length - shift, lastLogTerm: at(s.log.length) };
    for (const to of others)
      post(to, "requestVote", body, ({ voteGranted }) => {
        if (!voteGranted || next || term !== s.term + preVote) return;
        if (preVote) return stand(false);
        [next, match] = [Object.fromEntries(others.map((name) => [name, s.log.length + 1])), {}];
        submit({}, () => {});
      });
  };
  const wait = () => {
    clearTimeout(timer);
    timer = setTimeout(() => (wait(), next || stand(has("prevote"))), 1000 + 1000 * Math.random());
  };
  const take = ({ term, prevLogIndex, prevLogTerm = 0, entries, leaderCommit = 0 }) => {
    see(term);
    if (term < s.term) return false;
    wait();
    if (!entries) return true;
    if (has("busy") && entries.length > 0 && ++batches % 4 === 0) return false;
    let i = (prevLogIndex ?? 0) + shift;
    if (i > s.log.length || at(i) !== prevLogTerm) return false;
    for (const entry of entries) if (at(++i) !== entry.term) s.log.splice(i - 1, Infinity, entry);
    if (entries.length > 0) save();
    apply(Math.min(leaderCommit + shift, i));
    return true;
  };
  wait();
  setInterval(() => next && others.forEach(push), 400);
  return {
    submit,
    requestVote({ term, preVote, candidateId, lastLogIndex = 0, lastLogTerm = 0 }) {
      const mine = at(s.log.length);
      const fresh = lastLogTerm > mine || (lastLogTerm === mine && lastLogIndex + shift >= s.log.length);
      if (preVote) return { term: s.term, voteGranted: fresh && term > s.term && !next };
      see(term);
      const voteGranted = fresh && term === s.term && [null, candidateId].includes(s.vote);
      if (voteGranted) (s.vote = candidateId), save(), wait();
      return { term: s.term, voteGranted };
    },
    appendEntries(body) {
      const success = take(body);
      const type = success ? "AppendEntriesAccepted" : "AppendEntriesRejected";
      const matchIndex = body.prevLogIndex + body.entries?.length;
      if (has("tagged")) return post(body.leaderId, "message", { type, term: s.term, from: me, matchIndex }), null;
      return { term: s.term, success };
    },
    message: (m) => (see(m.term), hear(m.from, m.term, m.type.endsWith("Accepted"), m.matchIndex), null),
  };
}

function collect(stream, then) {
  let text = "";
  stream.on("error", () => {}).on("data", (part) => (text += part));
  stream.on("end", () => then(text ? JSON.parse(text.startsWith("{") ? text : atob(text)) : null));
}

const groups = has("two") ? [member(0), member(1)] : [member(0)];
http
  .createServer((request, response) =>
    collect(request, (body) => {
      const [, kind, ...rest] = request.url.split("/");
      const end = (status, value) => response.writeHead(status, { "content-type": "application/json" }).end(value);
      if (kind === "kv")
        return groups[0].submit({ key: rest[0], value: body?.value }, (status, value) => end(status, JSON.stringify({ value })));
      let group = 0;
      if (has("paths")) group = rest[0];
      const answer = groups[group][rest.at(-1)](body);
      end(200, answer ? encode(answer) : "");
    }),
  )
  .listen(7000);
