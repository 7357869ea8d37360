import type { RefusedLogin } from "./refused-login.fixture.ts";

function size(length: number, ...content: readonly number[]): Buffer {
  const head = Buffer.alloc(4);
  head.writeInt32BE(length);
  return Buffer.concat([head, Buffer.from(content)]);
}

/** A ClientHello of TLS 1.2 without extensions. */
const clientHello = Buffer.from(
  `160301002f0100002b0303${"ab".repeat(32)}000004c02fc0300100`,
  "hex",
);

const bytesByName: Readonly<Record<string, Buffer>> = {
  "a request of HTTP": Buffer.from("GET / HTTP/1.1\r\nhost: kafka\r\n\r\n"),
  "a post of HTTP": Buffer.from("POST /topics HTTP/1.1\r\ncontent-length: 2\r\n\r\n{}"),
  "the preface of HTTP/2": Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
  "a hello of TLS": clientHello,
  "a hello of SSH": Buffer.from("SSH-2.0-OpenSSH_9.6\r\n"),
  "a hello of AMQP": Buffer.from("AMQP\0\0\x09\x01"),
  "a command of Redis": Buffer.from("*1\r\n$4\r\nPING\r\n"),
  "a hello of SMTP": Buffer.from("EHLO kafka.example\r\n"),
  "a size of -1": size(-1),
  "a size of -2^31": size(-(2 ** 31)),
  "a size of 2^31 - 1": size(2 ** 31 - 1),
  "a size above the limit before the login": size(524_289),
  "a size of 100 MB": size(100 * 1024 * 1024),
  "an empty frame": size(0),
  "a frame of 1 byte": size(1, 0),
  "a frame of 7 bytes": size(7, 0, 17, 0, 1, 0, 0, 0),
  "a header without its client id": size(8, 0, 17, 0, 1, 0, 0, 0, 1),
  "a client id longer than its frame": size(10, 0, 17, 0, 1, 0, 0, 0, 1, 0x7f, 0xff),
  "an unknown API": size(10, 0x7f, 0xff, 0, 0, 0, 0, 0, 1, 0xff, 0xff),
  "a negative API": size(10, 0xff, 0xff, 0, 0, 0, 0, 0, 1, 0xff, 0xff),
  "a negative version": size(10, 0, 17, 0xff, 0xff, 0, 0, 0, 1, 0xff, 0xff),
  "SaslHandshake in an unknown version": size(10, 0, 17, 0, 99, 0, 0, 0, 1, 0xff, 0xff),
  "SaslHandshake without its body": size(10, 0, 17, 0, 1, 0, 0, 0, 1, 0xff, 0xff),
  "SaslHandshake with a text longer than its frame": size(
    12,
    0,
    17,
    0,
    1,
    0,
    0,
    0,
    1,
    0xff,
    0xff,
    0x7f,
    0xff,
  ),
  "SaslHandshake with a text of -2 bytes": size(
    12,
    0,
    17,
    0,
    1,
    0,
    0,
    0,
    1,
    0xff,
    0xff,
    0xff,
    0xfe,
  ),
  "a token of Kerberos": size(8, 0x60, 0x82, 1, 2, 3, 4, 5, 6),
};

export const otherBytesCases: readonly RefusedLogin[] = Object.entries(bytesByName).flatMap(
  ([name, bytes]): RefusedLogin[] => [
    {
      name: `${name} at first`,
      run: async (attempt) => {
        attempt.sendBytes(bytes);
        await attempt.next();
      },
    },
    {
      name: `${name} in the middle of a login`,
      run: async (attempt) => {
        await attempt.handshake("PLAIN");
        attempt.sendBytes(bytes);
        await attempt.next();
      },
    },
  ],
);
