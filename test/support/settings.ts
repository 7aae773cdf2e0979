import { generate } from 'selfsigned';
import { ConfigErrors } from '../../src/config/config-error.ts';
import { type LoadOptions, loadSettings } from '../../src/config/load-settings.ts';
import type { FileText, ReadFile } from '../../src/config/read-file.ts';
import type { Settings } from '../../src/config/settings.ts';
import type { Environment } from '../../src/config/variables.ts';

/** A well-formed token secret that must never appear in any output. */
export const SECRET = 'c0ffee00-1234-4abc-8def-5ec2e75ec2e7';

/** Minimal valid settings. */
export const VALID_ENV: Environment = {
  PROXMOX_URL: 'https://pve1.example.com:8006',
  PROXMOX_TOKEN_ID: 'mcp@pve!assistant',
  PROXMOX_TOKEN_SECRET: SECRET,
};

/** Fakes a file system containing only these files, keyed by absolute path. */
export function filesOf(files: Readonly<Record<string, string | FileText>>): ReadFile {
  return (path) => {
    const file = files[path] ?? files[path.replace(/^[A-Z]:/i, '').replaceAll('\\', '/')];
    if (file === undefined) throw Object.assign(new Error(`no such file: ${path}`), { code: 'ENOENT' });
    return typeof file === 'string' ? { text: file, mode: 0o100600 } : file;
  };
}

/** Loads the settings with `/home/me` as the working directory and, by default, an empty file system. */
export function load(options: LoadOptions): Promise<Settings> {
  return loadSettings({ readFile: filesOf({}), cwd: '/home/me', ...options });
}

/** Loads a configuration that is expected to fail, and returns its problems. */
export async function failure(options: LoadOptions): Promise<ConfigErrors> {
  try {
    await load(options);
  } catch (error) {
    if (error instanceof ConfigErrors) return error;
    throw error;
  }
  throw new Error('expected the configuration to be rejected');
}

/**
 * Generates a CA, a server certificate signed by it, and a self-signed certificate. They are created on each run, because
 * checked-in certificates would eventually expire.
 */
export async function makeCertificates(): Promise<{ ca: string; leaf: string; selfSigned: string; key: string }> {
  const ca = await generate([{ name: 'commonName', value: 'Test CA' }], {
    keyType: 'ec',
    algorithm: 'sha256',
    extensions: [{ name: 'basicConstraints', cA: true, critical: true }],
  });
  const end = [{ name: 'basicConstraints' as const, cA: false }];
  const leaf = await generate([{ name: 'commonName', value: 'pve1.example.com' }], {
    keyType: 'ec',
    algorithm: 'sha256',
    extensions: end,
    ca: { key: ca.private, cert: ca.cert },
  });
  const selfSigned = await generate([{ name: 'commonName', value: 'pve2.example.com' }], {
    keyType: 'ec',
    algorithm: 'sha256',
    extensions: end,
  });
  return { ca: ca.cert, leaf: leaf.cert, selfSigned: selfSigned.cert, key: ca.private };
}
