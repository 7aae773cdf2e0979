import { expect, test } from 'vitest';
import { listReasonsAgainst } from './reboot-reasons.ts';

const LISTS =
  'steps findings lostStorages stalled reversedJobs leavingNodes neededSilentNodes transfers poolFaults writeStops unread';
const HARMLESS = { ...Object.fromEntries(LISTS.split(' ').map((name) => [name, []])), model: { facts: { allGuests: true } } };
const step = (more) => ({ guest: { vmid: 100, status: 'running' }, action: 'shut down', obstacles: [], ...more });

test.each([
  ['nothing', {}, []],
  ['a token that sees only some guests', { model: { facts: { allGuests: false } } }, [['guests are hidden', false]]],
  ['unknown votes', { quorum: 'unknown' }, [['quorum is unknown', false]]],
  [
    "a move by HA that can't be judged",
    { steps: [step({ action: "can't tell", isHaActing: true })] },
    [['HA is unpredictable', false]],
  ],
  ["a move by hand that can't be judged", { steps: [step({ action: "can't tell", isHaActing: false })] }, []],
  [
    'a running transfer, and a guest that stays off',
    { transfers: [{}], steps: [step({ staysOff: 'not set to start at boot' })] },
    [
      ['guests stay off', true],
      ['transfers run', false],
    ],
  ],
])('the reasons against a reboot with %s', (_, effects, expected) => {
  expect(listReasonsAgainst({ ...HARMLESS, ...effects }).map(({ kind, isCertain }) => [kind, isCertain])).toEqual(expected);
});
