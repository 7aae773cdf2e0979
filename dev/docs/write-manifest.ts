import manifest from '../../package.json' with { type: 'json' };
import { catalog } from '../../src/tools/catalog.ts';

/** The default for optional settings. The server treats an empty variable as unset. */
const EMPTY = '';

/** Generates packaging/mcpb/manifest.json for the one-click bundle used by Claude Desktop and other clients. */
export function mcpbManifest(): unknown {
  return {
    manifest_version: '0.3',
    name: manifest.name,
    display_name: 'Proxmox VE (read-only)',
    version: manifest.version,
    description: manifest.description,
    long_description:
      'Ask what runs where, what is broken, what is not backed up, who can reach what, and when a storage will be full. It can only look: the server sends GET requests and nothing else, known secret fields are hidden, and an API token with the role PVEAuditor is enough.',
    author: { name: 'mcp-proxmox contributors' },
    license: manifest.license,
    keywords: manifest.keywords,
    server: {
      type: 'node',
      entry_point: 'server/mcp-proxmox.mjs',
      mcp_config: {
        command: 'node',
        // biome-ignore lint/suspicious/noTemplateCurlyInString: the host fills these in, not this program
        args: ['${__dirname}/server/mcp-proxmox.mjs'],
        env: Object.fromEntries(VALUES.map(({ variable, key }) => [variable, `\${user_config.${key}}`])),
      },
    },
    // Lists all tools, although opt-in toolsets are available only if enabled in the settings.
    tools: catalog.map(({ name, description }) => ({ name, description })),
    tools_generated: false,
    prompts_generated: true,
    compatibility: { platforms: ['darwin', 'win32', 'linux'], runtimes: { node: manifest.engines.node } },
    user_config: Object.fromEntries(VALUES.map(({ key, variable: _, ...rest }) => [key, rest])),
  };
}

const VALUES = [
  {
    key: 'url',
    variable: 'PROXMOX_URL',
    type: 'string',
    title: 'Proxmox VE URL',
    description: 'https://pve1.example.com:8006; several nodes of one cluster separated by commas',
    required: true,
  },
  {
    key: 'token_id',
    variable: 'PROXMOX_TOKEN_ID',
    type: 'string',
    title: 'API token id',
    description: 'mcp@pve!assistant; give it the role PVEAuditor on /, and Sys.Syslog to let it read the journal',
    required: true,
  },
  {
    key: 'token_secret',
    variable: 'PROXMOX_TOKEN_SECRET',
    type: 'string',
    title: 'API token secret',
    description: 'The UUID that Proxmox VE shows once',
    sensitive: true,
    required: true,
  },
  {
    key: 'fingerprint',
    variable: 'PROXMOX_TLS_FINGERPRINT',
    type: 'string',
    title: 'SHA-256 of the certificate',
    description: "Of each node's certificate, separated by commas; leave it empty with a CA file or a public certificate",
    required: false,
    default: EMPTY,
  },
  {
    key: 'ca_file',
    variable: 'PROXMOX_CA_FILE',
    type: 'string',
    title: 'CA file',
    description: 'Path of a copy of /etc/pve/pve-root-ca.pem, in place of the fingerprint',
    required: false,
    default: EMPTY,
  },
  {
    key: 'toolsets',
    variable: 'PROXMOX_TOOLSETS',
    type: 'string',
    title: 'Toolsets',
    description: 'default, or more: default,logs,ceph,sdn,hardware, or all',
    required: false,
    default: 'default',
  },
  {
    key: 'health_skip',
    variable: 'PROXMOX_HEALTH_SKIP',
    type: 'string',
    title: 'Reads that health checks skip',
    description: 'Any of smart, storage-content and agents, separated by commas; skip the first two to let disks sleep',
    required: false,
    default: EMPTY,
  },
  {
    key: 'notes',
    variable: 'PROXMOX_NOTES',
    type: 'boolean',
    title: 'Show notes',
    description: 'Lets answers show the notes of guests, snapshots, nodes and the datacenter, which often hold passwords',
    required: false,
    default: false,
  },
  {
    key: 'pbs_url',
    variable: 'PBS_URL',
    type: 'string',
    title: 'Backup Server URL',
    description: 'https://pbs1.example.com:8007; without a Backup Server, leave all its fields empty',
    required: false,
    default: EMPTY,
  },
  {
    key: 'pbs_token_id',
    variable: 'PBS_TOKEN_ID',
    type: 'string',
    title: 'Backup Server token id',
    description: 'mcp@pbs!assistant; give it and its user the roles Audit, RemoteAudit and TapeAudit on /',
    required: false,
    default: EMPTY,
  },
  {
    key: 'pbs_token_secret',
    variable: 'PBS_TOKEN_SECRET',
    type: 'string',
    title: 'Backup Server token secret',
    description: 'The UUID that the Backup Server shows once',
    sensitive: true,
    required: false,
    default: EMPTY,
  },
  {
    key: 'pbs_fingerprint',
    variable: 'PBS_TLS_FINGERPRINT',
    type: 'string',
    title: "SHA-256 of the Backup Server's certificate",
    description: 'proxmox-backup-manager cert info prints it; leave it empty with a public certificate',
    required: false,
    default: EMPTY,
  },
] as const;
