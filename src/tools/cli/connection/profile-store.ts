import * as fs from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { formatProperties } from "../../../server/config/properties.ts";
import { readClientProperties } from "./property-file.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { readText } from "../files/read-file.ts";
import { Problem, usageProblem } from "../terminal/problem.ts";
import { nearest } from "../../../common/core/nearest-name.ts";
import type { Terminal } from "../terminal/terminal.ts";

/** These files contain passwords, so only their owner can read them. */
const FILE_MODE = 0o600;
const FOLDER_MODE = 0o700;
const SUFFIX = ".properties";
const IN_USE_FILE = "profile";

/** A saved connection: a file with properties of a Kafka client. */
export interface Profile {
  readonly name: string;
  readonly path: string;
  readonly properties: ReadonlyMap<string, string>;
}

/** The folder of the profiles: `$XDG_CONFIG_HOME/moldau`, else `~/.config/moldau`. */
export function configFolder({ env }: Pick<Terminal, "env">): string {
  const { XDG_CONFIG_HOME: xdg, APPDATA: appData, HOME: home } = env;
  if (xdg !== undefined && xdg !== "") return join(xdg, "moldau");
  if (process.platform === "win32" && appData !== undefined) return join(appData, "moldau");
  return join(home ?? homedir(), ".config", "moldau");
}

/** The profiles of this user. */
export class ProfileStore {
  readonly folder: string;

  constructor(terminal: Pick<Terminal, "env">) {
    this.folder = configFolder(terminal);
  }

  pathOf(name: string): string {
    return join(this.folder, "profiles", `${name}${SUFFIX}`);
  }

  names(): string[] {
    return listFolder(join(this.folder, "profiles"))
      .filter((file) => file.endsWith(SUFFIX))
      .map((file) => file.slice(0, -SUFFIX.length))
      .sort();
  }

  /** The profile in use, regardless of `$MOLDAU_PROFILE`. */
  inUse(): string | undefined {
    const path = join(this.folder, IN_USE_FILE);
    const name = fs.existsSync(path) ? readText(path).trim() : "";
    return name === "" ? undefined : name;
  }

  has(name: string): boolean {
    return isProfileName(name) && fs.existsSync(this.pathOf(name));
  }

  /** Reads a profile; throws a problem that suggests the most similar name if it does not exist. */
  read(name: string): Profile {
    const path = this.pathOf(name);
    if (!this.has(name)) throw this.#unknown(name);
    return { name, path, properties: readClientProperties(path) };
  }

  write(name: string, properties: ReadonlyMap<string, string>): void {
    checkProfileName(name);
    const about = `How moldau reaches "${name}": properties of a Kafka client. It can contain passwords: do not share it.`;
    writePrivate(this.pathOf(name), formatProperties(properties, about));
  }

  remove(name: string): void {
    if (!this.has(name)) throw this.#unknown(name);
    fs.rmSync(this.pathOf(name));
    if (this.inUse() === name) this.use(undefined);
  }

  rename(name: string, to: string): void {
    checkProfileName(to);
    if (!this.has(name)) throw this.#unknown(name);
    const isInUse = this.inUse() === name;
    fs.renameSync(this.pathOf(name), this.pathOf(to));
    if (isInUse) this.use(to);
  }

  /** Uses a profile for all following commands; `undefined` for none. */
  use(name: string | undefined): void {
    if (name !== undefined && !this.has(name)) throw this.#unknown(name);
    const path = join(this.folder, IN_USE_FILE);
    if (name === undefined) fs.rmSync(path, { force: true });
    else writePrivate(path, `${name}\n`);
  }

  #unknown(name: string): Problem {
    const near = nearest(name, this.names());
    return new Problem("MLD3014", `there is no profile ${name}`, {
      exitCode: ExitCode.notFound,
      remedy:
        near === undefined
          ? `create it: moldau profile create ${name} -b host:9092`
          : `did you mean: ${near}`,
    });
  }
}

function isProfileName(name: string): boolean {
  return /^[A-Za-z0-9][A-Za-z0-9._-]*$/.test(name);
}

/** Throws for a name that cannot be the name of a file. */
export function checkProfileName(name: string): void {
  if (isProfileName(name)) return;
  throw usageProblem(`"${name}" cannot name a profile`, 'use letters, digits, ".", "_" and "-"');
}

/** Writes a temporary file and renames it, so that the file is never incomplete. */
function writePrivate(path: string, text: string): void {
  fs.mkdirSync(dirname(path), { recursive: true, mode: FOLDER_MODE });
  const temporary = `${path}.${process.pid}.new`;
  fs.writeFileSync(temporary, text, { mode: FILE_MODE });
  fs.chmodSync(temporary, FILE_MODE);
  fs.renameSync(temporary, path);
}

function listFolder(path: string): string[] {
  try {
    return fs.readdirSync(path);
  } catch (thrown) {
    if (thrown instanceof Error && "code" in thrown && thrown.code === "ENOENT") return [];
    throw thrown;
  }
}
