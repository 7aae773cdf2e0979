import { isCursorLine, isGapLine } from '../answer/text-lines.ts';
import { alignColumns, clip } from './terminal.ts';

const MAX_CELL = 32;

/** Aligns consecutive tab-separated rows in columns. */
export function columnsOf(text: string): readonly string[] {
  const lines: string[] = [];
  let block: string[][] = [];
  const flush = (): void => {
    lines.push(...alignColumns(block, MAX_CELL));
    block = [];
  };
  for (const line of text.split('\n')) {
    if (line.includes('\t')) {
      block.push(line.split('\t'));
    } else {
      flush();
      lines.push(line);
    }
  }
  flush();
  return lines;
}

/**
 * Formats an answer for a terminal: aligns columns and truncates long lines. After `maxLines`, only the lines about missing
 * data are shown.
 */
export function answerForTerminal(text: string, width: number, maxLines: number | undefined): readonly string[] {
  // Drop the cursor line, which is only useful to a model. Terminal users have --full.
  const lines = columnsOf(text).filter((line) => !isCursorLine(line));
  const shown = maxLines === undefined || lines.length <= maxLines ? lines : shorten(lines, maxLines);
  return shown.map((line) => clip(line, width));
}

function shorten(lines: readonly string[], maxLines: number): readonly string[] {
  const head = lines.slice(0, maxLines);
  const rest = lines.slice(maxLines);
  const remarks = rest.filter(isGapLine);
  const left = rest.length - remarks.length;
  return [...head, ...(left === 0 ? [] : [`... ${left} more lines`]), ...remarks];
}

/** Formats a tool call: `list_guests status=running fields=vmid,name`. */
export function callText(tool: string, args: Readonly<Record<string, unknown>>): string {
  const words = Object.entries(args).map(([key, value]) => `${key}=${Array.isArray(value) ? value.join(',') : String(value)}`);
  return [tool, ...words].join(' ');
}

/** Estimates the token count at four characters per token, which is about right for English and numbers. */
export function tokensOf(text: string): number {
  return Math.ceil(text.length / 4);
}
