import { command, type ArgumentSpec } from "./command-spec.ts";
import { flag } from "./option.ts";
import {
  changeOptions,
  moreConnectionOptions,
  outputOptions,
  shownConnectionOptions,
} from "./common.ts";

const changeShape = async () => (await import("../shapes/change.ts")).changeShape;
const profileShape = async () => (await import("../shapes/profile.ts")).profileShape;

const name: ArgumentSpec = { name: "<name>", about: "name of the profile", completes: "profiles" };

/** A profile stores connection options, so the help shows all of them. */
const { profile: _profile, timeout: _timeout, ...addresses } = shownConnectionOptions;
const { verbose: _verbose, ...security } = moreConnectionOptions;
const contents = { ...addresses, ...security };

export const profileCreate = command({
  name: "profile create",
  about: "Save the addresses and credentials of a cluster under a name",
  details:
    "A profile is a properties file of a Kafka client in $XDG_CONFIG_HOME/moldau/profiles that only you can " +
    "read; Kafka's own tools accept it with --command-config. Passwords are never printed.",
  args: [{ name: "<name>", about: "name of the profile" }],
  options: {
    use: flag({ about: "also use it for all following commands" }),
    replace: flag({ about: "replace an existing profile" }),
    ...changeOptions,
    ...outputOptions,
    ...contents,
  },
  examples: [
    ["moldau profile create local -b localhost:9092 --use", "a broker on this machine"],
    [
      "moldau profile create prod -b kafka.example:9093 --tls --user ada",
      "TLS and a login; prompts for the password",
    ],
    [
      "moldau profile create prod --command-config client.properties",
      "from a file of a Java client",
    ],
  ],
  changes: true,
  shape: changeShape,
});

export const profileUse = command({
  name: "profile use",
  about: "Use a profile for all following commands; - for none",
  args: [name],
  options: { ...changeOptions, ...outputOptions },
  examples: [
    ["moldau profile use prod", "until you use another; $MOLDAU_PROFILE takes precedence"],
  ],
  changes: true,
  shape: changeShape,
});

export const profileList = command({
  name: "profile list",
  about: "List the profiles",
  options: outputOptions,
  examples: [["moldau profile list", "all profiles, and which one is in use"]],
  shape: profileShape,
});

export const profileShow = command({
  name: "profile show",
  about: "Show a profile, with its secrets hidden",
  args: [
    {
      name: "[name]",
      about: "name of the profile (default: the one in use)",
      completes: "profiles",
    },
  ],
  options: outputOptions,
  examples: [["moldau profile show prod", "addresses, security, user"]],
  shape: profileShape,
});

export const profileEdit = command({
  name: "profile edit",
  about: "Open a profile in $VISUAL or $EDITOR",
  args: [
    {
      name: "[name]",
      about: "name of the profile (default: the one in use)",
      completes: "profiles",
    },
  ],
  options: { ...changeOptions, ...outputOptions },
  examples: [["moldau profile edit prod", "a properties file of a Kafka client"]],
  changes: true,
  shape: changeShape,
});

export const profileDelete = command({
  name: "profile delete",
  about: "Delete profiles and their credentials",
  args: [{ name: "<name...>", about: "names of profiles", completes: "profiles" }],
  options: { ...changeOptions, ...outputOptions },
  examples: [["moldau profile delete old", "asks for confirmation"]],
  changes: true,
  shape: changeShape,
});

export const profileRename = command({
  name: "profile rename",
  about: "Rename a profile",
  args: [name, { name: "<to>", about: "new name" }],
  options: { ...changeOptions, ...outputOptions },
  examples: [["moldau profile rename prod production", "a profile in use stays in use"]],
  changes: true,
  shape: changeShape,
});
