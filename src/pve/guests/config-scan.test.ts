import { expect, test } from 'vitest';
import { guest } from '../../../test/support/health-facts.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { ApiError } from '../../api/errors.ts';
import { readCurrentConfigs } from './config-scan.ts';

test("a configuration that can't be read is reported, and the others are returned", async () => {
  const call = stubCall((_, { vmid }) => (vmid === 101 ? new ApiError('upstream', 'Broken.') : { cores: 1 }));
  const { data, problems } = await readCurrentConfigs(call, [guest(100), guest(101)]);
  expect(data.map((each) => each.guest.vmid)).toEqual([100]);
  expect(problems).toMatchObject([{ where: { vmid: 101 } }]);
});
