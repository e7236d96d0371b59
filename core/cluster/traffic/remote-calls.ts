/** The requests and replies of all calls as one stream, whatever language made them. */
import type { Turn } from "../../cluster.ts";
import type { NodeId } from "../../history/op.ts";
import type { Traffic, WireCall } from "./traffic.ts";

/** A request or a reply on its way. `from` is the caller, also of a reply. */
export interface RemoteCall
  extends Pick<
    WireCall,
    | "from"
    | "to"
    | "protocol"
    | "operation"
    | "isRoutine"
    | "text"
    | "errors"
    | "lose"
    | "hold"
    | "cut"
    | "fail"
  > {
  readonly turn: Turn;
  /** The same for a request and its reply. */
  readonly exchange: number;
}

export function watchCalls(traffic: Traffic | undefined, listener: (call: RemoteCall) => void): void {
  let exchanges = 0;
  const heard = ({
    from,
    to,
    protocol,
    operation,
    text,
    errors,
    lose,
    hold,
    cut,
    fail,
    ...rest
  }: WireCall): void => {
    const call = {
      from,
      to,
      protocol,
      operation,
      isRoutine: rest.isRoutine,
      errors,
      fail,
      exchange: exchanges++,
    };
    rest.onReply((reply) =>
      listener({
        ...call,
        turn: "reply",
        text: reply.text,
        lose: reply.lose,
        hold: reply.hold,
        cut: reply.cut,
      }),
    );
    listener({ ...call, turn: "request", text, lose, hold, cut });
  };
  traffic?.subscribe(heard);
  traffic?.subscribeToClients(heard);
}

/** The service of a node. Calls are of one kind whichever replica makes them. */
export function serviceName(node: NodeId): string {
  return node.replace(/-\d+$/, "");
}

export function kindOfCall({ from, to, operation }: Pick<RemoteCall, "from" | "to" | "operation">): string {
  return `${serviceName(from)} ${serviceName(to)} ${operation}`;
}
