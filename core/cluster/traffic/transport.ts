/** How the HTTP client sends one request: by `node:http`, or in the simulator straight on a socket. */

export interface OutgoingRequest {
  readonly method: string;
  readonly url: URL;
  readonly headers: { readonly [name: string]: unknown };
  readonly content: string | Uint8Array | undefined;
}

export interface ExchangeEvents {
  /** From now on, the server may get the request. */
  connected(): void;
  /** A piece of the response's body. */
  data(chunk: Buffer): void;
  responded(status: number, headers: { readonly [name: string]: string | string[] | undefined }): void;
  failed(error: Error): void;
}

/** Returns what breaks the exchange off, or undefined if it cannot send such a request. No event comes before that. */
export type Transport = (request: OutgoingRequest, events: ExchangeEvents) => (() => void) | undefined;
