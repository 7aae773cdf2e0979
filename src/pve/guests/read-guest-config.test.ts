import { describe, expect, test } from 'vitest';
import { guestOf } from '../../../test/support/guest-of.ts';
import { ApiError } from '../../api/errors.ts';
import { agentEnabled, parseGuestConfig, summarizeConfig, withPermissionHint } from './read-guest-config.ts';

const MIB = 2 ** 20;

describe('parsing a configuration', () => {
  test('accepts numbers and numeric strings', () => {
    for (const memory of [2048, '2048', 'current=2048']) {
      expect(summarizeConfig(parseGuestConfig({ memory, sockets: '2', cores: 4 }, 'qemu'))).toMatchObject({
        memory: 2048 * MIB,
        cpus: 8,
      });
    }
  });

  test('missing values get the API defaults, and are marked as such', () => {
    expect(summarizeConfig(parseGuestConfig({}, 'qemu'))).toMatchObject({
      cpus: 1,
      memory: 512 * MIB,
      agent: false,
      onBoot: false,
      defaults: ['memory', 'cores'],
    });
    expect(summarizeConfig(parseGuestConfig({}, 'lxc'))).toMatchObject({
      cpus: undefined,
      topology: "all of the node's cores",
      memory: 512 * MIB,
      swap: 0,
      unprivileged: false,
    });
  });

  test('swap=0 means no swap, not the default', () => {
    expect(summarizeConfig(parseGuestConfig({ swap: 0, memory: 256 }, 'lxc'))).toMatchObject({ swap: 0, defaults: [] });
  });

  test('vcpus overrides cores, cpulimit=0 means no limit, and balloon=0 means off', () => {
    const summary = summarizeConfig(parseGuestConfig({ cores: 4, vcpus: 2, cpulimit: 0, balloon: 0 }, 'qemu'));
    expect(summary).toMatchObject({ cpus: 2, cpuLimit: undefined, balloonMin: undefined });
    expect(summarizeConfig(parseGuestConfig({ cpulimit: '2.5', balloon: '1024', memory: 4096 }, 'qemu'))).toMatchObject({
      cpuLimit: 2.5,
      balloonMin: 1024 * MIB,
    });
  });

  test.each([
    ['1', true],
    ['1,fstrim_cloned_disks=1', true],
    ['enabled=1,type=virtio', true],
    ['0', false],
    ['enabled=0', false],
    ['type=isa', false],
    [undefined, false],
  ])('agent %s', (value, enabled) => {
    expect(agentEnabled(value)).toBe(enabled);
  });

  test("preserves the order of a container's raw lines in every format", () => {
    const config = parseGuestConfig({ lxc: [['lxc.a', 'x'], 'lxc.b = y', ['lxc.c'], null, 7, {}] }, 'lxc');
    expect(config.rawLines).toEqual([
      { key: 'lxc.a', value: 'x' },
      { key: 'lxc.b', value: 'y' },
      { key: 'lxc.c', value: '' },
    ]);
  });

  test('summarises SSH keys, and excludes notes and keys from the values', () => {
    const config = parseGuestConfig(
      { description: 'a\nb', sshkeys: [{ type: 'ssh-rsa', fingerprint: null, comment: '' }, 3] },
      'qemu',
    );
    expect(config.values.size).toBe(0);
    expect(config.notes).toBe('a\nb');
    expect(config.sshKeys).toEqual([{ type: 'ssh-rsa', fingerprint: undefined, comment: undefined }]);
  });

  test.each([[null], ['text'], [[]], [42]])('%j is read as an empty configuration', (data) => {
    expect(parseGuestConfig(data, 'qemu')).toMatchObject({ disks: [], nics: [], sshKeys: [], rawLines: [] });
  });
});

describe('when the API denies access to a configuration', () => {
  const refusal = new ApiError('forbidden', 'no', { needs: { privilege: 'VM.Config.Options', path: '/vms/100' }, status: 403 });

  test('the error for a container mentions environment variables', async () => {
    await expect(withPermissionHint(guestOf({ type: 'lxc' }), () => Promise.reject(refusal))).rejects.toMatchObject({
      kind: 'forbidden',
      needs: { privilege: 'VM.Config.Options', path: '/vms/100' },
      message: expect.stringContaining('environment variables'),
    });
  });

  test('other errors are passed on unchanged', async () => {
    await expect(withPermissionHint(guestOf(), () => Promise.reject(refusal))).rejects.toBe(refusal);
    const other = new ApiError('forbidden', 'no', { needs: { privilege: 'VM.Audit', path: '/vms/100' } });
    await expect(withPermissionHint(guestOf({ type: 'lxc' }), () => Promise.reject(other))).rejects.toBe(other);
  });
});
