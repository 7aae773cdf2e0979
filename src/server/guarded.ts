import { ProtocolError, ProtocolErrorCode } from '@modelcontextprotocol/server';

const MAX_CHARS = 1_000;

/**
 * Runs a handler. Errors that aren't meant for the client become an internal error: their message could contain anything, so it
 * goes only to the log.
 */
export async function guarded<T>(handle: () => Promise<T>): Promise<T> {
  try {
    return await handle();
  } catch (thrown) {
    if (thrown instanceof ProtocolError) throw thrown;
    const [{ toApiError }, { renderError }] = await Promise.all([
      import('../api/errors.ts'),
      import('../answer/render-error.ts'),
    ]);
    const error = toApiError(thrown);
    const code = error.kind === 'bad-argument' ? ProtocolErrorCode.InvalidParams : ProtocolErrorCode.InternalError;
    throw new ProtocolError(code, renderError(error, { maxChars: MAX_CHARS }));
  }
}
