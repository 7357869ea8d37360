import { passwords } from "../target.fixture.ts";
import type { RefusedLogin } from "./refused-login.fixture.ts";

const { ada } = passwords;

/** The message of PLAIN: whose rights, user, password. */
const messages: Readonly<Record<string, string | Buffer>> = {
  "wrong password": "\0ada\0wrong",
  "password of another user": `\0ada\0${passwords.bob}`,
  "password in other case": `\0ada\0${ada.toLowerCase()}`,
  "beginning of the password": `\0ada\0${ada.slice(0, -1)}`,
  "password and more": `\0ada\0${ada}1`,
  "password and a space": `\0ada\0${ada} `,
  "password and a line end": `\0ada\0${ada}\n`,
  "empty password": "\0ada\0",
  "unknown user": `\0eve\0${ada}`,
  "user in other case": `\0Ada\0${ada}`,
  "user with a space": `\0ada \0${ada}`,
  "user with its type": `\0User:ada\0${ada}`,
  "name of an option": `\0user_ada\0${ada}`,
  "name of a property of objects": "\0__proto__\0[object Object]",
  "empty user": `\0\0${ada}`,
  "empty user and password": "\0\0",
  "rights of another user": `bob\0ada\0${ada}`,
  "rights of a user in other case": `ADA\0ada\0${ada}`,
  "rights of another user and a wrong password": "bob\0ada\0wrong",
  "empty message": "",
  "one separator": `ada\0${ada}`,
  "no separator": `ada ${ada}`,
  "three separators": `\0ada\0${ada}\0`,
  "four separators": `\0\0ada\0${ada}\0`,
  "separators alone": "\0\0\0",
  "bytes that are no text": Buffer.from([0, 0xff, 0xfe, 0, 0xc0, 0x80]),
  "text in UTF-16": Buffer.from(`\0ada\0${ada}`, "utf16le"),
  "a password of 100 kB": `\0ada\0${"x".repeat(100_000)}`,
  "a first message of SCRAM": "n,,n=ada,r=abc",
  "a token": "n,,\x01auth=Bearer abc\x01\x01",
};

export const plainCases: readonly RefusedLogin[] = [
  ...Object.entries(messages).flatMap(([name, message]): RefusedLogin[] => [
    {
      name: `PLAIN: ${name}`,
      run: async (attempt) => {
        await attempt.handshake("PLAIN");
        await attempt.authenticate(message);
      },
    },
    {
      name: `PLAIN without requests around it: ${name}`,
      run: async (attempt) => {
        await attempt.handshake("PLAIN", 0);
        await attempt.exchange(Buffer.from(message));
      },
    },
  ]),
  ...[0, 1].map((version): RefusedLogin => {
    return {
      name: `PLAIN: wrong password in version ${version}`,
      run: async (attempt) => {
        await attempt.handshake("PLAIN");
        await attempt.authenticate("\0ada\0wrong", version);
      },
    };
  }),
];
