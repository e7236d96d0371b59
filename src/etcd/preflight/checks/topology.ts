/** Whether the cluster survives the loss of a member, and is one cluster with one leader. */
import { counted } from "../../../../reports/html/format.ts";
import type { Check } from "../check.ts";
import { leftOut, type Member, type Silent } from "../cluster/survey.ts";
import { distinct } from "../figures.ts";
import { type Finding, fail, notChecked, pass, warn } from "../finding.ts";
import { isLoopback } from "../options.ts";

export interface TopologyFacts {
  readonly members: readonly Member[];
  readonly nodes: readonly {
    readonly name: string;
    readonly version: string;
    readonly leader: string;
    readonly term: number;
    /** Known only for a pod. */
    readonly machine?: string | undefined;
  }[];
  readonly hasPods?: boolean | undefined;
  readonly silent: readonly Silent[];
  /** Endpoints that respond, but as no member of this cluster. */
  readonly strangers: readonly string[];
  /** Endpoints that are peer URLs: etcd serves clients there too, with other certificates. */
  readonly peerPorts: readonly string[];
}

/** etcd advises no more: every write waits for a majority. */
const MAX_VOTERS = 7;

export const topology: Check<TopologyFacts> = {
  title: "Topology and quorum",
  async gather({ cluster: { id, members, nodes, contacts, silent, hasPods } }) {
    const strangers = contacts.filter(
      ({ status }) => status.clusterId !== id || !members.some((member) => member.id === status.id),
    );
    return {
      members,
      nodes: nodes.map(({ name, endpoint, status: { version, leader, term } }) => ({
        name,
        version,
        leader,
        term,
        machine: endpoint.pod?.machine,
      })),
      hasPods,
      silent,
      strangers: strangers.map(({ endpoint }) => endpoint.url),
      peerPorts: contacts
        .map(({ endpoint }) => endpoint.url)
        .filter((url) => members.some(({ peerUrls }) => peerUrls.includes(url))),
    };
  },
  evaluate(facts) {
    const { members, nodes, silent, strangers } = facts;
    const voters = members.filter(({ learner }) => !learner);
    const absent = leftOut(facts, nodes, "with learners");
    return [
      quorum(voters.length),
      ...(facts.hasPods ? machines(voters, nodes) : hosts(voters)),
      ...members.flatMap((member) => membership(member, members)),
      ...silent.map(({ url, problem, remedy }) => fail("reachable", `${url}: ${problem}`, remedy)),
      ...strangers.map((url) =>
        fail(
          "cluster",
          `${url} is no member of this cluster`,
          "give clients the endpoints of one cluster; found all members with the same --initial-cluster and token",
        ),
      ),
      ...facts.peerPorts.map((url) => warn("port", `${url} is a peer URL`, "give the member's client URL")),
      ...leadership(facts),
      ...versions(facts),
      ...(absent === undefined ? [] : [notChecked("members", absent)]),
    ];
  },
};

const majority = (voters: number): number => Math.floor(voters / 2) + 1;

function quorum(voters: number): Finding {
  const tolerated = voters - majority(voters);
  const figure = `${counted(voters, "voter")}, quorum ${majority(voters)}: tolerates ${counted(tolerated, "failure")}`;
  if (tolerated === 0) return fail("quorum", figure, "run three or five voters");
  if (voters % 2 === 0)
    return warn("quorum", `${figure}, as ${voters - 1} would`, "run an odd number of voters");
  if (voters > MAX_VOTERS)
    return warn("quorum", figure, `run at most ${MAX_VOTERS} voters: each one slows writes`);
  return pass("quorum", figure);
}

