import { command } from "./command-spec.ts";
import { choice, duration, flag, text, texts } from "./option.ts";
import { connectionOptions, outputOptions, shownRegistry } from "./common.ts";
import { maskOptions } from "./mask-options.ts";

export const doctor = command({
  name: "doctor",
  about: "Find out why clients cannot reach a cluster",
  details:
    "Connects to every address given, then to every address that the brokers advertise, with the same " +
    "encryption and login. Reports which address fails, why, and which setting to change.",
  options: { ...outputOptions, ...connectionOptions },
  examples: [
    ["moldau doctor", "the cluster that other commands use"],
    ["moldau doctor -b kafka.example:9093 --tls --user ada", "with TLS and a login"],
    ["moldau doctor -o json", "for programs: every address with its result"],
  ],
  shape: async () => (await import("../shapes/doctor.ts")).checkShape,
});

export const consoleCommand = command({
  name: "console",
  about: "Show topics, messages and groups of a cluster in a browser",
  options: {
    listen: text({ takes: "address", about: "a port, or host:port (default: 127.0.0.1:8080)" }),
    "public-url": text({
      takes: "url",
      about: "the address that users open, such as that of a proxy; requires logins",
    }),
    login: texts({
      takes: "mode",
      about: "required, or off to give every visitor your permissions; also PROFILE=MODE",
    }),
    "https-cert": text({
      takes: "file",
      about: "serve HTTPS with this certificate chain in PEM",
      completes: "files",
    }),
    "https-key": text({
      takes: "file",
      about: "its private key in PEM (default: in the same file)",
      completes: "files",
    }),
    "allow-http": flag({ about: "accept passwords over plain HTTP from other machines" }),
    "read-only": flag({ about: "refuse all changes" }),
    oidc: texts({
      takes: "file",
      about:
        "users log in at an identity provider: JSON with issuer and client_id; also PROFILE=FILE",
      completes: "files",
    }),
    connect: texts({
      takes: "url",
      about: "show the connectors of Kafka Connect; PROFILE=URL with several clusters",
    }),
    ...maskOptions("hide"),
    "lag-limit": text({
      takes: "limits",
      about: "warn of groups further behind, such as 30m or billing=1h,web=5m (default: 10m)",
    }),
    "all-profiles": flag({ about: "show the clusters of all profiles" }),
    ...connectionOptions,
    ...shownRegistry,
    profile: texts({
      takes: "name",
      about: `${connectionOptions.profile.about}; several for several clusters`,
      completes: "profiles",
      section: "connection",
    }),
  },
  examples: [
    ["moldau console -b kafka.example:9092", "a console for any cluster"],
    ["moldau console --profile test --profile prod", "for two clusters, with a switch"],
    [
      "moldau console --listen 0.0.0.0:8443 --https-cert web.pem",
      "for other machines too, with a login if the cluster has users",
    ],
    ["moldau console --public-url https://example.com/kafka/", "behind a proxy, with logins"],
  ],
});

export const lag = command({
  name: "lag",
  about: "Show the lag of groups; on a terminal, keep it up to date",
  args: [
    {
      name: "[group...]",
      about: "regular expressions that match whole names (default: all groups)",
      completes: "groups",
    },
  ],
  options: {
    every: duration({ takes: "duration", about: "time between updates (default: 2s)" }),
    once: flag({ about: "print once (default in a pipe)" }),
    watch: flag({ about: "keep printing, also in a pipe" }),
    by: choice({
      takes: "what",
      of: ["group", "topic", "partition"],
      about: "one row per group, topic (default) or partition",
    }),
    behind: flag({ about: "only rows with lag" }),
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [
    ["moldau lag", "all groups, live"],
    ["moldau lag billing --by partition", "each partition of one group"],
    ["moldau lag --once -o json", "once, for programs"],
  ],
  shape: async () => (await import("../shapes/group.ts")).lagShape,
});

export const completion = command({
  name: "completion",
  about: "Print a script that lets your shell complete commands, options, topics and groups",
  args: [{ name: "<shell>", about: "bash, zsh or fish", completes: ["bash", "zsh", "fish"] }],
  options: {},
  examples: [
    ['eval "$(moldau completion bash)"', "in ~/.bashrc"],
    ['eval "$(moldau completion zsh)"', "in ~/.zshrc, after compinit"],
    ["moldau completion fish > ~/.config/fish/completions/moldau.fish", "once"],
  ],
});
