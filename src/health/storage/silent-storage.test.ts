import { expect, test } from 'vitest';
import { findingsOf } from '../../../test/support/findings-of.ts';
import { storage } from '../../../test/support/health-facts.ts';

test("a finding that is on the node, because several storages are suspects, doesn't call the node a storage", () => {
  const findingFor = (...names: string[]) =>
    findingsOf('S20', { silentStorages: [{ node: 'n1', how: 'hangs', suspects: names.map((name) => storage(name)) }] })[0];
  expect(findingFor('a', 'b')).toMatchObject({ on: { name: 'n1' }, headline: "A storage on <label> doesn't answer" });
  expect(findingFor('a')).toMatchObject({ on: { name: 'a' }, headline: undefined });
});
