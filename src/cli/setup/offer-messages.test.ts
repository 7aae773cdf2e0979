import { existsSync, mkdtempSync, readdirSync, readFileSync, readlinkSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { Cancelled } from './dialog.ts';
import { offerMessages, wantsDailyReport } from './offer-messages.ts';

const ADDRESS = 'http://127.0.0.1:2586/lab';
const RECORD = 'fs.writeFileSync("ran", process.argv.slice(1).join(" "))';
const isWindows = process.platform === 'win32';

/** The job only records that it ran. An undefined answer is Enter, and after the last one the user cancels. */
function dialogue(answers: unknown[], more = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'messages-'));
  const addressFile = join(folder, 'address');
  const answer = async () => {
    if (answers.length === 0) throw new Cancelled();
    return answers.shift();
  };
  const confirm = async (_: string, yes = true) => (await answer()) ?? yes;
  const ui = { info: vi.fn(), success: vi.fn(), error: vi.fn(), show: vi.fn(), text: answer, warn: vi.fn(), confirm };
  const job = { command: process.execPath, args: ['-e', RECORD, 'report'], folder, addressFile, hasCurl: true, ...more };
  const files = () => Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]));
  return { ui, addressFile, files, run: async () => (await wantsDailyReport(ui, job)) && offerMessages(ui, job) };
}

test.each([
  [[false], {}],
  [[undefined, ADDRESS, true], {}],
  [[true], {}],
  [[true, ADDRESS, undefined], { address: `url = ${ADDRESS}\nlocation\nmax-redirs = 0\n` }],
  [[true, ADDRESS, true], { address: `url = ${ADDRESS}\nlocation\nmax-redirs = 0\n`, ran: 'report --test' }],
])('saves and sends only what the answers %j ask for', async (answers, expected) => {
  const { run, files } = dialogue(answers);
  expect([await run(), files()]).toEqual(['ran' in expected, expected]);
});

test('if the user wants messages but gives no address, the lines to save by hand are shown', async () => {
  const { run, ui, addressFile } = dialogue([true]);
  await run();
  expect(ui.show.mock.calls).toEqual([
    [expect.stringContaining(addressFile), [expect.stringMatching(/^url = .*-[\da-f]{16}$/), 'location', 'max-redirs = 0']],
  ]);
});

test('the suggested topic is shown, and saved in a private file', async () => {
  const { run, files, ui, addressFile } = dialogue([true, '', false]);
  await run();
  const [, [topic]] = ui.show.mock.calls[0];
  expect(topic).toMatch(/^proxmox-[\da-f]{16}$/);
  expect(files()).toEqual({ address: `url = https://ntfy.sh/${topic}\nlocation\nmax-redirs = 0\n` });
  if (!isWindows) expect(statSync(addressFile).mode & 0o777).toBe(0o600);
});

test.each([
  [true, { ran: 'report --test' }],
  [false, {}],
])('a saved address is left alone, and tested: %s', async (answer, expected) => {
  const { run, files, addressFile } = dialogue([answer]);
  writeFileSync(addressFile, 'mine');
  await run();
  expect(files()).toEqual({ address: 'mine', ...expected });
});

test('an address that is saved during the questions is left alone', async () => {
  const { run, files, addressFile, ui } = dialogue([true, ADDRESS, true]);
  ui.info.mockImplementation(() => writeFileSync(addressFile, 'mine'));
  await run();
  expect([files(), ui.error.mock.calls.length]).toEqual([{ address: 'mine' }, 1]);
});

test.skipIf(isWindows)('a link to a missing file is left alone', async () => {
  const { run, addressFile, ui } = dialogue([true, ADDRESS, true]);
  symlinkSync('away', addressFile);
  await run();
  expect([readlinkSync(addressFile), ui.error.mock.calls.length]).toEqual(['away', 1]);
});

test.each([{ args: ['-e', 'process.exit(1)', '--'] }, { command: 'no-such-node' }])(
  'a failed test is reported, and the address stays: %j',
  async (job) => {
    const { run, addressFile, ui } = dialogue([true, ADDRESS, true], job);
    expect([await run(), existsSync(addressFile), ui.error.mock.calls.length]).toEqual([false, true, 1]);
  },
);

test('without curl, the address is saved and no test is run', async () => {
  const { run, files, ui } = dialogue([true, ADDRESS, true], { hasCurl: false });
  await run();
  expect([Object.keys(files()), ui.warn.mock.calls.length]).toEqual([['address'], 1]);
});

test('the question says how often the cluster is checked', async () => {
  const { run, ui } = dialogue([false]);
  const confirm = vi.spyOn(ui, 'confirm');
  await run();
  expect(confirm).toHaveBeenCalledWith(expect.stringMatching(/daily.*6:00/), false);
});
