import { describe, expect, it } from 'vitest';
import { parseEnvironmentFile } from '../../config/environment-file.ts';
import { setVariables } from './env-file-text.ts';

describe('setVariables', () => {
  it('sets, adds and removes variables, leaving other lines unchanged', () => {
    const before = '# mine\nexport PROXMOX_URL="https://a:8006"\n\nOTHER=1\nPROXMOX_TLS_FINGERPRINT=AA\n#PROXMOX_CA_FILE=x\n';
    expect(
      setVariables(before, { PROXMOX_URL: 'https://b:8006', PROXMOX_CA_FILE: '/ca.pem', PROXMOX_TLS_FINGERPRINT: undefined }),
    ).toBe('# mine\nexport PROXMOX_URL="https://b:8006"\n\nOTHER=1\n#PROXMOX_CA_FILE=x\nexport PROXMOX_CA_FILE=/ca.pem\n');
  });

  it.each([
    'export A=old # pve1\n',
    '\texport  A = old\t# it\'s "mine"  \n',
    'A="old" # "x"\r\nB=1\n',
    "A='old';\n",
    'B=1\rA=old\rC=2\r',
    'A=old',
  ])('changes only the value in %j', (text) => {
    expect(setVariables(text, { A: 'new' })).toBe(text.replace('old', 'new'));
  });

  it.each([
    ['PBS_URL=#a,https://b\n', { PBS_URL: 'https://c' }, 'PBS_URL=https://c #a,https://b\n'],
    ['PBS_URL=https://a#main server\n', { PBS_URL: 'https://c' }, 'PBS_URL=https://c #main server\n'],
    ['A= # later\n', { A: '1' }, 'A=1 # later\n'],
    ['A="x # y" # z\n', { A: '1' }, 'A="1" # z\n'],
    ['A=1 # z\n', { A: 'x y' }, "A='x y' # z\n"],
    ["A='1'\n", { A: "it's" }, 'A="it\'s"\n'],
    ['A="1"\n', { A: '$x' }, "A='$x'\n"],
    ['PBS_URL=https://a/#v1:0,https://b # both\n', { PBS_URL: 'https://c' }, 'PBS_URL=https://c # both\n'],
    ['A=1 # why\nB=2\n', { A: undefined }, '# why\nB=2\n'],
    ['A=1\r\nB=2', { C: '3' }, 'A=1\r\nB=2\r\nC=3\r\n'],
    ['export PBS_CA_FILE=a\n', { PBS_CA_FILE: undefined, PBS_TLS_FINGERPRINT: 'AA' }, 'export PBS_TLS_FINGERPRINT=AA\n'],
  ])('%j with %j becomes %j', (text, values, expected) => {
    expect(setVariables(text, values)).toBe(expected);
  });

  it('removes duplicate lines for a variable', () => {
    expect(setVariables('A=1\nB=2\nA=3\n', { A: '4' })).toBe('B=2\nA=4\n');
  });

  it('fills an empty file, and changes nothing the second time', () => {
    const once = setVariables('', { A: '1' });
    expect(once).toBe('A=1\n');
    expect(setVariables(once, { A: '1' })).toBe(once);
  });

  it.each([
    'plain',
    '/with blank/ca.pem',
    'C:\\Users\\a b\\ca.pem',
    'C:\\new\\ca.pem',
    'a#b',
    `it's`,
    `a'b"c`,
    'x=y',
    "~/it's a #1.pem",
  ])('round-trips %j', (value) => {
    expect(parseEnvironmentFile(setVariables('', { PROXMOX_CA_FILE: value })).value?.env).toEqual({ PROXMOX_CA_FILE: value });
  });

  it('rejects values that the format cannot represent', () => {
    expect(() => setVariables('', { A: '\'"`' })).toThrow(TypeError);
    expect(() => setVariables('', { A: 'a\nB=1' })).toThrow(TypeError);
  });
});
