import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { Plugin } from 'rolldown';
import { slashed } from './slashed.ts';

/** A random UUID, which sets this project's serial numbers apart from others'. */
const UUID_NAMESPACE = Buffer.from('f8ee92cfc5304786902201a41ba4cc1a', 'hex');

interface Package {
  readonly name: string;
  readonly version: string;
  readonly license: string;
  readonly text: string;
}

/**
 * Lists the bundled packages in THIRD-PARTY-LICENSES (human-readable) and sbom.cdx.json (CycloneDX), because scanners can't detect
 * dependencies inside a bundle. A package without a licence fails the build, and so does an empty list.
 */
export function thirdParty(): Plugin {
  return {
    name: 'third-party',
    generateBundle(_options, bundle) {
      const folders = new Set<string>();
      for (const output of Object.values(bundle)) {
        if (output.type !== 'chunk') continue;
        const embeddedIds = output.moduleIds.flatMap((id) => this.getModuleInfo(id)?.meta['embeddedIds'] ?? []);
        for (const id of [...output.moduleIds, ...embeddedIds]) {
          const folder = packageFolder(id);
          if (folder !== undefined) for (const each of [folder, ...inlinedIn(id)]) folders.add(each);
        }
      }
      if (folders.size === 0) throw new Error('no bundled package was found, so the list of licences would be empty');
      const distinct = new Map([...folders].map(readPackage).map((each) => [`${each.name} ${each.version}`, each]));
      const packages = [...distinct].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, each]) => each);
      this.emitFile({ type: 'asset', fileName: 'THIRD-PARTY-LICENSES', source: licences(packages) });
      this.emitFile({ type: 'asset', fileName: 'sbom.cdx.json', source: formatSbom(packages) });
    },
  };
}

/**
 * Finds the packages that a dependency has bundled into its own file, as the MCP SDK does with ajv. package.json pins the same
 * versions, which gives us their licences and lets `npm audit` see them.
 */
function inlinedIn(moduleId: string): readonly string[] {
  if (!existsSync(moduleId)) return [];
  const regions = readFileSync(moduleId, 'utf8').matchAll(/^\/\/#region \S*\/\.pnpm\/(@?[^@]+)@([^_/]+)/gm);
  return [...regions].map(([, written = '', version]) => {
    const name = written.replace('+', '/');
    const folder = resolve('node_modules', name);
    const manifest = join(folder, 'package.json');
    if (existsSync(manifest) && readManifest(manifest)['version'] === version) return folder;
    throw new Error(`${moduleId} contains ${name} ${version}: run npm install --save-dev --save-exact ${name}@${version}`);
  });
}

function licences(packages: readonly Package[]): string {
  return packages.map((p) => `${p.name} ${p.version} (${p.license})\n\n${p.text.trim()}\n`).join(`\n${'-'.repeat(80)}\n\n`);
}

export function formatSbom(packages: readonly Package[]): string {
  const { name, version } = readManifest('package.json');
  const components = packages.map(({ name, version, license }) => {
    const purl = `pkg:npm/${name.replace('@', '%40')}@${version}`;
    return { type: 'library', 'bom-ref': purl, name, version, licenses: [{ expression: license }], purl };
  });
  const metadata = { component: { type: 'application', name, version } };
  // GitHub's attestation requires a serial number. It follows from the content, so that the build is reproducible.
  const serialNumber = `urn:uuid:${deriveUuid(JSON.stringify({ metadata, components }))}`;
  const sbom = { bomFormat: 'CycloneDX', specVersion: '1.6', serialNumber, version: 1, metadata, components };
  return `${JSON.stringify(sbom, undefined, 2)}\n`;
}

/** Returns the name-based UUID (version 5, RFC 9562) of a text. */
function deriveUuid(text: string): string {
  const bytes = createHash('sha1').update(UUID_NAMESPACE).update(text).digest().subarray(0, 16);
  // Four bits hold the version, and two the variant.
  bytes.writeUInt8((bytes.readUInt8(6) & 0x0f) | 0x50, 6);
  bytes.writeUInt8((bytes.readUInt8(8) & 0x3f) | 0x80, 8);
  return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

function packageFolder(moduleId: string): string | undefined {
  const path = slashed(moduleId).replace(/^\0/, '').split('?')[0] ?? '';
  if (!path.includes('/node_modules/')) return undefined;
  for (let folder = dirname(path); folder.includes('node_modules'); folder = dirname(folder)) {
    const manifest = join(folder, 'package.json');
    if (existsSync(manifest) && 'version' in readManifest(manifest)) return folder;
  }
  return undefined;
}

function readManifest(path: string): Record<string, unknown> {
  const parsed: unknown = JSON.parse(readFileSync(path, 'utf8'));
  return typeof parsed === 'object' && parsed !== null ? { ...parsed } : {};
}

function readPackage(folder: string): Package {
  const manifest = readManifest(join(folder, 'package.json'));
  const name = String(manifest['name']);
  const license = typeof manifest['license'] === 'string' ? manifest['license'] : undefined;
  if (license === undefined) throw new Error(`${name} names no licence`);
  const file = readdirSync(folder).find((f) => /^(licen[cs]e|copying)(\.|-|$)/i.test(f));
  return {
    name,
    version: String(manifest['version']),
    license,
    text:
      file === undefined
        ? `Licensed under ${license}; the package carries no licence file of its own.`
        : readFileSync(join(folder, file), 'utf8'),
  };
}
