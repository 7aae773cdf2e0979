import { afterEach, describe, expect, it, vi } from 'vitest';
import { expectInternalError } from '../../test/support/internal-errors.ts';
import { ApiError } from '../api/errors.ts';
import { renderError } from './render-error.ts';

const render = (thrown: unknown) => renderError(thrown, { maxChars: 1000 });

afterEach(() => vi.restoreAllMocks());

describe('renderError', () => {
  it('says what happened, why, and what to do next', () => {
    const error = new ApiError('forbidden', 'the token may not read the configuration of guest 100', {
      needs: { privilege: 'VM.Audit', path: '/vms/100' },
      hint: 'Grant PVEAuditor on /vms.',
    });
    expect(render(error)).toMatchInlineSnapshot(`
      "Error (forbidden): the token may not read the configuration of guest 100
      Needs: VM.Audit on /vms/100
      Next: Grant PVEAuditor on /vms."
    `);
  });

  it('adds a next step if the error has none', () => {
    expect(render(new ApiError('not-found', 'no guest 999'))).toMatchInlineSnapshot(`
      "Error (not-found): no guest 999
      Next: Use search_inventory to find what exists."
    `);
    expect(render(new ApiError('cancelled', 'the call was cancelled'))).toMatchInlineSnapshot(
      `"Error (cancelled): the call was cancelled"`,
    );
  });

  it('reports an internal error without revealing its message', () => {
    expectInternalError(/Cannot find module/);
    vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    expect(render(new TypeError("Cannot find module '/srv/app/dist/chunk-a1.mjs'"))).toMatchInlineSnapshot(`
      "Error (internal): Internal error in mcp-proxmox. Please report it.
      Next: Other tools may still work; the details are in this server's log."
    `);
  });

  it.each([['a text'], [undefined], [null], [{ strange: true }]])('accepts any thrown value: %j', (thrown) => {
    expectInternalError(/^thrown: /);
    vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    expect(render(thrown)).toMatch(/^Error \(internal\): /);
  });

  it('stays within three lines and the length limit', () => {
    const long = 'long words\n'.repeat(3000);
    for (const detail of [
      {},
      { needs: { privilege: long, path: '/' } },
      { hint: long },
      { needs: { privilege: long, path: '/' }, hint: long },
    ]) {
      const text = render(new ApiError('upstream', long, detail));
      expect(text.length).toBeLessThanOrEqual(1000);
      expect(text.split('\n').length).toBeLessThanOrEqual(3);
      expect(text).toMatch(/^Error \(upstream\): long words/);
    }
    expect(renderError(new ApiError('upstream', long), { maxChars: 50 }).length).toBeLessThanOrEqual(50);
  });
});
