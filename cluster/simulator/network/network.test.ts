import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { LinkFault } from "../../../core/cluster.ts";
import {
  type Connection,
  type ConnectionHandlers,
  MICROSECOND,
  MILLISECOND,
  type NodeRuntime,
  type Protocol,
  SECOND,
} from "../../../core/runtime/runtime.ts";
import { Host } from "../world/host.ts";
import { World } from "../world/world.ts";
import { type NetworkOptions, type Passage, SimulatedNetwork } from "./network.ts";

const SEED = 20_240_503;

interface Numbered {
  readonly number: number;
}

const NUMBERED: Protocol<Numbered> = {
  name: "numbered",
  encode: ({ number }) => new Uint8Array([number >> 8, number & 255]),
  decode: (bytes) => {
    if (bytes.length !== 2) throw new Error("malformed");
    return { number: ((bytes[0] as number) << 8) | (bytes[1] as number) };
  },
};

/** Every message takes exactly one millisecond, give or take the half that is the pair's own. */
const STEADY: Partial<NetworkOptions> = {
  latency: { mean: MILLISECOND, jitter: 0, tailProbability: 0, tail: 0 },
};

/** What one end of a connection has seen. */
class Witness implements ConnectionHandlers<Numbered> {
  readonly numbers: number[] = [];
  readonly times: number[] = [];
  openedAt: number | undefined;
  closed_: string | undefined;
  closedAt: number | undefined;
  connection: Connection<Numbered> | undefined;
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  opened(): void {
    this.openedAt = this.#world.now;
  }

  message({ number }: Numbered): void {
    this.numbers.push(number);
    this.times.push(this.#world.now);
  }

  closed(reason: string): void {
    if (this.closed_ !== undefined) throw new Error("closed twice");
    this.closed_ = reason;
    this.closedAt = this.#world.now;
  }
}

/** Two machines; n2 accepts, n1 dials. */
class Pair {
  readonly world: World;
  readonly network: SimulatedNetwork;
  readonly n1: Host;
  readonly n2: Host;
  /** What n2 accepted, oldest first. */
  readonly accepted: Witness[] = [];
  runtime: NodeRuntime | undefined;

  constructor(options: Partial<NetworkOptions> = STEADY, seed = 1) {
    this.world = new World(seed);
    this.network = new SimulatedNetwork(this.world, options);
    this.n1 = new Host(this.world, this.network, "n1");
    this.n2 = new Host(this.world, this.network, "n2");
    this.n1.start((runtime) => {
      this.runtime = runtime;
    });
    this.serve();
  }

  serve(): void {
    this.n2.start(({ network }) =>
      network.listen("peer", NUMBERED, (connection) => {
        const witness = new Witness(this.world);
        witness.connection = connection;
        this.accepted.push(witness);
        return witness;
      }),
    );
  }

  dial(address = "n2:peer"): Witness {
    const witness = new Witness(this.world);
    witness.connection = (this.runtime as NodeRuntime).network.dial(address, NUMBERED, witness);
    return witness;
  }

  /** A connection that is open at both ends. */
  connect(): { client: Witness; server: Witness } {
    const client = this.dial();
    // A lost SYN is sent again after a second.
    do this.world.runFor(SECOND);
    while (client.openedAt === undefined && client.closed_ === undefined);
    expect(client.openedAt).toBeDefined();
    return { client, server: this.accepted.at(-1) as Witness };
  }

  inject(fault: LinkFault, direction: "there" | "back" | "both" = "both") {
    const there = ["n1", "n2"] as const;
    const back = ["n2", "n1"] as const;
    return this.network.inject(
      direction === "both" ? [there, back] : direction === "there" ? [there] : [back],
      fault,
    );
  }
}

function send(witness: Witness, from: number, to = from): void {
  for (let number = from; number <= to; number++) witness.connection?.send({ number });
}

function range(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_, i) => from + i);
}

