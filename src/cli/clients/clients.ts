import { posix, win32 } from 'node:path';

/** Information about the host, used to locate a client's configuration file. */
export interface HostEnvironment {
  readonly platform: NodeJS.Platform;
  readonly home: string;
  /** The project's folder, for clients that keep a file per project. */
  readonly cwd: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  exists(path: string): boolean;
  /** The names in a folder; none if it doesn't exist. */
  list(folder: string): readonly string[];
  read(file: string): string | undefined;
}

/**
 * How a secret is supplied without storing it in the client's file.
 * - `file`: the server reads it from the `--settings` file; works with every client
 * - `env`: the client reads it from its environment
 * - `prompt`: the client prompts for it and stores it
 */
export type SecretSource = 'file' | 'env' | 'prompt';

/** An MCP client and the format of its configuration file. */
export interface ClientDefinition {
  readonly id: string;
  readonly title: string;
  /** The JSON key or TOML table under which servers are listed by name. */
  readonly root: 'mcpServers' | 'servers' | 'context_servers' | 'mcp_servers';
  readonly format: 'json' | 'toml';
  /** Whether the entry needs `"type": "stdio"`. */
  readonly typed?: boolean;
  /** Whether the entry needs `env` even if it is empty. */
  readonly alwaysEnv?: boolean;
  /** Supported ways of supplying the token secret. The first is the default. */
  readonly secretBy: readonly SecretSource[];
  /** The client's syntax for referencing an environment variable. Only applies if `secretBy` includes `env`. */
  readonly reference?: (variable: string) => string;
  readonly file: (host: HostEnvironment) => string;
  /** Further files that the client reads or once read. Setup renews the entries in them too. */
  readonly otherFiles?: (host: HostEnvironment) => readonly string[];
  /** Tells the user what to do before the file is changed. */
  readonly before?: string;
  /** Tells the user what to do for the change to take effect. */
  readonly after: string;
  /** The mode of a file that doesn't exist yet. */
  readonly newMode?: number;
  /**
   * Set if `file` applies to one folder only: describes the file for all folders. `setup` writes this one, while
   * `client-config` writes `file`, which scripts rely on.
   */
  readonly userScope?: Pick<ClientDefinition, 'file' | 'after' | 'newMode'>;
  /** Describes the file that the client is moving to. `chooseDestination` decides which of the two gets an entry. */
  readonly successor?: Pick<ClientDefinition, 'title' | 'file' | 'root' | 'secretBy' | 'reference' | 'after' | 'newMode'>;
}

/** Returns the platform's per-user application settings folder. */
function applicationFolder({ platform, home, env }: HostEnvironment): string {
  if (platform === 'win32') return env['APPDATA'] ?? win32.join(home, 'AppData', 'Roaming');
  if (platform === 'darwin') return posix.join(home, 'Library', 'Application Support');
  return env['XDG_CONFIG_HOME'] ?? posix.join(home, '.config');
}

function joinPath({ platform }: HostEnvironment, ...parts: readonly string[]): string {
  return platform === 'win32' ? win32.join(...parts) : posix.join(...parts);
}

/** The places where a client may keep something: the usual one, and those that take precedence if they exist. */
type Places = readonly [usual: string, ...preferred: string[]];

function choosePlace(host: HostEnvironment, [usual, ...preferred]: Places): string {
  return preferred.find(host.exists) ?? usual;
}

/** Installed from its usual MSIX package, Claude Desktop has a folder of its own, and then ignores the ordinary one. */
function listClaudeDesktopFiles(host: HostEnvironment): Places {
  const relativePath = ['Claude', 'claude_desktop_config.json'];
  const packages = joinPath(host, host.env['LOCALAPPDATA'] ?? joinPath(host, host.home, 'AppData', 'Local'), 'Packages');
  const packagedFiles = (host.platform === 'win32' ? host.list(packages) : [])
    .filter((folder) => folder.startsWith('Claude_'))
    .map((folder) => joinPath(host, packages, folder, 'LocalCache', 'Roaming', ...relativePath));
  return [joinPath(host, applicationFolder(host), ...relativePath), ...packagedFiles];
}

