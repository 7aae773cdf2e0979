import { afterEach, beforeEach, expect, type MockInstance, test, vi } from 'vitest';
import { expectInternalError } from '../../test/support/internal-errors.ts';
import { stubCall } from '../../test/support/stub-call.ts';
import { attempt } from './attempt.ts';
import { ApiError, endsCall, toApiError } from './errors.ts';

let stderr: MockInstance<typeof process.stderr.write>;
beforeEach(() => {
  stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
});
afterEach(() => {
  vi.restoreAllMocks();
});
const written = (): string => stderr.mock.calls.map(([text]) => String(text)).join('');

test("an API error message is passed through unchanged and isn't reported as a bug", () => {
  const error = new ApiError('forbidden', 'no', { needs: { privilege: 'VM.Audit', path: '/vms/1' } });
  expect(toApiError(error, 'guest 1')).toBe(error);
  expect(written()).toBe('');
});

test('a bug in a reader is reported as a generic problem, and its message is logged once with secrets redacted', async () => {
  expectInternalError(/undefined is not iterable/);
  const fault = new TypeError('undefined is not iterable, PVEAPIToken=a@pve!b=99999999-0000-4000-8000-000000000000');
  const read = () =>
    attempt({ node: 'pve1', vmid: 100 }, async () => {
      throw fault;
    });
  expect(await read()).toEqual({
    data: undefined,
    omissions: [],
    hidden: [],
    problems: [
      {
        where: { node: 'pve1', vmid: 100 },
        kind: 'internal',
        message: 'Internal error in mcp-proxmox while reading guest 100, node pve1. Please report it.',
        needs: undefined,
      },
    ],
  });
  await read();
  expect(written()).toContain('undefined is not iterable');
  expect(written()).toContain('errors.test.ts');
  expect(written()).not.toContain('99999999');
  expect(stderr).toHaveBeenCalledOnce();
});

test("the error for a request that can't be sent mentions what was requested", async () => {
  expectInternalError(/no stubbed answer/);
  const call = stubCall(() => undefined);
  await expect(call.get('/cluster/resources', {})).rejects.toMatchObject({
    kind: 'internal',
    message: 'Internal error in mcp-proxmox while reading /cluster/resources. Please report it.',
  });
});

test.each([
  ['cancelled', true],
  ['unauthenticated', true],
  ['forbidden', false],
  ['timeout', false],
] as const)('whether an error of the kind %s ends the whole call: %s', (kind, expected) => {
  expect(endsCall(new ApiError(kind, 'It failed.'))).toBe(expected);
});
