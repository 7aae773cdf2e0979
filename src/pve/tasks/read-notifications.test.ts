import { expect, test } from 'vitest';
import { parseDestinations, parseMatchers, parseTargets } from '../tasks/read-notifications.ts';

test('targets are enabled by default, and have a destination if known', () => {
  const places = new Map([['relay', 'smtp.example']]);
  const targets = parseTargets(
    [{ name: 'relay', type: 'smtp' }, { name: 'chat', disable: true, type: 'webhook' }, { type: 'x' }, 0],
    places,
  );
  expect(targets.map((t) => [t.name, t.enabled, t.destination])).toEqual([
    ['chat', false, undefined],
    ['relay', true, 'smtp.example'],
  ]);
  expect(() => parseTargets(null, places)).toThrow('not a list');
});

test('parses any number of conditions, and accepts a string instead of a list', () => {
  const [all, some] = parseMatchers([
    {
      name: 'b',
      target: ['chat', 'phone'],
      'match-field': ['exact:type=vzdump'],
      'match-severity': 'error,warning',
      'invert-match': 1,
    },
    { name: 'a' },
  ]);
  expect(all).toMatchObject({ name: 'a', when: { kind: 'constant', matches: true }, targets: [], enabled: true });
  expect(some).toMatchObject({
    when: {
      kind: 'not',
      part: {
        kind: 'all-of',
        parts: [
          { kind: 'severity', value: 'error,warning' },
          { kind: 'field', value: 'exact:type=vzdump' },
        ],
      },
    },
    targets: ['chat', 'phone'],
  });
});

test('a destination shows only server and recipients', () => {
  const places = parseDestinations([
    { name: 'relay', server: 'smtp.example', mailto: ['ops@example.com'], 'mailto-user': 'root@pam', username: 'u' },
    { name: 'silent' },
    { server: 'nameless' },
  ]);
  expect([...places]).toEqual([['relay', 'smtp.example to ops@example.com, root@pam']]);
});
