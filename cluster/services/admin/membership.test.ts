import { expect, it } from "vitest";
import { Membership } from "./membership.ts";

const NAMES = ["n1", "n2", "n3"];
const FOUNDERS = NAMES.map((address) => ({ id: `old-${address}`, address, learner: false }));

/** A store that refuses the first addition. `isBehind` makes it list its founders, as a member does that is cut off. */
function store() {
  const state = { members: FOUNDERS, isBehind: false, refusals: 1 };
  const member = { kill: async () => {} };
  const disk = { renew() {} };
  const own = new Map(NAMES.map((address) => [address, { spec: { address }, member, disk }]));
  const nodes = {
    names: NAMES,
    get: (node) => own.get(node),
    runtime: { timer() {} },
    excuse() {},
    now: () => 0,
    peers: (names) => names,
    wipe: async () => {},
    start: async () => {},
  };
  const operations = {
    list: async () => (state.isBehind ? FOUNDERS : state.members),
    async remove(_, id) {
      state.members = state.members.filter((each) => each.id !== id);
    },
    async add(_, address, learner) {
      if (state.refusals-- > 0) throw new Error("unhealthy cluster");
      state.members = [...state.members, { id: `new-${address}`, address, learner }];
      return `new-${address}`;
    },
  };
  return { state, membership: new Membership(nodes, { sendToAny: (request) => request({}) }, operations) };
}

it("adds a removed node anew, although a member that is behind still lists it", async () => {
  const { state, membership } = store();
  await membership.remove("n1");
  await expect(membership.add("n1", false)).rejects.toThrow("unhealthy");
  state.isBehind = true;
  expect(await membership.add("n1", false)).toEqual({ member: "new-n1", hasJoined: true });
  expect(await membership.add("n2", false)).toEqual({ member: "old-n2", hasJoined: false });
  expect(state.members.map(({ id }) => id)).toEqual(["old-n2", "old-n3", "new-n1"]);
});
