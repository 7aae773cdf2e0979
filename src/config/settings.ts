import type { Secret } from '../redact/secret.ts';
import type { ToolsetName } from './toolsets.ts';

/**
 * How the servers of one cluster are authenticated.
 *
 * - `verify` true, nothing else: the chain must lead to a CA that the system trusts, and the name must match.
 * - `caPem`: the chain must lead to one of these certificates instead, and the name must match.
 * - `fingerprints` not empty: the leaf certificate's SHA-256 must be one of them. Without `caPem` that is enough (neither chain
 *   nor name is checked, so a node's self-signed certificate can be pinned); with `caPem` both must be right.
 * - `verify` false: nothing is checked. `caPem` is then absent and `fingerprints` empty; setting them too is an error.
 */
export interface TlsSettings {
  readonly verify: boolean;
  /** Certificates as PEM text; the rest of the file is left out. */
  readonly caPem?: string;
  /** SHA-256 of the accepted leaf certificates, as upper-case hex pairs with colons. */
  readonly fingerprints: readonly string[];
  /** Name to ask for (SNI) and to verify instead of the URL's host. A host name, never an address. */
  readonly servername?: string;
}

/** One cluster, and the token for it. */
export interface ClusterSettings {
  /** Unique, `[a-z0-9][a-z0-9-]{0,31}`; `default` if the cluster comes from the environment. */
  readonly name: string;
  /**
   * Base URLs of the same cluster, in order of preference, at least one: scheme, host, port, path prefix; no trailing slash, no
   * `/api2/json`.
   */
  readonly urls: readonly string[];
  /** `user@realm!name` */
  readonly tokenId: string;
  readonly tokenSecret: Secret;
  readonly tls: TlsSettings;
  /** Time-out of one request, in milliseconds (1,000 to 120,000). */
  readonly timeoutMs: number;
  /** The toolsets that can be used with this cluster; absent means all enabled ones. */
  readonly toolsets?: readonly ToolsetName[];
}

/** A rule that ignores the findings of one check, for one object or everywhere. */
export interface HealthIgnore {
  /** The check's id, such as `PVE-Q01`. */
  readonly id: string;
  /** The node, guest or storage for which it is ignored; absent means everywhere. */
  readonly on?: string;
  /** The reason, shown in answers. */
  readonly reason: string;
}

export interface HealthSettings {
  readonly ignore: readonly HealthIgnore[];
  /** Limits that override the defaults of the checks, by name. */
  readonly thresholds: Readonly<Record<string, number>>;
}

/** `text`: compact text only. `structured`: structuredContent with a schema, and the same data as JSON text. */
export type OutputForm = 'text' | 'structured';

/** All settings, checked and complete. */
export interface Settings {
  /** By cluster name, in the order of the configuration; never empty. */
  readonly clusters: ReadonlyMap<string, ClusterSettings>;
  /** The enabled toolsets, in catalogue order; never empty. */
  readonly toolsets: readonly ToolsetName[];
  readonly output: OutputForm;
  /** Longest answer, in characters (1,000 to 40,000). */
  readonly maxAnswerChars: number;
  readonly health: HealthSettings;
  /** Warnings for the administrator (on stderr); the program starts anyway. They contain no secrets. */
  readonly warnings: readonly string[];
}

/** Name of a cluster that is configured with environment variables. */
export const ENVIRONMENT_CLUSTER = 'default';

export const TIMEOUT_SECONDS = { default: 10, min: 1, max: 120 } as const;
export const MAX_ANSWER_CHARS = { default: 10_000, min: 1_000, max: 40_000 } as const;
