/** Unvalidated command-line flag values. They override the environment. */
export interface ConfigFlags {
  /** Set with `--toolsets default,logs`. */
  readonly toolsets?: string | undefined;
  /** Set with `--output text|structured`. */
  readonly output?: string | undefined;
  /** `--structured`, the short form of `--output structured` */
  readonly structured?: boolean | undefined;
  /** `--settings PATH`, or `--env-file PATH` */
  readonly envFile?: string | undefined;
  /** Set with `--config PATH`. */
  readonly config?: string | undefined;
}