describe("stream", () => {
  it("opens after a round trip, and delivers what was sent before in order", () => {
    const pair = new Pair();
    const client = pair.dial();
    send(client, 1, 3);
    expect(client.connection?.buffered).toBeGreaterThanOrEqual(3);
    pair.world.runFor(SECOND);
    const server = pair.accepted[0] as Witness;
    expect(server.numbers).toEqual([1, 2, 3]);
    expect(server.connection?.peer).toBe("n1");
    // One way takes between 0.5 and 1.5 ms.
    expect(client.openedAt).toBeGreaterThanOrEqual(MILLISECOND);
    expect(client.openedAt).toBeLessThanOrEqual(3 * MILLISECOND);
    expect(server.times[0]).toBeGreaterThanOrEqual((client.openedAt as number) + MILLISECOND / 2);
    expect(client.connection?.buffered).toBe(0);
    send(server, 9);
    pair.world.runFor(SECOND);
    expect(client.numbers).toEqual([9]);
  });

  it("closes after what was sent; the own end hears nothing", () => {
    const pair = new Pair();
    const { client, server } = pair.connect();
    send(client, 1, 5);
    client.connection?.close();
    send(client, 6);
    pair.world.runFor(SECOND);
    expect(server.numbers).toEqual([1, 2, 3, 4, 5]);
    expect(server.closed_).toBe("closed by peer");
    expect(client.closed_).toBeUndefined();
  });

  it("tells a host without the port, a port nobody listens on, and an unknown host apart from silence", () => {
    const pair = new Pair();
    const wrongPort = pair.dial("n2:other");
    const unknown = pair.dial("n7:peer");
    pair.world.runFor(10 * MILLISECOND);
    expect(wrongPort.closed_).toBe("refused");
    expect(unknown.closed_).toBe("unknown host");
    pair.n2.kill();
    const noProcess = pair.dial();
    pair.world.runFor(10 * MILLISECOND);
    expect(noProcess.closed_).toBe("refused");
    pair.n2.powerOff();
    const noPower = pair.dial();
    pair.world.runFor(4 * SECOND);
    expect(noPower.closed_).toBeUndefined();
    pair.world.runFor(2 * SECOND);
    expect(noPower.closed_).toBe("connect timeout");
  });

  it("gets through to a host whose power comes back before the dial gives up", () => {
    const pair = new Pair();
    pair.n2.powerOff();
    const client = pair.dial();
    pair.world.runFor(2 * SECOND);
    pair.serve();
    pair.world.runFor(2 * SECOND);
    expect(client.openedAt).toBeGreaterThan(2 * SECOND);
    expect(client.closed_).toBeUndefined();
  });

  it("says goodbye for a process that is killed", () => {
    const pair = new Pair();
    const { client, server } = pair.connect();
    send(server, 1, 3);
    pair.n2.kill();
    pair.world.runFor(10 * MILLISECOND);
    expect(client.numbers).toEqual([1, 2, 3]);
    expect(client.closed_).toBe("closed by peer");
  });

  it("loses with a killed process what its kernel had not taken yet", () => {
    const pair = new Pair({ ...STEADY, window: 10 });
    const { client, server } = pair.connect();
    send(server, 1, 30);
    expect(server.connection?.buffered).toBe(20);
    pair.n2.kill();
    pair.world.runFor(SECOND);
    expect(client.numbers).toEqual(range(1, 10));
    expect(client.closed_).toBe("closed by peer");
  });

  describe("half open", () => {
    it("breaks by its own patience when the peer's power is gone", () => {
      const pair = new Pair();
      const { client } = pair.connect();
      const lost = pair.world.now;
      pair.n2.powerOff();
      pair.world.runFor(14 * SECOND);
      expect(client.closed_).toBeUndefined();
      pair.world.runFor(3 * SECOND);
      expect(client.closed_).toBe("timeout");
      expect((client.closedAt as number) - lost).toBeGreaterThanOrEqual(15 * SECOND);
    });

    it("is reset on the first message to a peer that has booted again", () => {
      const pair = new Pair();
      const { client } = pair.connect();
      pair.n2.powerOff();
      pair.world.runFor(SECOND);
      pair.serve();
      pair.world.runFor(SECOND);
      expect(client.closed_).toBeUndefined();
      send(client, 1);
      pair.world.runFor(10 * MILLISECOND);
      expect(client.closed_).toBe("reset by peer");
      expect(pair.accepted.flatMap(({ numbers }) => numbers)).toEqual([]);
    });

    it("is reset within a second of the peer's boot, if a message is sent again until then", () => {
      const pair = new Pair({ ...STEADY, resendsMessages: true });
      const { client } = pair.connect();
      pair.n2.powerOff();
      send(client, 1);
      pair.world.runFor(2_500 * MILLISECOND);
      expect(client.closed_).toBeUndefined();
      pair.serve();
      pair.world.runFor(SECOND);
      expect(client.closed_).toBe("reset by peer");
    });

    it("happens to the end that is left when the other has run out of patience", () => {
      const pair = new Pair({ ...STEADY, breakAfter: 2 * SECOND });
      const { client, server } = pair.connect();
      const cut = pair.inject({ cut: true });
      // Patience differs between the ends by up to a tenth.
      expect(
        pair.world.runUntil(() => client.closed_ !== undefined || server.closed_ !== undefined, 10 * SECOND),
      ).toBe("done");
      const [gone, left] = client.closed_ === undefined ? [server, client] : [client, server];
      expect(gone.closed_).toBe("timeout");
      expect(left.closed_).toBeUndefined();
      cut.heal();
      send(left, 1);
      pair.world.runFor(50 * MILLISECOND);
      expect(left.closed_).toBe("reset by peer");
      expect(gone.numbers).toEqual([]);
    });

    it("loses the goodbye of a killed process with the power of its host", () => {
      const pair = new Pair();
      const { client, server } = pair.connect();
      const cut = pair.inject({ cut: true }, "back");
      send(server, 1);
      pair.n2.kill();
      pair.n2.powerOff();
      cut.heal();
      pair.world.runFor(14 * SECOND);
      expect(client.numbers).toEqual([]);
      expect(client.closed_).toBeUndefined();
      pair.world.runFor(4 * SECOND);
      expect(client.closed_).toBe("timeout");
    });
  });

  describe("cut", () => {
    it("keeps messages and delivers them in order after healing, with evidence", () => {
      const pair = new Pair();
      const { client, server } = pair.connect();
      const cut = pair.inject({ cut: true });
      send(client, 1, 100);
      pair.world.runFor(5 * SECOND);
      expect(server.numbers).toEqual([]);
      expect(client.connection?.buffered).toBe(100);
      expect(cut.heal()).toEqual({ held: 100 });
      pair.world.runFor(SECOND);
      expect(server.numbers).toEqual(range(1, 100));
      expect(client.closed_).toBeUndefined();
      expect(client.connection?.buffered).toBe(0);
      expect(cut.heal()).toEqual({ held: 100 });
    });

    it("stops what is on the wire already", () => {
      const pair = new Pair();
      const { client, server } = pair.connect();
      send(client, 1);
      const cut = pair.inject({ cut: true });
      pair.world.runFor(SECOND);
      expect(server.numbers).toEqual([]);
      expect(cut.effects()).toEqual({ held: 1 });
    });

    it("breaks a connection at each end by itself when it lasts", () => {
      const pair = new Pair();
      const { client, server } = pair.connect();
      const start = pair.world.now;
      pair.inject({ cut: true });
      pair.world.runFor(20 * SECOND);
      for (const end of [client, server]) {
        expect(end.closed_).toBe("timeout");
        expect((end.closedAt as number) - start).toBeGreaterThanOrEqual(15 * SECOND);
        expect((end.closedAt as number) - start).toBeLessThanOrEqual(16.5 * SECOND);
      }
      expect(client.closedAt).not.toBe(server.closedAt);
    });

    it("leaves no trace on an idle connection when it is shorter", () => {
      const pair = new Pair();
      const { client, server } = pair.connect();
      for (let i = 0; i < 5; i++) {
        const cut = pair.inject({ cut: true });
        pair.world.runFor(14 * SECOND);
        expect(cut.heal()).toEqual({});
        pair.world.runFor(SECOND);
      }
      send(client, 1);
      pair.world.runFor(SECOND);
      expect(server.numbers).toEqual([1]);
      expect(client.closed_).toBeUndefined();
    });

    it.each(["there", "back"] as const)("can be one-way: %s", (direction) => {
      const pair = new Pair();
      const { client, server } = pair.connect();
      pair.inject({ cut: true }, direction);
      send(client, 1);
      send(server, 2);
      pair.world.runFor(5 * SECOND);
      expect(server.numbers).toEqual(direction === "there" ? [] : [1]);
      expect(client.numbers).toEqual(direction === "there" ? [2] : []);
      // Either way the acknowledgements of one end are missing, and both notice.
      pair.world.runFor(20 * SECOND);
      expect([client.closed_, server.closed_]).toEqual(["timeout", "timeout"]);
    });

    it("makes a dial time out, also when only the answer cannot come back", () => {
      for (const direction of ["there", "back"] as const) {
        const pair = new Pair();
        const cut = pair.inject({ cut: true }, direction);
        const client = pair.dial();
        pair.world.runFor(6 * SECOND);
        expect(client.closed_).toBe("connect timeout");
        expect(cut.effects()).toEqual({ held: 1 });
        expect(pair.accepted).toHaveLength(direction === "there" ? 0 : 1);
        cut.heal();
        pair.world.runFor(SECOND);
        if (direction === "back") expect(pair.accepted[0]?.closed_).toBe("reset by peer");
      }
    });

    it("costs a retransmission after healing, which a hold does not", () => {
      const wait = (fault: LinkFault) => {
        const pair = new Pair();
        const { client, server } = pair.connect();
        const injection = pair.inject(fault);
        send(client, 1);
        pair.world.runFor(SECOND);
        const healed = pair.world.now;
        injection.heal();
        pair.world.runFor(SECOND);
        return (server.times[0] as number) - healed;
      };
      expect(wait({ hold: true })).toBeLessThan(2 * MILLISECOND);
      expect(wait({ cut: true })).toBeGreaterThanOrEqual(100 * MILLISECOND);
    });

    it("swallows a reset, so that the other end is half open", () => {
      const pair = new Pair();
      const { client } = pair.connect();
      pair.n2.powerOff();
      pair.serve();
      send(client, 1);
      pair.inject({ cut: true }, "back");
      pair.world.runFor(10 * SECOND);
      expect(client.closed_).toBeUndefined();
      pair.world.runFor(10 * SECOND);
      expect(client.closed_).toBe("timeout");
    });

    it("lasts until the last of several is healed", () => {
      const pair = new Pair();
      const { client, server } = pair.connect();
      const first = pair.inject({ cut: true });
      const second = pair.inject({ hold: true }, "there");
      send(client, 1);
      first.heal();
      pair.world.runFor(SECOND);
      expect(server.numbers).toEqual([]);
      expect(second.heal()).toEqual({ held: 1 });
      pair.world.runFor(SECOND);
      expect(server.numbers).toEqual([1]);
    });
  });

  it("is held for as long as one likes without breaking", () => {
    const pair = new Pair();
    const { client, server } = pair.connect();
    const hold = pair.inject({ hold: true });
    send(client, 1, 10);
    pair.world.runFor(300 * SECOND);
    expect([client.closed_, server.closed_, server.numbers.length]).toEqual([undefined, undefined, 0]);
    expect(hold.heal()).toEqual({ held: 10 });
    pair.world.runFor(10 * MILLISECOND);
    expect(server.numbers).toEqual(range(1, 10));
  });

  it("breaks at both ends on a reset, once", () => {
    const pair = new Pair();
    const { client, server } = pair.connect();
    expect(pair.network.reset("n2", "n1")).toBe(1);
    pair.world.runFor(1);
    expect([client.closed_, server.closed_]).toEqual(["reset", "reset"]);
    expect(pair.network.reset("n2", "n1")).toBe(0);
    const again = pair.connect();
    expect(again.client.closed_).toBeUndefined();
  });

  it("turns loss into delay", () => {
    const pair = new Pair();
    const { client, server } = pair.connect();
    const start = pair.world.now;
    const loss = pair.inject({ loss: 0.5 });
    send(client, 1, 20);
    pair.world.runFor(60 * SECOND);
    expect(server.numbers).toEqual(range(1, 20));
    expect((server.times.at(-1) as number) - start).toBeGreaterThan(200 * MILLISECOND);
    expect(loss.heal()).toEqual({ delayed: expect.any(Number) });
  });

  it.each([
    [1_000, 0.02],
    [50_000, 0.5],
  ])("loses each packet of a message of %i bytes by itself", (bytes, share) => {
    const sized = { ...NUMBERED, encode: () => new Uint8Array(bytes) };
    const pair = new Pair({ ...STEADY, codec: false });
    pair.n2.kill();
    pair.n2.start(({ network }) => network.listen("peer", sized, () => new Witness(pair.world)));
    const connection = (pair.runtime as NodeRuntime).network.dial("n2:peer", sized, new Witness(pair.world));
    pair.world.runFor(SECOND);
    pair.inject({ loss: 0.02 });
    const delays: number[] = [];
    pair.network.onMessage(({ sentAt, deliveredAt = Infinity }) => delays.push(deliveredAt - sentAt));
    for (let number = 1; number <= 1_000; number++) {
      connection.send({ number });
      pair.world.runFor(5 * SECOND);
    }
    const late = delays.filter((delay) => delay > Math.min(...delays));
    expect(late.length / 1_000).toBeCloseTo(share, 1);
    // The packets behind a lost one reveal the loss, so that most losses within a message cost no timeout.
    expect(late.filter((delay) => delay > 200 * MILLISECOND).length).toBeLessThan(60);
  });

  /** Linux's mean delay in milliseconds, with a round trip of 10 ms, for messages of 100 bytes that the peer echoes. */
  const LINUX = [
    { loss: 0.02, everyMs: 1_000, meanMs: 10 },
    { loss: 0.1, everyMs: 20, meanMs: 29 },
    { loss: 0.1, everyMs: 100, meanMs: 24 },
    { loss: 0.2, everyMs: 20, meanMs: 177 },
    { loss: 0.2, everyMs: 100, meanMs: 88 },
    { loss: 0.2, everyMs: 1_000, meanMs: 109 },
    { loss: 0.5, everyMs: 100, meanMs: 2_862 },
  ];
  it.each(LINUX.flatMap((each) => ["fault", "setting"].map((source) => ({ ...each, source }))))(
    "delays a message every $everyMs ms as Linux does, under a $source of $loss loss",
    ({ loss, everyMs, meanMs, source }) => {
      const latency = { mean: 5 * MILLISECOND, isUniform: true, jitter: 0, tailProbability: 0, tail: 0 };
      const pair = new Pair({ latency, connectTimeout: 60 * SECOND, loss: source === "setting" ? loss : 0 });
      const { client } = pair.connect();
      const back = [["n2", "n1"] as const];
      if (source === "fault") pair.network.inject([["n1", "n2"], ...back], { loss });
      const delays: number[] = [];
      pair.network.onMessage(({ sentAt, deliveredAt = Infinity }) => delays.push(deliveredAt - sentAt));
      for (let number = 1; number <= 5_000; number++) {
        send(client, number);
        pair.world.runFor(everyMs * MILLISECOND);
      }
      const ratio = delays.reduce((sum, delay) => sum + delay) / delays.length / MILLISECOND / meanMs;
      expect(Math.max(ratio, 1 / ratio)).toBeLessThan(2.5);
    },
  );

  it.each<LinkFault>([{ loss: 0.9 }, { delay: 60 * SECOND }, { jitter: 60 * SECOND }, { rate: 1 }])(
    "is rid of the delays of %o once that has healed",
    (fault) => {
      const pair = new Pair();
      const { client, server } = pair.connect();
      const first = pair.inject(fault);
      send(client, 1, 20);
      pair.world.runFor(10 * MILLISECOND);
      expect(server.numbers.length).toBeLessThan(20);
      first.heal();
      pair.world.runFor(SECOND);
      expect(server.numbers).toEqual(range(1, 20));
      // Nor does the next fault inherit a queue.
      pair.inject({ rate: 1 });
      send(client, 21);
      pair.world.runFor(10 * MILLISECOND);
      expect(server.numbers).toEqual(range(1, 21));
    },
  );

  it("keeps back what waits for the handshake when a fault heals meanwhile", () => {
    const pair = new Pair();
    const loss = pair.inject({ delay: SECOND });
    const client = pair.dial();
    send(client, 1);
    loss.heal();
    pair.world.runFor(SECOND);
    expect(pair.accepted.flatMap(({ numbers }) => numbers)).toEqual([1]);
    expect(client.closed_).toBeUndefined();
  });

  it("adds delays of several faults", () => {
    const pair = new Pair();
    const { client, server } = pair.connect();
    const faults = [
      pair.inject({ delay: 100 * MILLISECOND }),
      pair.inject({ delay: 50 * MILLISECOND }, "there"),
    ];
    const start = pair.world.now;
    send(client, 1);
    pair.world.runFor(SECOND);
    expect((server.times[0] as number) - start).toBeGreaterThanOrEqual(150 * MILLISECOND);
    expect((server.times[0] as number) - start).toBeLessThan(152 * MILLISECOND);
    expect(faults.map((fault) => fault.heal())).toEqual([{ delayed: 1 }, { delayed: 1 }]);
  });

  it("is slowed to a rate, and pushes back", () => {
    const pair = new Pair({ ...STEADY, window: 10 });
    const { client, server } = pair.connect();
    const slow = pair.inject({ rate: 100 });
    send(client, 1, 50);
    pair.world.runFor(200 * MILLISECOND);
    expect(server.numbers.length).toBeGreaterThanOrEqual(19);
    expect(server.numbers.length).toBeLessThanOrEqual(21);
    expect(client.connection?.buffered).toBe(50 - server.numbers.length - 10);
    pair.world.runFor(SECOND);
    expect(server.numbers).toEqual(range(1, 50));
    expect(slow.heal()).toEqual({ limited: 49 });
  });

  it("breaks at both ends when a message arrives altered, which is not delivered", () => {
    const pair = new Pair();
    const { client, server } = pair.connect();
    const corrupt = pair.inject({ corrupt: 1 }, "there");
    send(client, 1, 3);
    pair.world.runFor(SECOND);
    expect([client.closed_, server.closed_]).toEqual(["corrupted", "corrupted"]);
    expect(server.numbers).toEqual([]);
    expect(corrupt.heal()).toEqual({ corrupted: 1 });
  });

  describe("to a paused process", () => {
    it("opens, fills the window, and is read in order on resume", () => {
      const pair = new Pair({ ...STEADY, window: 10 });
      pair.n2.pause();
      const client = pair.dial();
      pair.world.runFor(SECOND);
      expect(client.openedAt).toBeDefined();
      expect(pair.accepted).toEqual([]);
      send(client, 1, 40);
      pair.world.runFor(60 * SECOND);
      expect(client.connection?.buffered).toBe(30);
      expect(client.closed_).toBeUndefined();
      pair.n2.resume();
      pair.world.runFor(SECOND);
      expect(pair.accepted[0]?.numbers).toEqual(range(1, 40));
    });

    it("learns of its end when the process is killed instead", () => {
      const pair = new Pair();
      const { client } = pair.connect();
      pair.n2.pause();
      send(client, 1, 5);
      pair.world.runFor(SECOND);
      pair.n2.kill();
      pair.world.runFor(SECOND);
      expect(client.closed_).toMatch(/closed by peer|reset by peer/);
    });

    it("does not tell the process of an end that it has closed before it learnt", () => {
      const pair = new Pair();
      const { client } = pair.connect();
      // Due during the pause, before the reset: it closes the connection that is broken already.
      pair.runtime?.timer(5, () => client.connection?.close());
      pair.n1.pause();
      pair.world.runFor(10);
      pair.network.reset("n1", "n2");
      pair.world.runFor(10);
      pair.n1.resume();
      pair.world.runFor(SECOND);
      expect(client.closed_).toBeUndefined();
    });
  });

  it("joins a host to itself", () => {
    const pair = new Pair();
    pair.runtime?.network.listen("self", NUMBERED, (connection) => ({
      message: ({ number }) => connection.send({ number: number + 1 }),
      closed: () => {},
    }));
    const client = pair.dial("n1:self");
    send(client, 1);
    pair.world.runFor(SECOND);
    expect(client.numbers).toEqual([2]);
  });

  it("keeps its order, drops nothing and doubles nothing, whatever happens to the link", async () => {
    const fault = fc.record(
      {
        cut: fc.boolean(),
        hold: fc.boolean(),
        delay: fc.integer({ min: 0, max: 500 * MILLISECOND }),
        jitter: fc.integer({ min: 0, max: 200 * MILLISECOND }),
        loss: fc.double({ min: 0, max: 0.9, noNaN: true }),
        duplicate: fc.double({ min: 0, max: 1, noNaN: true }),
        reorder: fc.double({ min: 0, max: 1, noNaN: true }),
        rate: fc.integer({ min: 10, max: 10_000 }),
        corrupt: fc.constantFrom(0, 0, 0, 0.1),
      },
      { requiredKeys: [] },
    );
    const step = fc.oneof(
      fc.record({ send: fc.integer({ min: 1, max: 30 }) }),
      fc.record({ wait: fc.integer({ min: 0, max: 3 * SECOND }) }),
      fc.record({ fault, direction: fc.constantFrom("there" as const, "back" as const, "both" as const) }),
      fc.record({ heal: fc.nat(10) }),
      fc.record({ pause: fc.boolean() }),
    );
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 30 }), fc.nat(1000), fc.boolean(), (steps, seed, codec) => {
        const pair = new Pair({ codec, loss: 0.01, breakAfter: 3 * SECOND }, seed);
        const { client, server } = pair.connect();
        const faults: ReturnType<Pair["inject"]>[] = [];
        let sent = 0;
        for (const step of steps) {
          if ("send" in step) {
            send(client, sent + 1, sent + step.send);
            sent += step.send;
          } else if ("wait" in step) pair.world.runFor(step.wait);
          else if ("fault" in step) faults.push(pair.inject(step.fault, step.direction));
          else if ("heal" in step) faults[step.heal % (faults.length || 1)]?.heal();
          else if (step.pause) pair.n2.pause();
          else pair.n2.resume();
        }
        pair.n2.resume();
        for (const fault of faults) fault.heal();
        pair.world.runFor(300 * SECOND);
        const whole = range(1, sent);
        expect(server.numbers).toEqual(whole.slice(0, server.numbers.length));
        // Only a connection that broke may have lost the rest, and then the sender knows.
        if (server.numbers.length < sent) expect(client.closed_).toBeDefined();
        if (client.closed_ === undefined) expect(server.closed_).toBeUndefined();
        expect(pair.world.crashes).toEqual([]);
      }),
      { seed: SEED, numRuns: 200 },
    );
  });
});

