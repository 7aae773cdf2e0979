import { describe, expect, test } from 'vitest';
import { ODD_NAMES } from '../../test/support/odd-names.ts';
import { SECRET } from '../../test/support/settings.ts';
import { BACKUP_SERVER } from './products.ts';
import { parseTokenId, parseTokenSecret } from './token.ts';

test.each(['mcp@pve!assistant', 'root@pam!t1', 'joe@corp.example@ad-realm!mcp_1.x', 'svc-mcp.ro@LDAP!Abc-d'])(
  '%s is a token id',
  (id) => {
    expect(parseTokenId(id)).toEqual({ value: id });
  },
);

test.each(ODD_NAMES)('a token can belong to %s', (name) => {
  expect(parseTokenId(`${name}@pve!assistant`)).toEqual({ value: `${name}@pve!assistant` });
});

test("a backup server's token can belong to any user whose name is ASCII", () => {
  const refused = ODD_NAMES.filter((name) => parseTokenId(`${name}@pbs!assistant`, BACKUP_SERVER).fault !== undefined);
  expect(refused).toEqual(['jürgen', '山田']);
});

describe('an invalid token id is rejected with the reason', () => {
  test.each([
    ['mcp@pve', '"!" is missing'],
    ['mcp', '"@" and "!" are missing'],
    ['mcp!assistant', 'no realm'],
    ['mcp!assistant@pve', 'no realm'],
    [`mcp@pve!assistant=${SECRET}`, 'secret belongs in its own setting'],
    ['mcp@pve!assistant=', 'secret belongs in its own setting'],
    [`PVEAPIToken=mcp@pve!assistant=${SECRET}`, 'Authorization header'],
    [SECRET, 'instead of the token id'],
    ['@pve!assistant', 'empty'],
    ['mcp@!assistant', 'empty'],
    ['mcp@pve!', 'empty'],
    ['mcp@pve!a', 'empty'],
    ['mcp@pve!9token', "character that a token id can't have"],
    ['m:cp@pve!assistant', "character that a token id can't have"],
    ['m/cp@pve!assistant', "character that a token id can't have"],
    ['m\x1bcp@pve!assistant', "character that a token id can't have"],
    ['m\r\ncp@pve!assistant', "character that a token id can't have"],
    ['m cp@pve!assistant', "character that a token id can't have"],
    ['mcp@pve!assist\r\nant', "character that a token id can't have"],
    ['mcp@pve!assi;stant', "character that a token id can't have"],
    ['mcp@pve!a!b', "character that a token id can't have"],
    [`${'m'.repeat(65)}@pve!assistant`, 'too long'],
  ])('%j', (id, word) => {
    const { fault } = parseTokenId(id);
    expect(fault?.what).toContain(word);
    expect(fault?.accepts).toContain('user@realm!tokenname');
    expect(JSON.stringify(fault)).not.toContain('c0ffee');
  });
});

test('a secret is a UUID, in upper or lower case', () => {
  expect(parseTokenSecret(SECRET)).toEqual({ value: SECRET });
  expect(parseTokenSecret(SECRET.toUpperCase())).toEqual({ value: SECRET.toUpperCase() });
});

test.each(['hunter2', `${SECRET}x`, SECRET.slice(1), SECRET.replaceAll('-', ''), `${SECRET}\r\nX: 1`, `mcp@pve!a=${SECRET}`])(
  'secret %# is rejected without being echoed',
  (text) => {
    const { fault } = parseTokenSecret(text);
    expect(fault?.accepts).toContain('UUID');
    expect(JSON.stringify(fault)).not.toMatch(/hunter2|c0ffee|0ffee/);
  },
);
