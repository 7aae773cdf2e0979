import { expect, test } from 'vitest';
import { summed } from '../../../test/support/summed.ts';
import { rightsFrom } from './rights.ts';

const AUDIT = 'Datastore.Audit';
const rightsOf = (granted: Record<string, Record<string, boolean>>, acl: string[] | undefined) =>
  rightsFrom(
    new Map(Object.entries(granted).map(([path, held]) => [path, new Map(Object.entries(held))])),
    acl?.map((path) => ({ path, role: 'NoAccess', holder: 'mcp@pbs' })),
  );

test('an entry that does not propagate holds on its own path, and is passed over below it', () => {
  const rights = rightsOf({ '/datastore': { [AUDIT]: true }, '/datastore/a': { 'Datastore.Backup': false } }, []);
  expect(['/datastore/a', '/datastore/a/ns', '/datastore/b'].map((path) => rights.has(AUDIT, path))).toEqual([false, true, true]);
  expect(rights.canSeeAll('backups', AUDIT, '/datastore').hidden).toMatchObject([{ path: '/datastore/a' }]);
});

test('a grant that does not propagate shows nothing below it', () => {
  expect(summed(rightsOf({ '/datastore': { [AUDIT]: false } }, []).canSeeAll('backups', AUDIT, '/datastore')).coverage).toBe(
    'partial',
  );
});

test('a nearer role replaces the inherited one, and only the topmost gap is named', () => {
  const own = { 'Datastore.Backup': true };
  const rights = rightsOf({ '/': { [AUDIT]: true }, '/datastore/a': own, '/datastore/a/ns': own }, []);
  expect(rights.canSeeAll('backups', AUDIT, '/datastore').hidden).toMatchObject([{ path: '/datastore/a' }]);
});

test('only the ACL shows a NoAccess entry, so without it nothing is certain', () => {
  const granted = { '/': { [AUDIT]: true } };
  expect(rightsOf(granted, ['/', '/datastore/a']).has(AUDIT, '/datastore/a/ns')).toBe(false);
  expect(
    [['/'], undefined].map((acl) => summed(rightsOf(granted, acl).canSeeAll('backups', AUDIT, '/datastore')).coverage),
  ).toEqual(['complete', 'unknown']);
});
