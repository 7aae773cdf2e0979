import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { worldOf } from '../../../test/support/demo-world.ts';
import { callAs, type Harness, openHarness } from '../../../test/support/harness.ts';
import { tableOf } from '../../../test/support/read-answer.ts';

describe('list_certificates', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness();
  });
  afterAll(() => h.close());

  test('sorts certificates by expiry date, and lists the cluster CA once', async () => {
    const { text, stats } = await h.call('list_certificates');
    const world = worldOf(h.demo);
    const rows = tableOf(text);
    expect(rows.map((r) => [r['nodes'], r['file'], r['use']])).toEqual([
      ['pve2', 'pveproxy-ssl.pem', 'API and web interface'],
      ['pve1', 'pve-ssl.pem', 'API and web interface'],
      ['pve2', 'pve-ssl.pem', 'SPICE consoles; the web interface uses pveproxy-ssl.pem'],
      ['pve1, pve2', 'pve-root-ca.pem', 'cluster CA'],
    ]);
    const own = world.areas.maintenance.node('pve2').certificates.find((c) => c.filename === 'pveproxy-ssl.pem');
    expect(rows[0]).toMatchObject({ days_left: '9', fingerprint: own?.fingerprint, issuer: 'R11' });
    expect(text.split('\n')[0]).toBe("pveproxy-ssl.pem on pve2 expires in 9 d. Couldn't check pve3 (offline).");
    expect(text).not.toContain('BEGIN CERTIFICATE');
    expect(text).toContain('Problem: pve3 (node-unreachable)');
    expect(stats.requests).toBe(3);
  });

  test('an expired certificate is reported in the first line', async () => {
    const late = await openHarness({ demo: h.demo, clock: () => h.demo.now() + 12 * 86_400_000 });
    const { text } = await late.call('list_certificates');
    expect(text.split('\n')[0]).toContain('pveproxy-ssl.pem on pve2 expired 3 d ago');
    expect(tableOf(text)[0]?.['days_left']).toMatch(/^-[34]$/);
    await late.close();
  });

  test('a token without privileges can list certificates', async () => {
    const { text } = await callAs(h.demo, 'noacl', 'list_certificates', { node: 'pve1' });
    expect(tableOf(text).map((r) => r['file'])).toEqual(['pve-ssl.pem', 'pve-root-ca.pem']);
    expect(text).not.toContain('Hidden');
  });

  test('days_left is a number in structured output', async () => {
    const { structured } = await h.call('list_certificates', { node: 'pve2' }, { form: 'structured' });
    expect(JSON.stringify(structured)).toContain('"days_left":9');
  });
});
