import { expect, test } from 'vitest';
import { nameExplainedPlaces } from './compare-visibility.ts';

const PLACES = [{ node: 'n1' }, { node: 'n2', storage: 'nas' }, { storage: 'usb' }, { vmid: 100 }, { server: 'pbs' }];

test.each([
  [{ node: 'n1' }, ['node n1']],
  [{ node: 'n1', storage: 'nas' }, ['storage nas on n2']],
  [{ vmid: 100 }, ['guest 100']],
  [{ server: 'pbs' }, ['backup server pbs']],
  [{}, []],
])('an explained gap at %j excuses only %j', (where, names) => {
  expect(nameExplainedPlaces(PLACES, [where])).toEqual(names);
});
