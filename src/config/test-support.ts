import { generate } from 'selfsigned';
import { ConfigErrors } from './config-error.ts';
import { type LoadOptions, loadSettings } from './load-settings.ts';
import type { FileText, ReadFile } from './read-file.ts';
import type { Settings } from './settings.ts';
import type { Environment } from './variables.ts';

/** A well-formed token secret that must never appear in any output. */
export const SECRET = 'c0ffee00-1234-4abc-8def-5ec2e75ec2e7';

/** The minimal settings that work. */
export const VALID_ENV: Environment = {
  PROXMOX_URL: 'https://pve1.example.com:8006',
  PROXMOX_TOKEN_ID: 'mcp@pve!assistant',
  PROXMOX_TOKEN_SECRET: SECRET,
};

/** A file system with these files, by absolute path; no other path exists. */
export function filesOf(files: Readonly<Record<string, string | FileText>>): ReadFile {
  return (path) => {
    const file = files[path];
    if (file === undefined) throw Object.assign(new Error(`no such file: ${path}`), { code: 'ENOENT' });
    return typeof file === 'string' ? { text: file, mode: 0o100600 } : file;
  };
}

/** Loads the settings from the folder `/home/me`, with no files unless given. */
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

/** A CA, a server certificate that it signed, and a self-signed one; generated on each run, so that they never expire. */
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
