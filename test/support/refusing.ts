import type { Session } from '../../src/api/session.ts';

/** A session whose server answers one endpoint with 403, although the token's privileges are as before. */
export function refusing(session: Session, endpoint: string, reason: string): Session {
  const response = { status: 403, reason, body: '', host: 'server', serverTime: undefined };
  return {
    ...session,
    async get(path, params, query, requester) {
      if (path === endpoint) throw session.product.toError({ path, params }, response, undefined);
      return session.get(path, params, query, requester);
    },
  };
}
