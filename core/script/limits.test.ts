import { expect, it } from "vitest";
import { type Limits, whyBeyondLimits } from "./limits.ts";
import type { Step } from "./steps.ts";

const write: Step = { f: "write" };
const kill = (target: string, more: Step = {}): Step => ({ fault: "kill", target, ...more });
const crash = (more: object): Step => ({
  fault: "restart",
  target: "follower",
  value: { afterSystemCall: { name: "fsync", target: "wal" }, ...more },
});

it.each<[Limits, Step[]]>([
  [{}, [kill("all"), write]],
  [{ faults: ["kill"] }, [crash({})]],
  [{ faults: ["restart"] }, [crash({ power: true })]],
  [{ target: "all" }, [kill("leader")]],
  [{ target: "leaders" }, [{ fault: "partition", target: "leader|rest", as: "old" }, write, kill("old")]],
  [{ target: "leaders" }, [{ until: "become-leader", as: "winner" }, kill("winner"), { fault: "pause" }]],
  [{ target: "followers" }, [kill("follower"), kill("followers")]],
  [{ target: "one" }, [kill("n1", { as: "first" }), write, kill("leader"), { heal: "first" }, write]],
  [{ target: "one" }, [kill("leader", { duration: 0 }), kill("follower")]],
  [{ target: "minority", nodes: 5 }, [kill("leader,follower")]],
  [{ target: "n2" }, [kill("n2", { as: "it" }), { heal: "it" }, kill("it")]],
  [{ target: "db" }, [kill("db-1"), kill("db:minority")]],
  [{ maxFaultDuration: 1 }, [kill("all", { duration: 1 }), write]],
  [{ maxFaultDuration: 0.3 }, [kill("all"), { wait: 0.1 }, { wait: 0.2 }, { heal: "kill" }, write]],
  [{ maxFaultDuration: 1 }, [crash({ downMs: 1_000 }), write]],
])("%j allows %j", (plan, steps) => {
  expect(whyBeyondLimits(steps, plan)).toBeUndefined();
});

it.each<[Limits, Step[], string]>([
  [{ faults: ["kill"] }, [crash({ power: true })], "power is not among"],
  [{ faults: ["kill"] }, [{ fault: "restart" }], "restart is not among"],
  [{ target: "leaders" }, [kill("follower")], "would hit follower"],
  [{ target: "leaders" }, [{ fault: "kill", value: { target: "n1" } }], "would hit n1"],
  [{ target: "leaders" }, [kill("leader", { as: "old" }), { heal: "old" }, kill("old")], "would hit old"],
  [{ target: "leaders" }, [{ until: "vote-granted", as: "voter" }, kill("voter")], "would hit voter"],
  [{ target: "followers" }, [kill("rest")], "would hit rest"],
  [{ target: "one" }, [kill("leader"), write, crash({}), write], "while another one lasts"],
  [{ target: "minority", nodes: 3 }, [kill("leader,follower")], "would hit leader,follower"],
  [{ target: "minority", nodes: 5 }, [{ fault: "partition", target: "follower|leader" }], "would hit"],
  [{ target: "n2" }, [kill("follower")], "would hit follower"],
  [{ target: "db" }, [kill("api-1")], "would hit api-1"],
  [{ maxFaultDuration: 1 }, [kill("all"), write, { heal: "all" }], "until the script heals it"],
  [{ maxFaultDuration: 1 }, [kill("all", { duration: 2 }), write], "would last 2 s"],
  [{ maxFaultDuration: 1 }, [kill("all"), { heal: "all", at: 3 }], "would last 3 s"],
  [{ maxFaultDuration: 1 }, [crash({ downMs: 1_500 }), write], "would last 1.5 s"],
  [{ maxFaultDuration: 1 }, [{ fault: "loss", value: { nth: 1, delayMs: 4_000 }, duration: 1 }], "4 s"],
])("%j rules out %j", (plan, steps, why) => {
  expect(whyBeyondLimits(steps, plan)).toContain(why);
});
