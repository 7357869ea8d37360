import { MoldauError } from "../../core/errors.ts";

/** Ends an instance whose plan lacks a repartition. Its supervisor starts another, so programs never see this error. */
export class PlanOutdated extends MoldauError {
  override readonly name = "PlanOutdated";
  /** The source with a misplaced key, unless another instance has found it. */
  readonly source: string | undefined;

  constructor(source?: string) {
    super(
      source === undefined
        ? "another instance has repartitioned a source"
        : `the keys of "${source}" are not partitioned by murmur2`,
      { code: "WRONG_PARTITION" },
    );
    this.source = source;
  }
}