function hosts(voters: readonly Member[]): Finding[] {
  if (voters.length < 3) return [];
  const urls = voters.map(({ peerUrls }) => peerUrls[0] ?? "");
  if (urls.every(isLoopback)) return [pass("hosts", "a trial on one machine: all peer URLs are loopback")];
  const all = urls.map((url) => url.replace(/^\w+:\/\/|:\d+\/?$/g, ""));
  const count = (host: string) => all.filter((other) => other === host).length;
  const critical = all.find((host) => voters.length - count(host) < majority(voters.length));
  // etcd reports no machine of a member, and pods or containers of one machine have an address each.
  const spread = `voters have ${distinct(all).length} addresses; etcd does not say whether those are separate machines`;
  if (critical === undefined) return [pass("hosts", spread)];
  const figure = `${count(critical)} of ${voters.length} voters are on ${critical}: losing it loses the quorum`;
  return [warn("hosts", figure, "put each voter on its own machine, in its own failure domain")];
}

function machines(voters: readonly Member[], nodes: TopologyFacts["nodes"]): Finding[] {
  if (voters.length < 3) return [];
  const all = voters.flatMap((voter) => nodes.find(({ name }) => name === voter.name)?.machine ?? []);
  const count = (machine: string) => all.filter((other) => other === machine).length;
  const critical = all.find((machine) => voters.length - count(machine) < majority(voters.length));
  const isWhole = all.length === voters.length;
  const figure = `${all.length}${isWhole ? "" : ` of ${voters.length}`} voters on ${counted(distinct(all).length, "machine")}`;
  if (critical !== undefined) {
    const remedy = "give each voter its own machine, with podAntiAffinity or topologySpreadConstraints";
    return [warn("hosts", `${figure}: losing ${critical} loses the quorum`, remedy)];
  }
  const unknown = {
    missing: `${figure}; the others were not reached`,
    remedy: "run it again when every pod responds",
  };
  return [isWhole ? pass("hosts", figure) : notChecked("hosts", unknown)];
}

function membership({ id, name, started, learner, clientUrls }: Member, all: readonly Member[]): Finding[] {
  if (!started)
    return [
      (learner ? warn : fail)(
        "unstarted",
        `member ${id} was added and has never started`,
        `start it, or: etcdctl member remove ${id}`,
      ),
    ];
  if (learner)
    return [warn("learner", `${name} is a learner and has no vote`, `etcdctl member promote ${id}`)];
  const isTrial = all.every(({ peerUrls }) => peerUrls.every(isLoopback));
  if (isTrial || !clientUrls.every(isLoopback)) return [];
  const figure = `${name} advertises only loopback to clients`;
  return [warn("advertised", figure, "set --advertise-client-urls to an address that clients can reach")];
}

function leadership({ members, nodes }: TopologyFacts): Finding[] {
  const nameOf = (id: string) => members.find((member) => member.id === id)?.name ?? id;
  const [first] = nodes;
  const without = nodes.filter(({ leader }) => leader === "0").map(({ name }) => name);
  if (first === undefined) return [];
  if (without.length > 0)
    return [
      fail(
        "leader",
        `no leader is known to ${without.join(", ")}`,
        "start a majority of the voters, and check that they reach each other's peer URLs",
      ),
    ];
  const views = distinct(nodes.map(({ leader, term }) => `${nameOf(leader)} in term ${term}`));
  if (views.length === 1) return [pass("leader", `the leader is ${views[0]}`)];
  const figure = `members disagree on the leader: ${views.join(", ")}`;
  if (distinct(nodes.map(({ term }) => term)).length < views.length)
    return [
      fail("leader", figure, "split brain: stop writes, and rebuild the cluster from one member's snapshot"),
    ];
  return [warn("leader", figure, "an election is in progress, or a member is cut off: run it again")];
}

function versions({ nodes }: TopologyFacts): Finding[] {
  if (distinct(nodes.map(({ version }) => version)).length <= 1) return [];
  const figure = `mixed versions: ${nodes.map(({ name, version }) => `${name} ${version}`).join(", ")}`;
  return [warn("versions", figure, "finish the upgrade")];
}