describe("datagrams", () => {
  /** n1 sends 0 … count - 1, one a millisecond; gives what arrives at n2, in order. */
  function shower(count: number, options: Partial<NetworkOptions>, fault?: LinkFault) {
    const pair = new Pair({ ...STEADY, ...options });
    const numbers: number[] = [];
    pair.n2.kill();
    pair.n2.start(({ network }) =>
      network.bind("udp", NUMBERED, (from, { number }) => {
        expect(from).toBe("n1");
        numbers.push(number);
      }),
    );
    const runtime = pair.runtime as NodeRuntime;
    const port = runtime.network.bind("udp", NUMBERED, () => {});
    const injection = fault === undefined ? undefined : pair.inject(fault);
    for (let number = 0; number < count; number++)
      runtime.timer(number * MILLISECOND, () => port.send("n2:udp", { number }));
    pair.world.runFor(60 * SECOND);
    expect(pair.world.crashes).toEqual([]);
    return { numbers, effects: injection?.effects() ?? {}, pair, port, injection };
  }

  it("arrive once and in order on a perfect network", () => {
    expect(shower(500, {}).numbers).toEqual(range(0, 499));
  });

  it("are lost and doubled by the network conditions", () => {
    const reached: string[] = [];
    const { numbers } = shower(1000, {
      loss: 0.1,
      duplicate: 0.2,
      reached: (site) => reached.push(site),
    });
    const distinct = new Set(numbers);
    expect(distinct.size).toBeGreaterThan(800);
    expect(distinct.size).toBeLessThan(1000);
    expect(numbers.length).toBeGreaterThan(distinct.size + 50);
    // One that is lost has not arrived twice.
    const count = (site: string): number => reached.filter((each) => each === site).length;
    expect(count("datagram-lost")).toBe(1000 - distinct.size);
    expect(count("datagram-duplicated")).toBe(numbers.length - distinct.size);
  });

  it("are lost by a fault, which counts them", () => {
    const { numbers, effects } = shower(1000, {}, { loss: 0.3 });
    expect(numbers.length).toBeLessThan(800);
    expect(effects).toEqual({ dropped: 1000 - numbers.length });
  });

  it("are doubled by a fault, which counts them", () => {
    const { numbers, effects } = shower(1000, {}, { duplicate: 0.3 });
    expect(new Set(numbers).size).toBe(1000);
    expect(numbers.length).toBeGreaterThan(1200);
    expect(effects).toEqual({ duplicated: numbers.length - 1000 });
  });

  it("are reordered by a fault, which loses none", () => {
    const { numbers, effects } = shower(1000, {}, { reorder: 0.3 });
    expect(numbers).not.toEqual(range(0, 999));
    expect([...numbers].sort((a, b) => a - b)).toEqual(range(0, 999));
    expect(effects.reordered).toBeGreaterThan(200);
  });

  it("are lost when altered", () => {
    const { numbers, effects } = shower(100, {}, { corrupt: 1 });
    expect(numbers).toEqual([]);
    expect(effects).toEqual({ corrupted: 100 });
  });

  it("vanish in a cut, and none comes back when it heals", () => {
    const { numbers, effects, injection, pair, port } = shower(100, {}, { cut: true });
    expect(numbers).toEqual([]);
    expect(effects).toEqual({ dropped: 100 });
    injection?.heal();
    pair.world.runFor(SECOND);
    expect(numbers).toEqual([]);
    port.send("n2:udp", { number: 7 });
    pair.world.runFor(SECOND);
    expect(numbers).toEqual([7]);
  });

  it("wait while they are held", () => {
    const { numbers, effects, injection, pair } = shower(100, {}, { hold: true });
    expect(numbers).toEqual([]);
    expect(effects).toEqual({ held: 100 });
    injection?.heal();
    pair.world.runFor(SECOND);
    expect(numbers.length).toBe(100);
  });

  it("queue for a limited rate, but not for long", () => {
    const { numbers, effects } = shower(1000, {}, { rate: 100 });
    // A second's worth of sending and a second's worth of queue.
    expect(numbers.length).toBeGreaterThanOrEqual(195);
    expect(numbers.length).toBeLessThanOrEqual(205);
    expect(effects.dropped).toBe(1000 - numbers.length);
  });

  it("to nobody are lost without a word", () => {
    const pair = new Pair();
    const port = pair.runtime?.network.bind("udp", NUMBERED, () => {});
    for (const address of ["n2:udp", "n9:udp", "nonsense"]) port?.send(address, { number: 1 });
    pair.world.runFor(SECOND);
    expect(pair.world.crashes).toEqual([]);
  });
});

