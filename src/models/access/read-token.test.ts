import { describe, expect, it } from 'vitest';
import { stubCall } from '../../../test/support/stub-call.ts';
import { gapsWith } from '../../../test/support/summed.ts';
import { ApiError } from '../../api/errors.ts';
import { NO_GAPS } from '../../api/reading.ts';
import { parsePermissions } from '../../pve/api/rights.ts';
import { parseOwner, reachFrom, readTokenAccess } from './read-token.ts';
import type { Read } from './token-areas.ts';

describe('parseOwner', () => {
  it('reads the token with the given name; an expiry of 0 means never', () => {
    const data = {
      enable: 1,
      expire: 0,
      groups: ['ops', ''],
      tokens: { readonly: { comment: 'PVE\u202eAuditor', expire: '1800000000', privsep: '1' }, other: { expire: 0, privsep: 0 } },
    };
    expect(parseOwner(data, 'readonly')).toEqual({
      enabled: true,
      expires: 'never',
      groups: ['ops'],
      token: { privsep: true, expires: 1_800_000_000, comment: 'PVEAuditor' },
    });
    expect(parseOwner(data, 'other').token).toEqual({ privsep: false, expires: 'never', comment: undefined });
  });

  it.each([[{ tokens: null }], [{ tokens: 'junk', groups: 7 }], [null], [[]], ['text']])('returns nothing for %j', (data) => {
    expect(parseOwner(data, 'readonly')).toMatchObject({ enabled: undefined, expires: undefined, token: undefined });
    expect(parseOwner(data, 'constructor').token).toBeUndefined();
  });
});

describe('reachFrom', () => {
  const read: Read = { opens: 'guests', any: ['VM.Audit'], on: '/vms', scope: 'below', kind: 'core' };
  const hidden = (path: string) => ({
    problems: [],
    omissions: [],
    hidden: [{ what: 'guests', privilege: 'VM.Audit', path }],
  });

  it('maps complete coverage to "all" and unknown coverage to "unknown", keeping the reason', () => {
    expect(reachFrom(NO_GAPS, read, new Map()).held).toBe('all');
    expect(reachFrom(gapsWith('unknown', 'not a list'), read, new Map())).toMatchObject({
      held: 'unknown',
      why: 'not a list',
    });
  });

  it('returns "except" and the path if the privilege is missing on a deeper path', () => {
    expect(reachFrom(hidden('/vms/105'), read, new Map())).toEqual({ held: 'except', paths: ['/vms/105'], why: undefined });
  });

  it('returns "some" if the privilege is held only on deeper paths or pools, otherwise "none"', () => {
    expect(
      reachFrom(hidden('/vms'), read, parsePermissions({ '/vms/100': { 'VM.Audit': 1 }, '/vms/101': { 'VM.Backup': 1 } })),
    ).toMatchObject({
      held: 'some',
      paths: ['/vms/100'],
    });
    expect(reachFrom(hidden('/vms'), read, parsePermissions({ '/pool/prod': { 'VM.Audit': 1 } }))).toMatchObject({
      held: 'some',
      paths: ['/pool/prod'],
    });
    expect(reachFrom(hidden('/vms'), read, parsePermissions({ '/storage/x': { 'VM.Audit': 1 } }))).toMatchObject({
      held: 'none',
      paths: [],
    });
  });
});

describe('a role without Propagate', () => {
  const audit = { 'VM.Audit': 1 };
  const readBelow = (parent: string, inherited: object) =>
    readTokenAccess(
      stubCall((endpoint, _params, { path }) => {
        if (endpoint !== '/access/permissions') return [];
        if (path === undefined) return { '/': audit, [parent]: { 'VM.Audit': 0 }, '/vms/100': audit };
        if (!String(path).startsWith(`${parent}/`)) return { [String(path)]: audit };
        return inherited instanceof ApiError ? inherited : { [String(path)]: inherited };
      }),
    );

  it.each(['/vms', '/storage', '/pool/lab', '/sdn/zones/lan'])(
    "on %s doesn't hide what is inherited below it",
    async (parent) => {
      expect((await readBelow(parent, { 'VM.PowerMgmt': 1 })).data).toMatchObject({
        canWrite: true,
        excess: [{ paths: [`${parent}/*`] }],
      });
      expect((await readBelow(parent, audit)).data.canWrite).toBe(false);
    },
  );

  it.each(['/vms', '/storage', '/access/groups'])(
    "doesn't hide it either if it is NoAccess, which leaves %s unlisted",
    async (parent) => {
      const listed = ['/', '/access', '/access/groups', '/mapping', '/nodes', '/pool', '/sdn', '/storage', '/vms'].filter(
        (path) => path !== parent,
      );
      const read = (inherited: object) =>
        readTokenAccess(
          stubCall((endpoint, _params, { path }) => {
            if (endpoint !== '/access/permissions') return [];
            if (path === undefined) return Object.fromEntries(listed.map((each) => [each, audit]));
            return { [String(path)]: /\d$/.test(String(path)) ? inherited : audit };
          }),
        );
      expect((await read({ 'VM.PowerMgmt': 1 })).data.canWrite).toBe(true);
      expect((await read({})).data.canWrite).toBe(false);
    },
  );

  it("gives no verdict if that can't be read, and asks nothing below a guest or VLAN", async () => {
    const failure = new ApiError('upstream', 'failed');
    expect(await readBelow('/vms', failure)).toMatchObject({
      data: { canWrite: undefined },
      problems: expect.arrayContaining([expect.objectContaining({ kind: 'upstream' })]),
    });
    for (const leaf of ['/vms/101', '/sdn/zones/lan/vnet1/20'])
      expect((await readBelow(leaf, failure)).data.canWrite).toBe(false);
  });
});
