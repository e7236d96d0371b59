/** For which process of the history a message is, and which question an answer belongs to. */
import type { Nanos, Process } from "../../core/history/op.ts";
import type { MessageRecord } from "../../core/result.ts";
import type { Connection, Network } from "../../core/runtime/runtime.ts";
import {
  type ClientMessage,
  clientProtocol,
  type PeerMessage,
  peerProtocol,
  type ServerMessage,
} from "../../systems/raftkv/node/protocol.ts";
import type { Passage } from "./network.ts";

type Dialler = Pick<Network, "dial">;

export class Correspondence {
  readonly #owners = new WeakMap<object, Process>();
  /** When each request over a connection was sent, by its number. */
  readonly #sent = new WeakMap<object, Map<number, Nanos>>();
  /** When each member's questions to others were sent, by the member and their numbers. */
  readonly #questions = new Map<string, Nanos>();

  /** The same network: whatever is dialled over it is for `process`. */
  dialledFor(process: Process, network: Dialler): Dialler {
    return {
      dial: (address, protocol, handlers) => {
        const connection = network.dial(address, protocol, handlers);
        this.#owners.set(connection as Connection<unknown>, process);
        return connection;
      },
    };
  }

  /** To be called with every message that arrives or is lost. */
  of(passage: Passage): Pick<MessageRecord, "process" | "asked"> {
    const { protocol, connection, message, sentAt } = passage;
    if (protocol === peerProtocol.name) return this.#betweenMembers(passage);
    if (protocol !== clientProtocol.name || connection === undefined) return {};
    const process = this.#owners.get(connection);
    const asked = this.#asked(connection, message as ClientMessage | ServerMessage, sentAt);
    return {
      ...(process === undefined ? {} : { process }),
      ...(asked === undefined ? {} : { asked }),
    };
  }

  /** What a member asks the leader has a number of the asker's own, which the answer repeats. */
  #betweenMembers({ from, to, message, sentAt }: Passage): Pick<MessageRecord, "asked"> {
    const peer = message as PeerMessage;
    switch (peer.type) {
      case "read-index":
        this.#questions.set(`${from} read ${peer.context}`, sentAt);
        return {};
      case "ask-leader":
        this.#questions.set(`${from} ask ${peer.id}`, sentAt);
        return {};
      case "read-index-response":
        return this.#answer(`${to} read ${peer.context}`);
      case "leader-answer":
        return this.#answer(`${to} ask ${peer.id}`);
      default:
        return {};
    }
  }

  #answer(question: string): Pick<MessageRecord, "asked"> {
    const asked = this.#questions.get(question);
    return asked === undefined ? {} : { asked };
  }

  #asked(connection: object, message: ClientMessage | ServerMessage, sentAt: Nanos): Nanos | undefined {
    const sent = this.#sent.get(connection) ?? new Map<number, Nanos>();
    this.#sent.set(connection, sent);
    switch (message.kind) {
      case "request":
      case "member":
      case "watch":
        sent.set(message.id, sentAt);
        return undefined;
      case "watch-progress":
        return undefined;
      default:
        return sent.get(message.id);
    }
  }
}
