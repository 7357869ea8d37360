import { X509Certificate, type KeyObject } from "node:crypto";
import {
  closeSync,
  existsSync,
  fchownSync,
  mkdirSync,
  openSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join, relative, resolve, sep } from "node:path";
import { shellWord } from "../../../common/core/shell-word.ts";
import type { Credential } from "../../../common/security/certificates.ts";

/** Readable by the owner only. */
const PRIVATE_FILE = 0o600;
const PRIVATE_FOLDER = 0o700;
const PUBLIC_FILE = 0o644;

const AUTHORITY = "authority.pem";
const AUTHORITY_KEY = "authority-key.pem";
const NODE = "node.pem";
const SETTINGS = "server.properties";
/** Names of users that the cluster does not know yet, one a line. */
const NEW_USERS = "new-users";

/** The files that `moldau secure` makes for the nodes whose data is in one folder, and for their clients. */
export class SecureFolder {
  readonly path: string;

  /** The folder beside a data folder, or beside the target of a symbolic link. */
  static of(dataFolder: string): SecureFolder {
    const beside = new SecureFolder(`${resolve(dataFolder)}-secure`);
    if (beside.exists || !existsSync(dataFolder)) return beside;
    const besideTarget = new SecureFolder(`${realpathSync(dataFolder)}-secure`);
    return besideTarget.exists || besideTarget.isUnreadable ? besideTarget : beside;
  }

  /** The folder of these settings, if `moldau secure` made it. */
  static with(settings: string | undefined): SecureFolder | undefined {
    if (settings === undefined || basename(settings) !== SETTINGS) return undefined;
    const folder = new SecureFolder(dirname(resolve(settings)));
    return existsSync(join(folder.path, AUTHORITY_KEY)) ? folder : undefined;
  }

  constructor(path: string) {
    this.path = path;
  }

  /** A path in the folder for people: from the working directory, unless it is elsewhere. */
  static shown(path: string): string {
    const short = relative(process.cwd(), path);
    return short.startsWith("..") ? path : short;
  }

  /** A path as one word of a printed command. Slashes work on Windows too, and need no quotes. */
  static shellPath(path: string): string {
    return shellWord(SecureFolder.shown(path).replaceAll(sep, "/") || ".");
  }

  /** The folder that `--nodes` makes for a machine. */
  ofMachine(host: string): SecureFolder {
    return new SecureFolder(join(this.path, host));
  }

  /** The settings of the nodes. */
  get settings(): string {
    return join(this.path, SETTINGS);
  }

  /** This path and the next have slashes on Windows too, because a backslash is an escape in a properties file. */
  get authority(): string {
    return join(this.path, AUTHORITY).replaceAll(sep, "/");
  }

  /** Certificate and key of the nodes. */
  get node(): string {
    return join(this.path, NODE).replaceAll(sep, "/");
  }

  get exists(): boolean {
    return existsSync(this.settings);
  }

  /** The folder is there, but this process cannot find out whether it has settings. */
  get isUnreadable(): boolean {
    // If the parent cannot be read, neither can the data.
    if (!existsSync(`${dirname(this.path)}/.`)) return false;
    try {
      const found = statSync(this.path, { throwIfNoEntry: false });
      if (found?.isDirectory() === true) statSync(this.settings, { throwIfNoEntry: false });
      return false;
    } catch {
      return true;
    }
  }

  /** The properties of a user's client. */
  clientOf(user: string): string {
    return join(this.path, `${user}.properties`);
  }

  create(): void {
    mkdirSync(this.path, { recursive: true, mode: PRIVATE_FOLDER });
    this.hideFromGit();
  }

  /** Keeps keys and passwords out of `git add -A`. */
  hideFromGit(): void {
    if (!existsSync(join(this.path, ".gitignore"))) this.write(".gitignore", "*\n");
  }

  /** Whether one folder is a copy of the other. */
  sharesAuthorityWith(other: SecureFolder): boolean {
    const publicKey = ({ authority }: SecureFolder): KeyObject =>
      new X509Certificate(readFileSync(authority)).publicKey;
    try {
      return publicKey(this).equals(publicKey(other));
    } catch {
      // The code that uses a certificate reports that it cannot be read.
      return false;
    }
  }

  readAuthority(): Credential | undefined {
    const key = join(this.path, AUTHORITY_KEY);
    if (!existsSync(key) || !existsSync(this.authority)) return undefined;
    return { certificate: readFileSync(this.authority, "utf8"), key: readFileSync(key, "utf8") };
  }

  writeAuthority({ certificate, key }: Credential): void {
    this.write(AUTHORITY_KEY, key);
    this.writeCertificate(certificate);
  }

  writeCertificate(certificate: string): void {
    this.write(AUTHORITY, certificate, PUBLIC_FILE);
  }

  writeNode({ certificate, key }: Credential): void {
    this.write(NODE, certificate + key);
  }

  /** Names and addresses in the certificate of the nodes. */
  namesOfNode(): string[] {
    if (!existsSync(this.node)) return [];
    const { subjectAltName = "" } = new X509Certificate(readFileSync(this.node));
    return [...subjectAltName.matchAll(/(?:DNS|IP Address):([^,\s]+)/g)].map(
      // OpenSSL writes IPv6 addresses in full, so each renewal would otherwise add ::1 again.
      ([, name = ""]) =>
        name.includes(":") ? new URL(`http://[${name}]`).hostname.slice(1, -1) : name,
    );
  }

  get newUsers(): readonly string[] {
    const path = join(this.path, NEW_USERS);
    if (!existsSync(path)) return [];
    return readFileSync(path, "utf8")
      .split("\n")
      .filter((name) => name !== "");
  }

  set newUsers(names: readonly string[]) {
    this.write(NEW_USERS, names.map((name) => `${name}\n`).join(""));
  }

  /** Replaces a file at once: a node may be reading it. */
  write(name: string, text: string, mode = PRIVATE_FILE): void {
    const path = join(this.path, name);
    // The file must be new, so that root does not give away the target of a link.
    rmSync(`${path}.new`, { force: true });
    const file = openSync(`${path}.new`, "wx", mode);
    try {
      writeFileSync(file, text);
      this.#giveToOwner(file);
    } finally {
      closeSync(file);
    }
    renameSync(`${path}.new`, path);
  }

  /** After `sudo moldau secure`, a node that runs as the folder's owner must still read the file. */
  #giveToOwner(file: number): void {
    const { uid, gid } = statSync(this.path);
    if (process.getuid?.() !== 0 || uid === 0) return;
    try {
      fchownSync(file, uid, gid);
    } catch {
      // Some containers and network file systems do not let root change owners.
    }
  }
}
