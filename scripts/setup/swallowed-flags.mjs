// Without a `--`, npm keeps the flags of a command line for itself and passes them on as variables.

/** Flags of `moldau` whose loss changes what a command does, by the name of npm's variable. */
const FLAGS = {
  dry_run: "--dry-run",
  dryrun: "--dry-run",
  parseable: "-p",
  global: "-g",
  call: "-c",
  b: "-b",
  t: "-t",
  bootstrap: "--bootstrap",
  profile: "--profile",
  partition: "--partition",
  partitions: "--partitions",
  topic: "--topic",
  data: "--data",
  brokers: "--brokers",
  login: "--login",
  public_url: "--public-url",
  console_login: "--console-login",
  console_url: "--console-url",
  read_only: "--read-only",
  console_read_only: "--console-read-only",
};

/**
 * The message for a command line from which npm has taken a flag; `undefined` if it has not.
 * @param {string} script
 * @param {Record<string, string | undefined>} env
 * @returns {string | undefined}
 */
export function swallowedFlagMessage(script, env) {
  if (env.npm_lifecycle_event !== script) return undefined;
  for (const [name, flag] of Object.entries(FLAGS)) {
    if (["", "false"].includes(env[`npm_config_${name}`] ?? "")) continue;
    return `npm has taken ${flag} for itself, so nothing was run. Put -- before the arguments: npm run ${script} -- … ${flag}`;
  }
  return undefined;
}
