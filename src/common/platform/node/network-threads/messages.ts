/** The messages between the main thread and a network thread. Each side posts lists of them, which arrive in order. */
import type { FileRegion } from "../../file-region.ts";
import type { Connection, TlsServerOptions } from "../../network.ts";
import type { Span } from "./shared-pages.ts";
import type { MovedSocket } from "./socket-transfer.ts";

/** The memory that a thread gets at its start. */
export interface ThreadMemory {
  /** The thread allocates this memory, for the frames that it collects. */
  readonly received: SharedArrayBuffer;
  /** The main thread allocates this memory, for the bytes of writes. */
  readonly sent: SharedArrayBuffer;
}

export type Peer = Pick<
  Connection,
  "remoteAddress" | "remotePort" | "localAddress" | "localPort" | "peerName"
>;

/** A part of a write. */
export interface Piece {
  /** All bytes of the piece, one part after the other. */
  readonly bytes: Uint8Array | Span;
  /** Regions, and between them the lengths of the parts of `bytes`. */
  readonly parts: readonly (FileRegion | number)[];
}

/** The main thread numbers the connections that it moves from 1 upwards. A thread numbers its TLS connections from -1 downwards. */
export type ToThread =
  | { readonly kind: "certificates"; readonly listener: number; readonly options: TlsServerOptions }
  | { readonly kind: "handshake"; readonly listener: number; readonly socket: MovedSocket }
  | {
      readonly kind: "adopt";
      readonly id: number;
      readonly socket: MovedSocket;
      readonly missingBytes: number;
    }
  | { readonly kind: "collect"; readonly id: number; readonly frameBytesMax: number }
  /** The receiver has taken bytes or a frame, or they were dropped. The memory of the frame is free. */
  | {
      readonly kind: "taken";
      readonly id: number;
      readonly weight: number;
      readonly frame: Span | undefined;
    }
  | { readonly kind: "write"; readonly id: number; readonly piece: Piece }
  | { readonly kind: "end" | "destroy"; readonly id: number };

/** What a connection has received. Its `weight` counts against the connection's window until it is taken. */
export type Arrival =
  | {
      readonly kind: "bytes";
      readonly id: number;
      readonly weight: number;
      readonly bytes: Uint8Array;
    }
  | {
      readonly kind: "frame";
      readonly id: number;
      readonly weight: number;
      readonly frame: Span;
      /** Without findings the receiver gets the frame as ordinary bytes. */
      readonly findings: Float64Array | undefined;
    };

export type FromThread =
  | Arrival
  | { readonly kind: "ready" }
  /** More of a frame has arrived, which is not complete yet. */
  | { readonly kind: "progress"; readonly id: number }
  /** The peer has closed its side. The thread keeps the socket open for the responses to what has arrived. */
  | { readonly kind: "peer-ended"; readonly id: number }
  | {
      readonly kind: "accepted";
      readonly listener: number;
      readonly id: number;
      readonly peer: Peer;
    }
  | {
      readonly kind: "refused";
      readonly listener: number;
      readonly reason: string;
      readonly client: string;
    }
  /** The peer has read a part of the oldest piece. */
  | { readonly kind: "sending"; readonly id: number }
  /** The oldest piece of the connection is sent. */
  | { readonly kind: "sent"; readonly id: number }
  /** The last message of a connection. The thread no longer uses any piece of it, not even one that is still on its way. */
  | { readonly kind: "closed"; readonly id: number; readonly reason: string | undefined };
