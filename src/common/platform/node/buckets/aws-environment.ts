import type { S3Location } from "../../../core/bucket-location.ts";

export type Environment = Readonly<Record<string, string | undefined>>;

export const DEFAULT_REGION = "us-east-1";

/** The first of the variables that is not blank. An `--env-file` saved on Windows adds a byte order mark and carriage returns. */
export function variable(env: Environment, ...names: readonly string[]): string | undefined {
  return names
    .map((name) => (env[name] ?? env[`\ufeff${name}`])?.trim() ?? "")
    .find((value) => value !== "");
}

/** The location with the region and the endpoint that the AWS command line would use. */
export function withEnvironment(location: S3Location, env: Environment): S3Location {
  return {
    ...location,
    region: location.region ?? variable(env, "AWS_REGION", "AWS_DEFAULT_REGION"),
    endpoint: location.endpoint ?? variable(env, "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"),
  };
}
