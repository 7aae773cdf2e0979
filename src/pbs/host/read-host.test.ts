import { expect, test } from 'vitest';
import { readerOn, serverWithNas } from '../../../test/support/server-with-nas.ts';
import { readHost } from './read-host.ts';

test("both dates of the server's certificate come from the connection", async () => {
  const call = readerOn(serverWithNas().newSession());
  const get = async (...args) => ({ ...(await call.get(...args)), certificate: { notBefore: 100, notAfter: 900 } });
  const { data } = await readHost({ ...call, get });
  expect(data).toMatchObject({ certificateValidFrom: 100, certificateExpires: 900 });
});
