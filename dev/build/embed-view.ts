import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { transform } from 'lightningcss';
import { build, type OutputChunk, type Plugin } from 'rolldown';

const NAME = 'embedded-view';
/** d3 calls these as it loads, for every interval and search that it offers. They only return functions. */
const D3_FACTORIES = ['bisector', 'ticker', 'timeInterval', 'timeWeekday', 'utcWeekday'];
const folder = join(import.meta.dirname, '..', '..', 'src', 'view');

interface BundledView {
  readonly script: string;
  /** The script of a saved report. */
  readonly savedScript: string;
  readonly style: string;
  /** The files that the script was made from. */
  readonly moduleIds: readonly string[];
}

async function bundle(entry: string): Promise<OutputChunk> {
  const { output } = await build({
    input: join(folder, 'browser', entry),
    platform: 'browser',
    external: /^node:/,
    write: false,
    // The view shares formatting modules with the tools; tree-shaking must remove their Node.js-only parts, and what d3 has besides.
    treeshake: { moduleSideEffects: false, propertyReadSideEffects: false, manualPureFunctions: D3_FACTORIES },
    output: { format: 'iife', minify: true },
  });
  return output[0];
}

/** The view's minified scripts and stylesheet. */
export async function bundleView(): Promise<BundledView> {
  const [live, saved] = await Promise.all([bundle('main.ts'), bundle('saved.ts')]);
  const file = join(folder, 'view.css');
  const style = transform({ filename: file, code: readFileSync(file), minify: true }).code.toString();
  return { script: live.code.trim(), savedScript: saved.code.trim(), style, moduleIds: live.moduleIds };
}

/** Embeds them in the bundle as strings. */
export function embedView(): Plugin {
  return {
    name: NAME,
    resolveId: (id) => (id === NAME ? `\0${NAME}` : undefined),
    async load(id) {
      if (id !== `\0${NAME}`) return undefined;
      const { moduleIds, ...texts } = await bundleView();
      const code = `export const { script, savedScript, style } = ${JSON.stringify(texts)};\n`;
      // For the list of licences, which can't see into a string.
      return { code, meta: { embeddedIds: moduleIds } };
    },
  };
}
