import { expect, it } from 'vitest';
import { progressLine } from './progress.ts';

function record(isTTY: boolean) {
  let time = 0;
  const parts: string[] = [];
  const screen = { isTTY, write: (part: string) => parts.push(part) };
  const wait = (ms: number): void => {
    time += ms;
  };
  return { line: progressLine(screen, () => time), wait, text: () => parts.join('') };
}

it('shows nothing at first, then updates one line every half second, and clears it', () => {
  const { line, wait, text } = record(true);
  line.report(1, 5);
  expect(text()).toBe('');
  wait(1_000);
  line.report(2, 5);
  line.report(3, 5);
  wait(500);
  line.report(4, 5);
  wait(500);
  line.report(5, 5);
  line.end();
  expect(text()).toBe('\r\u001b[K2 of 5 read\r\u001b[K4 of 5 read\r\u001b[K');
});

it('prints nothing without a terminal', () => {
  const { line, wait, text } = record(false);
  wait(1_000);
  line.report(1, 3);
  line.end();
  expect(text()).toBe('');
});
