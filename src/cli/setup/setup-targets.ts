import { BACKUP_SERVER, PROXMOX_VE, type ProductSettings } from '../../config/products.ts';
import { createTokenLines, SHOW_FINGERPRINT, SUGGESTED_TOKEN } from '../../models/backup-server/token-commands.ts';
import { pveumLines, serverWebSteps, webSteps } from './token-steps.ts';

/** What the setup wizard connects to, a cluster or a backup server, with the texts that differ between them. */
export interface SetupTarget {
  readonly product: ProductSettings;
  /** If true, the user can skip it, or save it while it is switched off. */
  readonly isOptional: boolean;
  /** The word for one machine that serves the API: `node` or `server`. */
  readonly host: string;
  /** The target to switch to if the address turns out to be a backup server's. */
  readonly orElse?: SetupTarget;
  readonly whereQuestion: string;
  readonly exampleUrl: string;
  /** The manual's page on connecting more than one. */
  readonly pageOnSeveral: string;
  /** Where the user can look up the certificate's real fingerprint. */
  readonly fingerprintPlaces: readonly string[];
  readonly caChoice: { readonly label: string; readonly hint: string };
  readonly exampleCaFile: string;
  readonly suggestedToken: string;
  /** Whether the wizard offers to let the token read the system log. */
  readonly offersSystemLog: boolean;
  readonly commandsTitle: string;
  readonly tokenNote?: string;
  /** Returns the shell commands that create the token. */
  commands(tokenId: string): readonly string[];
  /** Returns the steps that create the token in the web interface. */
  webSteps(tokenId: string): readonly string[];
}

/** A backup server that is added to a cluster. */
export const SERVER: SetupTarget = {
  product: BACKUP_SERVER,
  isOptional: true,
  host: 'server',
  whereQuestion: 'Where is the backup server, as seen from this machine?',
  exampleUrl: 'https://pbs1.example.com:8007',
  pageOnSeveral: 'docs/backup-server.md',
  fingerprintPlaces: [`on its console   ${SHOW_FINGERPRINT}`, 'web interface    Dashboard > Show Fingerprint'],
  caChoice: { label: 'Use a CA file', hint: 'if your own authority signed it' },
  exampleCaFile: '~/ca.pem',
  suggestedToken: SUGGESTED_TOKEN,
  offersSystemLog: false,
  commandsTitle: 'To create it in a root shell on the backup server (the second line prints the secret, once):',
  commands: createTokenLines,
  webSteps: serverWebSteps,
};

/** A backup server that is used without a cluster. */
export const SERVER_ALONE: SetupTarget = { ...SERVER, isOptional: false };

export const CLUSTER: SetupTarget = {
  product: PROXMOX_VE,
  isOptional: false,
  host: 'node',
  orElse: SERVER_ALONE,
  whereQuestion: 'Where is the cluster? (one node, several separated by commas, or a Backup Server alone)',
  exampleUrl: 'https://pve1.example.com:8006',
  pageOnSeveral: 'docs/clusters.md',
  fingerprintPlaces: [
    'on its console   openssl x509 -in /etc/pve/local/pve-ssl.pem -noout -fingerprint -sha256',
    '                 (pveproxy-ssl.pem in the same folder, if there is one)',
    'web interface    Node > System > Certificates',
  ],
  caChoice: { label: "Use the cluster's CA", hint: 'a copy of /etc/pve/pve-root-ca.pem; one file for all built-in certificates' },
  exampleCaFile: '~/pve-root-ca.pem',
  suggestedToken: 'mcp@pve!assistant',
  offersSystemLog: true,
  commandsTitle: 'To create it in a root shell on any node (the third line prints the secret, once):',
  tokenNote: `If your cluster's token policy demands an expiry, add --expire $(date -d '+1 year' +%s) to the third line below.`,
  commands: pveumLines,
  webSteps,
};
