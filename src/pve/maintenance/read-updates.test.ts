import { describe, expect, test } from 'vitest';
import { parseNodeVersions } from '../nodes/read-node-versions.ts';
import { coreUpdates, findDrift, isDebianFix, parseRepositories, parseUpdates } from './read-updates.ts';

const versions = (rows: readonly (readonly [name: string, installed: string | undefined, candidate: string])[]) =>
  parseNodeVersions(
    rows.map(([Package, installed, Version]) => ({
      Package,
      Version,
      CurrentState: installed === undefined ? 'NotInstalled' : 'Installed',
      ...(installed === undefined ? {} : { OldVersion: installed }),
    })),
  );

test('updates are sorted by name, and a new package has no installed version', () => {
  const updates = parseUpdates([
    { Package: 'openssl', OldVersion: '3.5.1-1', Version: '3.5.4-1~deb13u1', Origin: 'Debian' },
    { Package: 'new-one', Version: '1', Origin: 'Proxmox' },
    { Version: '9' },
    null,
  ]);
  expect(updates.map((u) => [u.name, u.installed, u.available])).toEqual([
    ['new-one', undefined, '1'],
    ['openssl', '3.5.1-1', '3.5.4-1~deb13u1'],
  ]);
  expect(updates.map(isDebianFix)).toEqual([false, true]);
  expect(() => parseUpdates({})).toThrow('not a list');
});

test('finds core package updates in the version list', () => {
  const found = coreUpdates(
    versions([
      ['pve-manager', '9.2.4', '9.2.11'],
      ['qemu-server', '9.1.12', '9.1.12'],
      ['ceph-fuse', undefined, '19'],
    ]),
  );
  expect(found).toEqual([{ name: 'pve-manager', installed: '9.2.4', available: '9.2.11', origin: undefined }]);
});

describe('findDrift', () => {
  const a = {
    node: 'a',
    versions: versions([
      ['pve-manager', '2', '2'],
      ['x', '1', '1'],
      ['proxmox-kernel-6.17.4-2-pve', '1', '1'],
    ]),
  };
  const b = {
    node: 'b',
    versions: versions([
      ['pve-manager', '1', '2'],
      ['x', undefined, '1'],
    ]),
  };
  const c = {
    node: 'c',
    versions: versions([
      ['pve-manager', '2', '2'],
      ['x', '1', '1'],
    ]),
  };

  test('shows which nodes have which version, counting missing packages but ignoring individual kernels', () => {
    const drift = findDrift([a, b, c]);
    expect(drift.map((d) => [d.name, [...d.versions]])).toEqual([
      [
        'pve-manager',
        [
          ['1', ['b']],
          ['2', ['a', 'c']],
        ],
      ],
      [
        'x',
        [
          ['1', ['a', 'c']],
          ['not installed', ['b']],
        ],
      ],
    ]);
  });

  test('a single node has no differences', () => {
    expect(findDrift([a])).toEqual([]);
    expect(findDrift([])).toEqual([]);
  });
});

describe('parseRepositories', () => {
  test('each source is one line without credentials, and can be disabled', () => {
    const { repositories, remarks } = parseRepositories({
      files: [
        {
          path: '/etc/apt/x.sources',
          repositories: [
            { URIs: ['https://user:s3cr3tpass@mirror.example/debian'], Suites: ['trixie'], Components: ['main', 'contrib'] },
            { URIs: ['http://b.example'], Suites: ['t'], Components: ['test'], Enabled: false, Comment: 'off since\nthe move' },
          ],
        },
        { path: '/etc/apt/empty', repositories: null },
      ],
      errors: [{ error: 'line 3: unknown key', path: '/etc/apt/broken' }],
      infos: [
        { kind: 'origin', message: 'Proxmox' },
        { kind: 'warning', message: 'old suite!' },
      ],
    });
    expect(repositories.map((r) => [r.source, r.enabled, r.comment])).toEqual([
      [expect.stringMatching(/^https:\/\/.*mirror\.example\/debian trixie main contrib$/), true, undefined],
      ['http://b.example t test', false, 'off since the move'],
    ]);
    expect(JSON.stringify(repositories)).not.toContain('s3cr3tpass');
    expect(remarks).toEqual([
      { about: 'broken', remark: 'line 3: unknown key (/etc/apt/broken)', isMinor: false },
      { about: 'sources', remark: 'old suite!', isMinor: false },
    ]);
  });

  const DEBIAN = { URIs: ['http://deb.debian.org/debian'], Suites: ['trixie', 'trixie-updates'] };
  const OLD_PVE = { URIs: ['http://download.proxmox.com/debian/pve'], Suites: ['bookworm'] };
  const OLD_OTHER = { URIs: ['https://packages.example/debian'], Suites: ['bookworm'] };
  const warning = { kind: 'warning', message: 'old suite' };

  test.each([
    ["Proxmox's repository was left behind", OLD_PVE, [], [false]],
    ['so was a mirror of it', OLD_OTHER, [{ kind: 'origin', message: 'Proxmox' }], [false]],
    ["another vendor's repository has its own pace", OLD_OTHER, [warning], [true]],
    ['a disabled repository does nothing', { ...OLD_PVE, Enabled: 0 }, [warning], [true]],
    ['the free repository is a choice', DEBIAN, [{ kind: 'warning', message: 'is not recommended' }], [true]],
    ['all are on one release', { ...OLD_PVE, Suites: ['trixie'] }, [], []],
  ])('%s', (_what, second, infos, minor) => {
    const { remarks } = parseRepositories({
      files: [{ path: '/etc/apt/sources.list', repositories: [DEBIAN, second] }],
      infos: infos.map((info) => ({ ...info, path: '/etc/apt/sources.list', index: 1 })),
    });
    expect(remarks.map(({ isMinor }) => isMinor)).toEqual(minor);
  });

  test('an empty response has no sources', () => {
    expect(parseRepositories(null)).toEqual({ repositories: [], remarks: [] });
  });
});

test('a remark on a repository keeps its name when another is added above it', () => {
  const path = '/etc/apt/sources.list';
  const aboutAt = (...suites: string[]) => {
    const repositories = suites.map((suite) => ({ URIs: ['http://deb.debian.org/debian'], Suites: [suite], Enabled: 1 }));
    const infos = [{ path, index: suites.indexOf('stable'), kind: 'warning', message: 'use the name of the release' }];
    return parseRepositories({ files: [{ path, repositories }], infos }).remarks.map(({ about }) => about);
  };
  expect([aboutAt('stable'), aboutAt('trixie', 'stable')]).toEqual([['sources.list stable'], ['sources.list stable']]);
});