export function claudeCodeFolder(host: HostEnvironment): string {
  return host.env['CLAUDE_CONFIG_DIR'] || joinPath(host, host.home, '.claude');
}

/** Claude Code prefers the file of its early releases, if that exists. */
function listClaudeCodeUserFiles(host: HostEnvironment): Places {
  const legacyFile = joinPath(host, claudeCodeFolder(host), '.config.json');
  return [joinPath(host, host.env['CLAUDE_CONFIG_DIR'] || host.home, '.claude.json'), legacyFile];
}

function listLmStudioFolders(host: HostEnvironment): Places {
  return [joinPath(host, host.home, '.lmstudio'), joinPath(host, host.home, '.cache', 'lm-studio')];
}

/** Locates LM Studio's folder, trying the same places in the same order as LM Studio does. */
function lmStudioHome(host: HostEnvironment): string {
  return (
    host.env['LMSTUDIO_HOME'] ||
    host.read(joinPath(host, host.home, '.lmstudio-home-pointer'))?.trim() ||
    choosePlace(host, listLmStudioFolders(host))
  );
}

/** Windsurf has become Devin Desktop, which has a folder of its own, and imports Windsurf's entries. */
function listWindsurfFolders(host: HostEnvironment): Places {
  const windsurf = joinPath(host, host.home, '.codeium', 'windsurf');
  const devin = joinPath(host, host.home, '.config', 'devin');
  return host.platform === 'darwin' ? [windsurf, devin] : [windsurf, joinPath(host, applicationFolder(host), 'devin'), devin];
}

function locateVsCodeFile(host: HostEnvironment, ...parts: readonly string[]): string {
  return joinPath(host, applicationFolder(host), 'Code', 'User', ...parts);
}

function listOtherVsCodeFiles(host: HostEnvironment): readonly string[] {
  const profiles = host.list(locateVsCodeFile(host, 'profiles'));
  return [
    ...profiles.map((profile) => locateVsCodeFile(host, 'profiles', profile, 'mcp.json')),
    locateVsCodeFile(host, 'settings.json'),
    joinPath(host, host.cwd, '.vscode', 'mcp.json'),
    joinPath(host, host.cwd, '.github', 'mcp.json'),
  ];
}

