import { expect, test } from 'vitest';
import { withAgeNote } from './old-data.ts';

const read = (what: string, at: number, isError = false) => ({ what, at, params: {}, isError });

test('the note names errors first, and then the data with the most responses', () => {
  const oldData = [read('a', 0), read('b', 0), read('c', 5_000), read('c', 0), read('agents', 0, true), read('SMART', -90_000)];
  expect(withAgeNote({}, oldData, 30_000).notes).toEqual([
    expect.stringMatching(/: agents, c, a and (?:b|1 more) up to 30 s ago; SMART up to 2 min ago/),
  ]);
});

test('a kind of data is named once, with the age of its oldest response', () => {
  const [note] = withAgeNote({}, [read('disks', 0), read('guests', 0), read('disks', -90_000)], 30_000).notes;
  expect(note.match(/disks|guests|\d+ \w+/g)).toEqual(['disks', '2 min', 'guests', '30 s']);
});

test('every shorter version of an answer keeps the note', () => {
  const answer = { notes: ['own'], shorterVersions: () => [{ notes: [] }, {}] };
  const { notes, shorterVersions } = withAgeNote(answer, [read('a', 0)], 30_000);
  expect([...shorterVersions()].map((version) => version.notes)).toEqual([[notes[0]], notes]);
});
