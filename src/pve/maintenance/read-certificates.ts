import { cleaned, namedRows } from '../../answer/shown-text.ts';
import { intOf, listOf, textOf, timeOf } from '../../api/lenient.ts';
import type { Call } from '../api/call.ts';
import { readNodeConfig } from '../nodes/read-node-status.ts';

export type Certificate = Readonly<ReturnType<typeof parseCertificates>[number]>;

/** Source: GET /nodes/{node}/certificates/info (any user). */
export async function readCertificates(call: Call, node: string): Promise<readonly Certificate[]> {
  return parseCertificates((await call.get('/nodes/{node}/certificates/info', { node })).data);
}

/** Whether the cluster issued this certificate to the node. The node renews it by itself. */
export function isBuiltIn({ file }: Certificate): boolean {
  return file === 'pve-ssl.pem';
}

/** Whether the node has a domain for which it orders certificates through ACME. */
export async function readUsesAcme(call: Call, node: string): Promise<boolean> {
  const { values } = await readNodeConfig(call, node);
  return [...values].some(([key, value]) => /^acmedomain\d+$/.test(key) || (key === 'acme' && value.includes('domains=')));
}

export function parseCertificates(data: unknown) {
  const rows = listOf(data, 'certificates');
  const hasCustomCertificate = rows.some((row) => textOf(row['filename']) === 'pveproxy-ssl.pem');
  return namedRows(rows, 'filename', (file, row) => {
    const bits = intOf(row['public-key-bits']);
    const type = cleaned(row['public-key-type']);
    return {
      file,
      /** Common name, or the whole subject if there is none. */
      subject: commonName(cleaned(row['subject'])),
      issuer: commonName(cleaned(row['issuer'])),
      san: parseAlternativeNames(row['san']),
      /** In epoch seconds. */
      notBefore: timeOf(row['notbefore']),
      notAfter: timeOf(row['notafter']),
      /** SHA-256, `AA:BB:...`. */
      fingerprint: cleaned(row['fingerprint']),
      /** Algorithm and size, such as `rsaEncryption 2048`. */
      key: type === undefined || bits === undefined ? type : `${type} ${bits}`,
      /** The size of an RSA key. */
      rsaBits: /rsa/i.test(type ?? '') ? bits : undefined,
      /**
       * - `web`: used by the API and the web interface
       * - `node`: issued by the cluster, but overridden by a custom certificate
       * - `ca`: the cluster CA, identical on every node
       */
      use: useOf(file, hasCustomCertificate),
    };
  });
}

function useOf(file: string, hasCustomCertificate: boolean): 'web' | 'node' | 'ca' | 'other' {
  if (file === 'pveproxy-ssl.pem') return 'web';
  if (file === 'pve-ssl.pem') return hasCustomCertificate ? 'node' : 'web';
  return file === 'pve-root-ca.pem' ? 'ca' : 'other';
}

/** Extracts the common name from a DN such as `/OU=PVE Cluster Node/CN=pve1.example`. */
function commonName(distinguished: string | undefined): string | undefined {
  if (distinguished === undefined) return undefined;
  return /(?:^|[/,]\s*)CN\s*=\s*([^/,]+)/.exec(distinguished)?.[1]?.trim() ?? distinguished;
}

function parseAlternativeNames(value: unknown): readonly string[] {
  const list: readonly unknown[] = Array.isArray(value) ? value : (textOf(value)?.split(/[\s,]+/) ?? []);
  return list.flatMap((name) => cleaned(name) ?? []);
}
