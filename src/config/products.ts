import { NAME_CHARACTER } from '../util/words/user-id.ts';

/** What differs between the products when their connection settings are read. */
export interface ProductSettings {
  readonly name: string;
  /** The start of its variables' names. */
  readonly prefix: 'PROXMOX' | 'PBS';
  /** The API's port, used when a URL has neither a port nor a path. */
  readonly port: number;
  /** Describes a valid URL in error messages. */
  readonly urlAccepts: string;
  /** Describes a valid token id in error messages. */
  readonly tokenIdAccepts: string;
  /** The part of a token id before the realm. */
  readonly userName: RegExp;
  /** The part of a token id after the `!`. */
  readonly tokenName: RegExp;
}

export const PROXMOX_VE: ProductSettings = {
  name: 'Proxmox VE',
  prefix: 'PROXMOX',
  port: 8006,
  urlAccepts: 'the base URL of a node, such as https://pve1.example.com:8006',
  tokenIdAccepts: 'user@realm!tokenname, such as mcp@pve!assistant',
  userName: new RegExp(`^${NAME_CHARACTER}{1,64}$`, 'u'),
  tokenName: /^[A-Za-z][A-Za-z0-9._-]{1,63}$/,
};

export const BACKUP_SERVER: ProductSettings = {
  name: 'Proxmox Backup Server',
  prefix: 'PBS',
  port: 8007,
  urlAccepts: 'the base URL of the backup server, such as https://pbs1.example.com:8007',
  tokenIdAccepts: 'user@realm!tokenname, such as mcp@pbs!assistant',
  // The server takes the id from the Authorization header without decoding it, and ignores a header that isn't ASCII.
  userName: new RegExp(`^(?=[!-~]+$)${NAME_CHARACTER}{1,64}$`, 'u'),
  tokenName: /^[A-Za-z0-9_][A-Za-z0-9._-]{0,63}$/,
};
