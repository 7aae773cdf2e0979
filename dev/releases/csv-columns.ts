import { renderTables } from '../../src/answer/render-tables.ts';
import { NO_GAPS } from '../../src/api/reading.ts';
import { catalog } from '../../src/tools/catalog.ts';

/** The header of every table that `call --output csv` can write, by tool and table. No program lists them, so this reads the source. */
export function csvColumns(): Record<string, string> {
  const headers = catalog.flatMap(({ name: tool, output }) => {
    const sections = Object.fromEntries(Object.entries(output).map(([name, { form }]) => [name, form === 'table' ? [] : {}]));
    const answer = { headline: '', sections, gaps: NO_GAPS };
    const { tables } = renderTables(output, answer, { cursorFor: () => '' });
    return tables.map(({ name, keys }) => [`${tool} ${name}`, keys.join()]);
  });
  return Object.fromEntries(headers);
}
