import { expect, test } from 'vitest';
import { rows } from '../../../src/view/answers.ts';
import { HomeLab } from '../../support/home-lab.ts';

test.each([{ content: 'rootdir' }, { disable: 1 }])(
  "a stopped guest's summary names its unusable storage once: %j",
  async (change) => {
    const lab = new HomeLab();
    Object.assign(lab.storages[1], change);
    lab.addGuest(100, { status: 'stopped' });
    const { viewData } = await lab.ask('get_guest', { vmid: 100 });
    expect(rows(viewData, 'findings')).toContainEqual(expect.objectContaining({ id: 'PVE-G24' }));
    expect(viewData.summary.match(/\bis on\b/g)).toHaveLength(1);
  },
);
