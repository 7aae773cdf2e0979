/** What the daily report says of a wrong clock while the nodes that can be read have no majority. */
import { expect, test } from 'vitest';
import { DAY } from '../../support/home-lab.ts';
import { ReplicatedLab } from '../../support/replicated-lab.ts';

const WRONG = { ahead: 540 };
const TIE = { ahead: 540, off: ['pve3'] };

/** Each morning gives how far pve2's clock is ahead, and the nodes that are off. Returns the later mornings' news of clocks. */
async function newsOver(...mornings) {
  const lab = new ReplicatedLab(['pve1', 'pve2', 'pve3']);
  const news = [];
  for (const { ahead = 0, off = [] } of mornings) {
    lab.responses['/nodes/{node}/time'] = ({ node }) => ({ timezone: 'UTC', time: lab.now + (node === 'pve2' ? ahead : 0) });
    lab.offlineNodes = off;
    const { changes } = await lab.report();
    news.push(changes.filter((line) => /N11/.test(line) && !/^(unchecked|held_back)/.test(line)));
    lab.pass(DAY);
  }
  return news.slice(1);
}

test("a tie is no news while a node's own alarm can't be checked, however long that lasts", async () => {
  expect(await newsOver(WRONG, TIE, TIE, TIE, WRONG, {})).toEqual([[], [], [], [], ['resolved N11 pve2']]);
});

test('a tie is news if no clock was known to be wrong, and is resolved by a repair', async () => {
  expect(await newsOver({}, TIE, { off: ['pve3'] })).toEqual([['new N11 cluster'], ['resolved N11 cluster']]);
});

test("a tie isn't resolved by learning whose clock is wrong", async () => {
  expect(await newsOver(TIE, WRONG, {})).toEqual([['new N11 pve2'], ['resolved N11 cluster', 'resolved N11 pve2']]);
});

test("a tie isn't resolved because the wrong node is off too", async () => {
  expect(await newsOver(TIE, { ...TIE, off: ['pve2', 'pve3'] })).toEqual([[]]);
});
