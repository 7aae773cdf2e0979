import type { SettingsOrigin } from '../config/settings.ts';

/** The product's own words in errors about the connection. */
export interface ConnectionHelp {
  /** What the product's environment variables start with: `PROXMOX` for `PROXMOX_URL`. */
  readonly prefix: string;
  readonly port: number;
  /** One machine that serves the API: `node`. */
  readonly host: string;
  /** All that the configured URLs lead to: `the cluster`. */
  readonly whole: string;
  /** The service that listens on the port: `pveproxy`. */
  readonly service: string;
  /** Sentences that say how to trust the certificate, how to renew it, and where to find its fingerprint. */
  readonly howToTrust: string;
  readonly howToRenew: string;
  readonly howToCompareFingerprint: string;
  /** Where the settings come from. Each connection adds this to its product's words. */
  readonly origin?: SettingsOrigin | undefined;
}
