// A register on a Raft cluster of one member, which writes its journal as the manual says. BUG names a mistake.
import fs from "node:fs";
import http from "node:http";
import { json } from "node:stream/consumers";

const { FAULTLINE_JOURNAL, BUG, HOST } = process.env;
const member = "solo";
let n = 0;

function journal(kind, fields) {
  if (FAULTLINE_JOURNAL === undefined || BUG === "writes-no-journal") return;
  const line = { process: process.pid, n: n++, time: Date.now(), kind, ...fields };
  fs.appendFileSync(FAULTLINE_JOURNAL, `${JSON.stringify(line)}\n`);
}

const state = fs.existsSync("state") ? JSON.parse(fs.readFileSync("state", "utf8")) : { term: 0, entries: [] };
const values = new Map();
let applied = 0;

function save() {
  fs.writeFileSync("state.new", JSON.stringify(state), { flush: true });
  fs.renameSync("state.new", "state");
  journal("synced");
}

function propose(command) {
  const { term, entries } = state;
  const index = entries.length + 1;
  entries.push({ index, term, data: JSON.stringify(command) });
  journal("append", { entries: entries.slice(-1) });
  if (BUG !== "acknowledges-early") save();
  journal("ack", { term, to: member, index });
  journal("commit", { index, configuration: { voters: [member] }, acks: [] });
  for (const entry of entries.slice(applied)) {
    const { key, value } = JSON.parse(entry.data);
    values.set(key, value);
    journal("apply", { entry });
  }
  applied = index;
  if (BUG === "acknowledges-early") save();
}

journal("start", { member, ...state });
Object.assign(state, { term: state.term + 1, vote: member });
journal("state", { term: state.term, vote: member });
save();
journal("vote", { term: state.term, to: member });
journal("lead", { term: state.term });
propose({});

http
  .createServer(async (request, response) => {
    if (request.method === "PUT") propose({ key: request.url, value: (await json(request)).value });
    response.setHeader("content-type", "application/json");
    response.end(JSON.stringify({ value: values.get(request.url) ?? null }));
  })
  .listen(7171, HOST);
