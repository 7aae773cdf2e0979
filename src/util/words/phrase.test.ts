import { describe, expect, it, onTestFinished } from 'vitest';
import { ANYWHERE, setInvocation } from './own-command.ts';
import { type CallArguments, suggestCall } from './phrase.ts';

describe('suggestCall', () => {
  it.each<[CallArguments, string]>([
    [{ vmid: 100, deep: true, user: 'root@pam' }, 'tool vmid=100 deep=true user=root@pam helps'],
    [{ node: undefined, where: [] }, 'tool helps'],
    [{ user: 'ci@pve!deploy', grep: '*' }, "tool user='ci@pve!deploy' grep='*' helps"],
    [{ user: "o'brien$(id)@pve" }, String.raw`tool user='o'\''brien$(id)@pve' helps`],
    [{ where: ['memory>=16G', 'tag=db', 'os~centos|rocky'] }, "tool where='memory>=16G',tag=db,'os~centos|rocky' helps"],
  ])('quotes only what a shell would act on in %j', (args, expected) => {
    expect(String(suggestCall('tool', args, 'helps'))).toBe(expected);
  });

  it('uses the double quotes of cmd.exe and PowerShell on Windows', () => {
    setInvocation({ ...ANYWHERE, platform: 'win32' });
    onTestFinished(() => setInvocation(ANYWHERE));
    const call = suggestCall('tool', { user: 'root@pam', where: ['memory>=16G'], grep: '$(calc)&calc' });
    expect(String(call)).toBe('tool user=root@pam where="memory>=16G" grep="?(calc)&calc"');
  });

  it.each([
    ['HOST$@ad', "'HOST$@ad'"],
    ['"link down"', `'"link down"'`],
    ...["'", '’', '"', '|', '<', '>', '^'].map((mark) => [`$a${mark}b`, `"?a${mark === '"' ? '?' : mark}b"`]),
    ['$a%PATH%', '"?a?PATH?"'],
  ])('on Windows, keeps %s whole in single quotes if neither shell acts on it there', (grep, expected) => {
    setInvocation({ ...ANYWHERE, platform: 'win32' });
    onTestFinished(() => setInvocation(ANYWHERE));
    expect(String(suggestCall('tool', { grep }))).toBe(`tool grep=${expected}`);
  });
});
