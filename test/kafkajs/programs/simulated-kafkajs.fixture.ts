// Runs kafkajs itself in a simulated process. It uses global timers and sockets, so only one such process exists at a time.
import { EventEmitter } from "node:events";
import type { ISocketFactory } from "kafkajs";
import type { Clock, Timer } from "../../../src/common/platform/clock.ts";
import type { Connection, Network } from "../../../src/common/platform/network.ts";
import type { Platform } from "../../../src/common/platform/platform.ts";

/** kafkajs polls each connection's queue with a negative delay, and its timeouts ten times a second. Both would fill the simulation. */
const POLL_MS = 2_000;

/** Replaces the global timers, the date and random numbers until the result is disposed. */
export function simulateGlobals({ clock, random }: Platform): Disposable {
  const cancel = (timer?: Timer): void => timer?.cancel();
  const restores = [
    replace(globalThis, {
      setTimeout: (fire: () => void, delayMs: number) =>
        clock.setTimer(delayMs < 0 ? POLL_MS : Number(delayMs), fire),
      setInterval: (fire: () => void) => poll(clock, fire),
      clearTimeout: cancel,
      clearInterval: cancel,
    }),
    replace(Date, { now: () => Math.floor(clock.nowMs()) }),
    replace(Math, { random: () => random.below(1_000) / 1_000 }),
  ];
  return {
    [Symbol.dispose]() {
      for (const restore of restores) restore();
    },
  };
}

function replace(target: object, fields: object): () => void {
  const originals = Object.keys(fields).map((name) => [name, Reflect.get(target, name)] as const);
  Object.assign(target, fields);
  return () => void Object.assign(target, Object.fromEntries(originals));
}

function poll(clock: Clock, fire: () => void): Timer {
  const tick = (): void => {
    timer = clock.setTimer(POLL_MS, tick);
    fire();
  };
  let timer = clock.setTimer(POLL_MS, tick);
  return { cancel: () => timer.cancel() };
}

/** Sockets with the methods that kafkajs uses. */
export function simulatedSockets(network: Network): ISocketFactory {
  return ({ host, port, onConnect }) => {
    let connection: Connection | undefined;
    let isEnded = false;
    const socket = Object.assign(new EventEmitter(), {
      write: (bytes: Buffer) => connection?.write([bytes]),
      unref: () => undefined,
      end() {
        isEnded = true;
        connection?.destroy();
      },
    });
    const buffer = Buffer.allocUnsafe(4096);
    network.connect({ host, port, timeoutMs: 60_000 }).then(
      (opened) => {
        if (isEnded) return opened.destroy();
        connection = opened;
        opened.start({
          receiveBuffer: () => buffer,
          received: (length) => void socket.emit("data", Buffer.from(buffer.subarray(0, length))),
          closed: () => {
            if (!isEnded) socket.emit("end");
          },
        });
        onConnect();
      },
      (error: unknown) => {
        if (!isEnded) socket.emit("error", error);
      },
    );
    return socket as unknown as ReturnType<ISocketFactory>;
  };
}
