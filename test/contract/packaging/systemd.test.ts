import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { invocationOf, thisInstallation } from '../../../src/cli/installation.ts';

/** Returns each key's values, in the order of the file. */
function readUnit(name: string): Record<string, string[]> {
  const unit: Record<string, string[]> = {};
  for (const [, key = '', value = ''] of readFileSync(`packaging/systemd/${name}`, 'utf8').matchAll(/^(\w+)=(.*)$/gm))
    unit[key] = [...(unit[key] ?? []), value];
  return unit;
}

const service = readUnit('mcp-proxmox.service');
const report = readUnit('mcp-proxmox-report.service');

/** The keys that say what a unit runs, and when. Only these can differ between the two. */
const OWN_KEY = /^(?:Description|Type|ExecStart|Environment(?:File)?|LoadCredential|Restart(?:Sec)?|TimeoutStartSec|WantedBy)$/;

describe.each(Object.entries({ service, report }))("the %s's unit", (_name, unit) => {
  it('has the shared user and state folder, so that hanging requests are counted together', () => {
    expect(unit).toMatchObject({ User: ['mcp-proxmox'], StateDirectory: ['mcp-proxmox'], StateDirectoryMode: ['0700'] });
  });

  it('has no privileges, and can change nothing else', () => {
    expect(unit).toMatchObject({
      DynamicUser: ['yes'],
      NoNewPrivileges: ['yes'],
      CapabilityBoundingSet: [''],
      ProtectSystem: ['strict'],
      ProtectHome: ['yes'],
      SystemCallFilter: ['@system-service', '~@privileged @resources'],
    });
  });

  it('reads the settings and accepted findings from /etc/mcp-proxmox', () => {
    expect(unit['LoadCredential']).toContain('proxmox.env:/etc/mcp-proxmox/proxmox.env');
    expect(unit['ExecStart']).toEqual([expect.stringMatching(/ --settings \$\{CREDENTIALS_DIRECTORY\}\/proxmox\.env/)]);
    expect(unit['Environment']).toContain('PROXMOX_ACCEPTED_FILE=/etc/mcp-proxmox/proxmox.accepted.json');
  });
});

it('the report has all the hardening of the service, and depends on nothing more', () => {
  const sharedEntries = (unit: typeof service) => Object.entries(unit).filter(([key]) => !OWN_KEY.test(key));
  expect(sharedEntries(report)).toEqual(sharedEntries(service));
});

it('the report compares with the page that it last wrote to the state folder', () => {
  const pages = report['ExecStart']?.[0]?.match(/(?<=--(?:out|previous) )\S+/g);
  expect(pages).toEqual(['%S/mcp-proxmox/proxmox.html', '%S/mcp-proxmox/proxmox.html']);
});

it("the manual's test reaches the report, and keeps the flags of a drop-in", () => {
  const manual = readFileSync('docs/service.md', 'utf8');
  const [, testVariable, file] = /^echo (\w+)=--test > (\S+)$/m.exec(manual) ?? [];
  const [, flagsVariable] = /Environment=(\w+)=--json/.exec(manual) ?? [];
  expect(report['EnvironmentFile']).toEqual([`-${file}`]);
  expect(testVariable).not.toBe(flagsVariable);
  expect(report['ExecStart']?.[0]?.match(/(?<= \$)\w+/g)).toEqual([flagsVariable, testVariable]);
});

it.skipIf(process.platform === 'win32')("the report's commands name the settings file, not systemd's short-lived copy", () => {
  const [name, original] = report['LoadCredential']?.[0]?.split(':') ?? [];
  const argv = ['report', '--settings', `/run/credentials/mcp-proxmox-report.service/${name}`];
  expect(invocationOf(thisInstallation(), argv).settingsFlags).toEqual(['--settings', original]);
});

it('the report sends with the private curl file, and ends if it is stuck', () => {
  expect(report['LoadCredential']).toContain('curl:/etc/mcp-proxmox/mcp-proxmox.curl');
  expect(report['Environment']).toContainEqual(expect.stringMatching(/^'SEND=curl -fsS -K %d\/curl /));
  expect(report).toMatchObject({ ExecStart: [expect.stringMatching(/ --send \$\{SEND\}/)], TimeoutStartSec: ['2h'] });
});

it('the timer runs daily, and makes up for a missed run', () => {
  const timer = readUnit('mcp-proxmox-report.timer');
  expect(timer).toMatchObject({ OnCalendar: ['06:00'], Persistent: ['true'], WantedBy: ['timers.target'] });
});

it.each(['SETUP.md', 'docs/service.md', 'docs/upgrade.md'])(
  '%s links the command to the clone, so that an upgrade reaches it',
  (page) => {
    const lines = readFileSync(page, 'utf8').match(/npm install --global[^`\n]*/g);
    expect(lines?.filter((line) => !line.includes('--install-links=false'))).toEqual([]);
  },
);