describe("network", () => {
  it("passes messages by reference, and through the codec on request", () => {
    for (const codec of [false, true]) {
      const pair = new Pair({ ...STEADY, codec });
      const received: Numbered[] = [];
      pair.runtime?.network.listen("in", NUMBERED, () => ({
        message: (message) => received.push(message),
        closed: () => {},
      }));
      const original = { number: 300 };
      pair.dial("n1:in").connection?.send(original);
      pair.runtime?.network
        .bind("udp", NUMBERED, (_, message) => received.push(message))
        .send("n1:udp", original);
      pair.world.runFor(SECOND);
      expect(received).toEqual([original, original]);
      expect(received.map((message) => message === original)).toEqual([!codec, !codec]);
    }
  });

  it("makes a codec that loses something visible", () => {
    const lossy: Protocol<Numbered> = {
      ...NUMBERED,
      encode: ({ number }) => new Uint8Array([0, number & 255]),
    };
    const pair = new Pair({ ...STEADY, codec: true });
    const received: number[] = [];
    pair.runtime?.network
      .bind("udp", lossy, (_, { number }) => received.push(number))
      .send("n1:udp", { number: 300 });
    pair.world.runFor(SECOND);
    expect(received).toEqual([44]);
  });

  it("crashes the node that receives what it cannot decode", () => {
    const broken: Protocol<Numbered> = { ...NUMBERED, encode: () => new Uint8Array(1) };
    const pair = new Pair({ ...STEADY, codec: true });
    pair.runtime?.network
      .dial("n2:peer", broken, { message: () => {}, closed: () => {} })
      .send({ number: 1 });
    pair.world.runFor(SECOND);
    expect(pair.world.crashes.map(({ node }) => node)).toEqual(["n2"]);
    expect(pair.n2.state).toBe("dead");
  });

  it("joins clients, which live with the tester and can be cut off", async () => {
    const pair = new Pair();
    pair.n2.kill();
    pair.n2.start(({ network }) =>
      network.listen("api", NUMBERED, (connection) => ({
        message: ({ number }) => connection.send({ number: number * 2 }),
        closed: () => {},
      })),
    );
    const client = pair.network.clientEndpoint("c0");
    const ask = (number: number): Promise<number | string> =>
      new Promise((resolve) => {
        client
          .dial<Numbered>("n2:api", NUMBERED, {
            message: (answer) => resolve(answer.number),
            closed: resolve,
          })
          .send({ number });
      });
    const answers: (number | string)[] = [];
    const times: number[] = [];
    const work = (async () => {
      answers.push(await ask(4));
      times.push(pair.world.now);
      const cut = pair.network.inject([["c0", "n2"]], { cut: true });
      answers.push(await ask(5));
      cut.heal();
      answers.push(await ask(6));
    })();
    expect(await pair.world.run(() => answers.length === 3, 60 * SECOND)).toBe("done");
    await work;
    expect(answers).toEqual([8, "connect timeout", 12]);
    expect(times[0]).toBeLessThan(10 * MILLISECOND);
  });

  it("shows every message to its listeners, with its times, or that it was dropped", () => {
    for (const codec of [false, true]) {
      const pair = new Pair({ ...STEADY, codec });
      const { client } = pair.connect();
      const seen: Passage[] = [];
      const end = pair.network.onMessage((passage) => seen.push(passage));
      const sentAt = pair.world.now;
      send(client, 1);
      pair.world.runFor(SECOND);
      pair.n2.powerOff();
      send(client, 2);
      pair.world.runFor(SECOND);
      const port = pair.runtime?.network.bind("udp", NUMBERED, () => {});
      port?.send("n2:udp", { number: 3 });
      pair.world.runFor(SECOND);
      const common = { from: "n1", to: "n2", protocol: "numbered" };
      // A connection holds the whole world: if it were compared, it would be printed.
      expect(seen.map(({ connection, sender, ...passage }) => passage)).toEqual([
        { ...common, message: { number: 1 }, sentAt, deliveredAt: expect.any(Number) },
        { ...common, message: { number: 2 }, sentAt: sentAt + SECOND, deliveredAt: undefined },
        { ...common, message: { number: 3 }, sentAt: sentAt + 2 * SECOND, deliveredAt: undefined },
      ]);
      expect(seen[0]?.deliveredAt).toBeGreaterThan(sentAt + MILLISECOND / 2);
      end();
      port?.send("n1:udp", { number: 4 });
      pair.world.runFor(SECOND);
      expect(seen).toHaveLength(3);
    }
  });

  it("shows with a message the end that had dialled, whichever sends it, and none with a datagram", () => {
    const pair = new Pair();
    const pairs = [pair.connect(), pair.connect()];
    const ends: unknown[] = [undefined, ...pairs.map(({ client }) => client.connection)];
    const seen: number[] = [];
    pair.network.onMessage(({ connection }) => seen.push(ends.indexOf(connection)));
    for (const speaker of pairs.flatMap(({ client, server }) => [client, server])) {
      send(speaker, 1);
      pair.world.runFor(SECOND);
    }
    pair.runtime?.network.bind("udp", NUMBERED, () => {}).send("n2:udp", { number: 2 });
    pair.world.runFor(SECOND);
    expect(seen).toEqual([1, 1, 2, 2, 0]);
  });

  it("does not let the traffic of one link, or a fault on it, shift the times of another", () => {
    const times = (busy: boolean) => {
      const pair = new Pair({});
      const third = new Host(pair.world, pair.network, "n3");
      third.start(({ network }) => network.bind("udp", NUMBERED, () => {}));
      if (busy) {
        pair.network.inject([["n1", "n3"]], { loss: 0.5, jitter: MILLISECOND });
        const noise = pair.runtime?.network.bind("noise", NUMBERED, () => {});
        for (let i = 0; i < 100; i++) noise?.send("n3:udp", { number: i });
      }
      const { client, server } = pair.connect();
      send(client, 1, 50);
      pair.world.runFor(SECOND);
      return server.times;
    };
    expect(times(true)).toEqual(times(false));
  });

  it("does not let a fault on a link shift the latencies of other messages", () => {
    const arrivals = (fault: LinkFault) => {
      const pair = new Pair({});
      const times = new Map<number, number>();
      pair.n2.kill();
      pair.n2.start(({ network, clock }) =>
        network.bind("udp", NUMBERED, (_, { number }) => times.set(number, clock.monotonic())),
      );
      const runtime = pair.runtime as NodeRuntime;
      const port = runtime.network.bind("udp", NUMBERED, () => {});
      pair.inject(fault);
      for (let number = 0; number < 100; number++)
        runtime.timer(number * MILLISECOND, () => port.send("n2:udp", { number }));
      pair.world.runFor(SECOND);
      return times;
    };
    const all = arrivals({});
    const some = arrivals({ loss: 0.5 });
    expect(all.size).toBe(100);
    expect(some.size).toBeLessThan(80);
    for (const [number, time] of some) expect(time).toBe(all.get(number));
  });

  it("draws latencies around the profile, with a tail", () => {
    const pair = new Pair({
      latency: {
        mean: MILLISECOND,
        jitter: 500 * MICROSECOND,
        tailProbability: 0.02,
        tail: 50 * MILLISECOND,
      },
    });
    const delays: number[] = [];
    pair.network.onMessage(({ sentAt, deliveredAt }) => delays.push((deliveredAt as number) - sentAt));
    const runtime = pair.runtime as NodeRuntime;
    pair.n2.kill();
    pair.n2.start(({ network }) => network.bind("udp", NUMBERED, () => {}));
    const port = runtime.network.bind("udp", NUMBERED, () => {});
    for (let number = 0; number < 5000; number++)
      runtime.timer(number * MILLISECOND, () => port.send("n2:udp", { number }));
    pair.world.runFor(10 * SECOND);
    expect(delays).toHaveLength(5000);
    delays.sort((a, b) => a - b);
    const quantile = (q: number) => (delays[Math.floor(q * delays.length)] as number) / MILLISECOND;
    expect(quantile(0)).toBeGreaterThan(0.5);
    expect(quantile(0.5)).toBeLessThan(2);
    expect(quantile(0.97)).toBeLessThan(5);
    expect(quantile(0.995)).toBeGreaterThan(20);
  });
});
