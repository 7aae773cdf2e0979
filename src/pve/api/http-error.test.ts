import { describe, expect, test } from 'vitest';
import { requirementText } from '../../api/requirement.ts';
import type { EndpointPath } from './endpoints.ts';
import { errorFromResponse } from './http-error.ts';

const answer = (status: number, reason: string, body = '') => ({
  status,
  reason,
  body,
  contentType: '',
  serverTime: undefined,
  host: 'pve9:8006',
});
const node = { node: 'pve1', vmid: 100, storage: 'nfs' };
const RELEASE_8 = { major: 8, minor: 4, text: '8.4.1' };

describe('interpreting error responses', () => {
  const cases: [string, EndpointPath, ReturnType<typeof answer>, string, RegExp][] = [
    [
      '401 without a body',
      '/version',
      answer(401, 'Authentication failed!'),
      'unauthenticated',
      /refused the token \(Authentication failed!?\)/,
    ],
    [
      '403 takes the privilege and path from the message',
      '/nodes/{node}/qemu/{vmid}/config',
      answer(403, 'Permission check failed (/vms/100, VM.Audit)'),
      'forbidden',
      /needs VM\.Audit on \/vms\/100/,
    ],
    [
      '403 with alternative privileges',
      '/nodes/{node}/storage/{storage}/content',
      answer(
        403,
        'x',
        '{"data":null,"message":"Permission check failed (/storage/nfs, Datastore.Audit|Datastore.AllocateSpace)\\n"}',
      ),
      'forbidden',
      /Datastore\.Audit or Datastore\.AllocateSpace on \/storage\/nfs/,
    ],
    [
      '403 without a message reports the declared privilege',
      '/nodes/{node}/journal',
      answer(403, ''),
      'forbidden',
      /needs Sys\.Syslog on \/nodes\/pve1/,
    ],
    [
      '403 for root@pam only',
      '/cluster/backup',
      answer(403, 'Permission check failed (user != root@pam)'),
      'forbidden',
      /root@pam itself/,
    ],
    [
      '595',
      '/nodes/{node}/status',
      answer(595, 'No route to host'),
      'node-unreachable',
      /Node pve1 can't be reached from pve9:8006 \(No route to host\)/,
    ],
    ['596', '/nodes/{node}/status', answer(596, 'Connection timed out'), 'timeout', /Node pve1 did not respond/],
    [
      '595 for the entry node itself',
      '/cluster/status',
      { ...answer(595, 'Connection refused'), withoutDaemon: 'pve9' },
      'node-unreachable',
      /^pvedaemon on pve9 is not responding \(Connection refused\)/,
    ],
    [
      "guest history is served by the entry node, so the guest's node isn't blamed",
      '/nodes/{node}/qemu/{vmid}/rrddata',
      answer(595, 'Connection refused'),
      'upstream',
      /^pve9:8006 got no answer/,
    ],
    [
      '596 while the daemon answers',
      '/cluster/backup',
      answer(596, 'Connection timed out'),
      'timeout',
      /^pve9:8006 got no answer/,
    ],
    [
      '595 for another node',
      '/nodes/{node}/qemu/{vmid}/status/current',
      answer(595, 'Connection refused'),
      'node-unreachable',
      /^Node pve1 is refusing connections: its pveproxy is down/,
    ],
    [
      '596 for a node without TLS',
      '/nodes/{node}/status',
      answer(596, 'error:0A00010B:SSL routines::wrong version number'),
      'node-unreachable',
      /Node pve1 does not speak TLS on its API port/,
    ],
    [
      '596 with a certificate error means that the nodes do not trust each other',
      '/nodes/{node}/status',
      answer(596, 'tls_process_server_certificate: certificate verify failed'),
      'node-unreachable',
      /nodes do not trust/,
    ],
    [
      '501',
      '/cluster/ha/rules',
      answer(501, "Method 'GET /cluster/ha/rules' not implemented"),
      'unsupported-by-this-release',
      /8\.4\.1.*no \/cluster\/ha\/rules/,
    ],
    [
      '400 with errors',
      '/nodes/{node}/tasks',
      answer(400, 'Parameter verification failed.', '{"data":null,"errors":{"limit":"type check failed\\n"}}'),
      'bad-parameter',
      /limit: type check failed/,
    ],
    [
      '400 that means not found',
      '/nodes/{node}/tasks/{upid}/status',
      answer(400, 'Parameter verification failed.', '{"data":null,"errors":{"upid":"no such task"}}'),
      'not-found',
      /no such task/,
    ],
    [
      '500 that means not found',
      '/nodes/{node}/qemu/{vmid}/config',
      answer(500, "Configuration file 'nodes/pve1/qemu-server/999.conf' does not exist"),
      'not-found',
      /does not exist/,
    ],
    [
      'a storage whose listing fails is not missing',
      '/nodes/{node}/storage/{storage}/content',
      answer(500, 'rbd error: rbd: listing images failed: (2) No such file or directory'),
      'upstream',
      /listing images failed/,
    ],
    [
      'a storage whose dataset is gone is not missing',
      '/nodes/{node}/storage/{storage}/content',
      answer(500, "zfs error: cannot open 'tank/vms': dataset does not exist"),
      'upstream',
      /tank\/vms/,
    ],
    [
      'a storage that does not exist',
      '/nodes/{node}/storage/{storage}/content',
      answer(500, "storage 'nfs' does not exist"),
      'not-found',
      /does not exist/,
    ],
    [
      'a node that does not exist',
      '/nodes/{node}/status',
      answer(500, "hostname lookup 'nope' failed - failed to get address info for: nope: Name or service not known"),
      'wrong-node',
      /no node pve1/,
    ],
    [
      'no Ceph',
      '/nodes/{node}/ceph/osd',
      answer(500, 'binary not installed: /usr/bin/ceph-mon'),
      'not-configured',
      /Ceph is not set up/,
    ],
    [
      'Ceph without its configuration',
      '/nodes/{node}/ceph/osd',
      answer(500, 'rados_connect failed - No such file or directory'),
      'not-configured',
      /Ceph is not set up/,
    ],
    [
      'Ceph with unresponsive monitors is not reported as missing',
      '/cluster/ceph/status',
      answer(500, 'rados_connect failed - Operation timed out'),
      'timeout',
      /Ceph is not responding/,
    ],
    [
      'a node that happens to be called standalone',
      '/nodes/{node}/qemu/{vmid}/config',
      answer(500, "Configuration file 'nodes/standalone/qemu-server/100.conf' does not exist"),
      'not-found',
      /does not exist/,
    ],
    [
      'a stopped guest',
      '/nodes/{node}/qemu/{vmid}/agent/get-osinfo',
      answer(500, 'VM 100 is not running'),
      'not-configured',
      /guest is not running/,
    ],
    [
      'a service that is down is not a stopped guest',
      '/cluster/ha/status/current',
      answer(500, 'pve-ha-crm is not running'),
      'upstream',
      /pve-ha-crm/,
    ],
    [
      'HA groups that were migrated to rules',
      '/cluster/ha/groups',
      answer(500, 'cannot index groups: ha groups have been migrated to rules'),
      'not-configured',
      /migrated to rules/,
    ],
    [
      'a guest agent error that imitates an API error',
      '/nodes/{node}/qemu/{vmid}/agent/get-osinfo',
      answer(500, `Agent error: ceph is not installed, no such VM. ${'Delete it! '.repeat(30)}`),
      'upstream',
      /^The guest agent returned an error: "ceph is not installed, no such VM.{40,70}…"\. /,
    ],
    [
      'a guest agent that hangs',
      '/nodes/{node}/qemu/{vmid}/agent/get-osinfo',
      answer(500, "VM 100 qmp command 'guest-get-osinfo' failed - got timeout"),
      'timeout',
      /agent is not responding/,
    ],
    [
      'a guest agent that is not running',
      '/nodes/{node}/qemu/{vmid}/agent/get-osinfo',
      answer(500, 'QEMU guest agent is not running'),
      'timeout',
      /agent is not responding/,
    ],
    ['an empty response', '/version', answer(500, ''), 'upstream', /500 without a message/],
  ];
  test.each(cases)('%s', (_, path, raw, kind, message) => {
    const error = errorFromResponse(path, node, raw, RELEASE_8);
    expect(error.kind).toBe(kind);
    expect(`${error.message} needs ${error.needs && requirementText(error.needs)}`).toMatch(message);
    expect(error.message.length).toBeLessThan(400);
  });

  test('server paths, extra lines and secrets are stripped', () => {
    const error = errorFromResponse(
      '/nodes/{node}/storage/{storage}/content',
      node,
      answer(
        500,
        'x',
        JSON.stringify({
          data: null,
          message: 'mount error: password=hunter2canary failed at /usr/share/perl5/PVE/Storage.pm line 12.\nmore lines',
        }),
      ),
      undefined,
    );
    expect(error.message).not.toMatch(/perl5|hunter2canary|more lines/);
    expect(error.message).toMatch(/mount error/);
  });

  test('a long message keeps both its ends', () => {
    const message = `listing failed: ${'inner step failed: '.repeat(40)}the disk is full`;
    const error = errorFromResponse('/version', {}, answer(500, message), undefined);
    expect(error.reason).toMatch(/^listing failed: .*….* the disk is full$/);
  });

  test('the privilege required for agent reads depends on the release', () => {
    const path = '/nodes/{node}/qemu/{vmid}/agent/get-osinfo';
    expect(errorFromResponse(path, node, answer(403, ''), RELEASE_8).needs).toEqual({
      privilege: 'VM.Monitor',
      path: '/vms/100',
    });
    expect(errorFromResponse(path, node, answer(403, ''), { major: 9, minor: 0, text: '9.0' }).needs?.privilege).toBe(
      'VM.GuestAgent.Audit',
    );
  });

  test('error hints never suggest disabling verification', () => {
    for (const [, path, raw] of cases) {
      const error = errorFromResponse(path, node, raw, RELEASE_8);
      expect(`${error.message} ${error.hint ?? ''}`).not.toMatch(/VERIFY_TLS|insecure|disable/i);
    }
  });
});
