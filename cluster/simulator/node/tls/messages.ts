/** The messages of a simulated handshake, in their order. They travel as JSON. */

export const TLS_1_2 = 0x303;
export const TLS_1_3 = 0x304;

export interface ClientHello {
  readonly random: number;
  readonly versions: readonly [min: number, max: number];
  readonly suites: readonly string[];
  readonly ciphers: readonly string[];
  readonly protocols: readonly string[];
  readonly servername: string | false;
}

export interface ServerHello extends ClientFinished {
  readonly version: number;
  readonly suite: string;
  readonly protocol: string | false;
  readonly wantsCertificate: boolean;
}

export interface ClientFinished {
  /** Certificates in PEM, the sender's own first. */
  readonly chain: readonly string[];
}
