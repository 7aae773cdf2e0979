import { expect, test } from 'vitest';
import { problemFrom } from '../api/attempt.ts';
import { errorFromResponse } from '../pve/api/http-error.ts';
import { groupProblems, hiddenLines } from './gap-groups.ts';

function failure(where: { node: string; vmid?: number; storage?: string }, status: number, reason: string) {
  const response = { status, reason, body: '', contentType: '', serverTime: undefined, host: 'entry:8006' };
  return problemFrom(errorFromResponse('/nodes/{node}/status', where, response, undefined), where);
}

test("failures merge if the server's words differ only in their place", () => {
  const groups = groupProblems(
    [100, 101].map((vmid) => failure({ node: 'a.b', vmid }, 500, `unable to parse 'nodes/a.b/${vmid}.conf' at byte 1000`)),
  );
  expect(groups).toMatchObject([
    { message: "unable to parse 'nodes/a.b/<vmid>.conf' at byte 1000", places: [{ vmid: 100 }, { vmid: 101 }] },
  ]);
});

test('failures that differ in another number stay apart', () => {
  expect(groupProblems([1, 2].map((code) => failure({ node: `pve${code}` }, 500, `exit code ${code}`)))).toHaveLength(2);
});

test.each([
  ['a node named like one of our words', [{ node: 'reached' }, { node: 'pve2' }], 595],
  ['a guest numbered like the status', [500, 501].map((vmid) => ({ node: 'pve1', vmid })), 500],
])('%s merges with the others', (_, places, status) => {
  expect(groupProblems(places.map((where) => failure(where, status, '')))).toMatchObject([{ places: { length: 2 } }]);
});

test('a privilege that is missing in several places is named once', () => {
  const denied = [100, 101].map((vmid) =>
    failure({ node: 'pve1', vmid }, 403, `Permission check failed (/vms/${vmid}, VM.Audit)`),
  );
  expect(groupProblems(denied)).toMatchObject([{ needs: 'VM.Audit on /vms/<vmid>' }]);
});

test('data that needs two privileges is named once, and only a line with a risk says so', () => {
  const hidden = (what: string, privilege: string, allowsChanges: boolean) => ({ what, privilege, path: '/', allowsChanges });
  const lines = hiddenLines(
    [hidden('sizes', 'A', true), hidden('sizes', 'B', true), hidden('sizes', 'C', false), hidden('x', 'A', true)],
    400,
  );
  expect(lines).toEqual([
    'Hidden: sizes: needs A on /, and B on / (also allows changes)',
    'Hidden: sizes: needs C on /',
    'Hidden: x: needs A on / (also allows changes)',
  ]);
});
