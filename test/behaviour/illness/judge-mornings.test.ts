/** Plants faults in the data that a report read during an illness. The judge must pass the true data, and fail each fault. */
import { expect, test } from 'vitest';
import { CHECK } from '../../../src/findings/check-ids.ts';
import { createMorningsJudge, readReport } from './judge-mornings.ts';
import { recorded } from './scenes.ts';

const scene = recorded('garage');
const illness = { kind: 'fails', endpoint: '/nodes/{node}/apt/versions' };
const [usual, ill] = [await readReport(scene), await readReport(scene, illness)];
const fullStorage = ill.result.checked.findings.find(({ check }) => check === CHECK.storageFull);
const others = ill.result.checked.findings.filter((finding) => finding !== fullStorage);

async function faultsOf(result) {
  const judge = await createMorningsJudge(scene, usual.result, async () => ({ ...ill, result }));
  return judge(illness);
}

const withFindings = (findings) => ({ ...ill.result, checked: { ...ill.result.checked, findings } });

test('the true data passes', async () => {
  expect(ill.answered.length).toBeLessThan(usual.answered.length);
  expect(await faultsOf(ill.result)).toEqual([]);
});

test('an invented alarm fails', async () => {
  const faults = await faultsOf(withFindings([...others, fullStorage, { ...fullStorage, on: 'lab1/other' }]));
  expect(faults).toContainEqual(expect.stringContaining(`morning 1: new critical ${CHECK.storageFull} lab1/other`));
});

test('a real alarm that is held back fails', async () => {
  const faults = await faultsOf(withFindings([...others, { ...fullStorage, isBeingFixed: true }]));
  expect(faults).toContain(`holds back critical ${CHECK.storageFull} ${fullStorage.on}`);
});

test('a report that is lost although the inventory was read fails', async () => {
  expect(await faultsOf({ error: 'it broke' })).toEqual(['no report: it broke']);
});