/** The clients that this program can configure, in the order they appear in the docs. */
export const CLIENTS: readonly ClientDefinition[] = [
  {
    id: 'claude-desktop',
    title: 'Claude Desktop',
    root: 'mcpServers',
    format: 'json',
    secretBy: ['file'],
    file: (host) => choosePlace(host, listClaudeDesktopFiles(host)),
    otherFiles: listClaudeDesktopFiles,
    before: 'Quit Claude Desktop before its file is changed, or it may undo the change.',
    after: 'Quit Claude Desktop and start it again.',
  },
  {
    id: 'claude-code',
    title: 'Claude Code',
    root: 'mcpServers',
    format: 'json',
    typed: true,
    secretBy: ['file', 'env'],
    reference: (variable) => `\${${variable}}`,
    file: (host) => joinPath(host, host.cwd, '.mcp.json'),
    otherFiles: listClaudeCodeUserFiles,
    after: 'Start claude in this folder and approve the server when prompted; /mcp shows its status.',
    // Claude Code later saves the user's account in this file, and keeps its mode.
    userScope: {
      file: (host) => choosePlace(host, listClaudeCodeUserFiles(host)),
      newMode: 0o600,
      after: "Start claude in any folder that you trust; /mcp shows the server's status.",
    },
  },
  {
    id: 'cursor',
    title: 'Cursor',
    root: 'mcpServers',
    format: 'json',
    secretBy: ['file', 'env'],
    reference: (variable) => `\${env:${variable}}`,
    file: (host) => joinPath(host, host.home, '.cursor', 'mcp.json'),
    otherFiles: (host) => [joinPath(host, host.cwd, '.cursor', 'mcp.json')],
    after: 'Enable the server under Settings > MCP.',
  },
  {
    id: 'vscode',
    title: 'VS Code',
    root: 'servers',
    format: 'json',
    typed: true,
    // Copilot's agent sessions don't get servers that prompt for a value.
    secretBy: ['file', 'prompt', 'env'],
    reference: (variable) => `\${env:${variable}}`,
    file: (host) => locateVsCodeFile(host, 'mcp.json'),
    otherFiles: listOtherVsCodeFiles,
    after: 'Run "MCP: List Servers" from the command palette and start the server. In a project, the file is .vscode/mcp.json.',
    successor: {
      title: 'VS Code (Copilot)',
      root: 'mcpServers',
      secretBy: ['file', 'env'],
      reference: (variable) => `\${${variable}}`,
      file: (host) => joinPath(host, host.env['COPILOT_HOME'] || joinPath(host, host.home, '.copilot'), 'mcp-config.json'),
      newMode: 0o600,
      after: 'Restart VS Code or Copilot CLI, which share this file.',
    },
  },
  {
    id: 'codex',
    title: 'Codex',
    root: 'mcp_servers',
    format: 'toml',
    secretBy: ['file', 'env'],
    file: (host) => joinPath(host, host.env['CODEX_HOME'] ?? joinPath(host, host.home, '.codex'), 'config.toml'),
    otherFiles: (host) => [joinPath(host, host.cwd, '.codex', 'config.toml')],
    after: 'Restart Codex, then type /mcp to list its MCP servers.',
  },
  {
    id: 'gemini',
    title: 'Gemini CLI',
    root: 'mcpServers',
    format: 'json',
    secretBy: ['file', 'env'],
    reference: (variable) => `\${${variable}}`,
    file: (host) => joinPath(host, host.env['GEMINI_CLI_HOME'] || host.home, '.gemini', 'settings.json'),
    otherFiles: (host) => [joinPath(host, host.cwd, '.gemini', 'settings.json')],
    after: 'Restart Gemini CLI in a folder that you trust (elsewhere it starts no servers), then type /mcp.',
  },
  {
    id: 'zed',
    title: 'Zed',
    root: 'context_servers',
    format: 'json',
    alwaysEnv: true,
    secretBy: ['file'],
    file: (host) =>
      host.platform === 'win32'
        ? joinPath(host, applicationFolder(host), 'Zed', 'settings.json')
        : joinPath(host, host.env['XDG_CONFIG_HOME'] ?? joinPath(host, host.home, '.config'), 'zed', 'settings.json'),
    otherFiles: (host) => [joinPath(host, host.cwd, '.zed', 'settings.json')],
    after: 'Zed starts the server as soon as the file is saved.',
  },
  {
    id: 'windsurf',
    title: 'Windsurf (Devin Desktop)',
    root: 'mcpServers',
    format: 'json',
    secretBy: ['file', 'env'],
    reference: (variable) => `\${env:${variable}}`,
    file: (host) => joinPath(host, choosePlace(host, listWindsurfFolders(host)), 'mcp_config.json'),
    otherFiles: (host) => listWindsurfFolders(host).map((folder) => joinPath(host, folder, 'mcp_config.json')),
    after: 'Refresh the servers in the Cascade panel.',
  },
  {
    id: 'lm-studio',
    title: 'LM Studio',
    root: 'mcpServers',
    format: 'json',
    secretBy: ['file'],
    file: (host) => joinPath(host, lmStudioHome(host), 'mcp.json'),
    otherFiles: (host) => listLmStudioFolders(host).map((folder) => joinPath(host, folder, 'mcp.json')),
    after: 'Enable the server in the Program tab.',
  },
  {
    id: 'antigravity',
    title: 'Antigravity',
    root: 'mcpServers',
    format: 'json',
    secretBy: ['file'],
    file: (host) => joinPath(host, host.home, '.gemini', 'config', 'mcp_config.json'),
    otherFiles: (host) => [joinPath(host, host.home, '.gemini', 'antigravity', 'mcp_config.json')],
    after: 'Restart Antigravity.',
  },
];

export const CLIENT_IDS: readonly string[] = CLIENTS.map((client) => client.id);

export function findClient(id: string): ClientDefinition | undefined {
  return CLIENTS.find((client) => client.id === id);
}
