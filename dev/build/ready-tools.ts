import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { Plugin } from 'rolldown';
import { describeTool } from '../../src/server/list-tools.ts';
import { catalog } from '../../src/tools/catalog.ts';
import { slashed } from './slashed.ts';

const GENERATED: readonly { readonly file: string; readonly code: (id: string) => string }[] = [
  { file: 'src/server/ready-tools.ts', code: toolList },
  { file: 'src/server/tool-index.ts', code: (id) => toolIndex(resolve(dirname(id), '../tools/catalog.ts')) },
];

const isModule = (id: string, file: string): boolean => slashed(id).endsWith(`/${file}`);

/** Generates two modules from the catalogue, so that the server can list its tools and run one without loading them all. */
export function readyTools(): Plugin {
  return {
    name: 'ready-tools',
    load: (id) => GENERATED.find(({ file }) => isModule(id, file))?.code(id),
    generateBundle() {
      const ids = [...this.getModuleIds()];
      const missing = GENERATED.find(({ file }) => !ids.some((id) => isModule(id, file)));
      if (missing !== undefined) throw new Error(`${missing.file} was not generated`);
    },
  };
}

function toolList(): string {
  const tools = catalog.map((tool) => ({ toolset: tool.toolset, listed: describeTool(tool, false) }));
  // Parsing JSON is faster than evaluating the same data as code.
  return `export const READY_TOOLS = JSON.parse(${JSON.stringify(JSON.stringify(tools))});`;
}

function toolIndex(catalogFile: string): string {
  const source = readFileSync(catalogFile, 'utf8');
  const imports = [...source.matchAll(/^import \{ (\w+) \} from '(.+)';/gm)];
  const entries = catalog.map(({ name, toolset }) => {
    const fileName = `${name.replaceAll('_', '-')}.ts`;
    const [, exported, path] = imports.find((found) => found[2]?.endsWith(`/${fileName}`)) ?? [];
    if (path === undefined || !source.includes(`  ${exported},`))
      throw new Error(
        `src/tools/catalog.ts must import ${name}, and nothing else, from a file named ${fileName}, and list it as it is`,
      );
    const file = JSON.stringify(resolve(dirname(catalogFile), path));
    return `{ name: '${name}', toolset: '${toolset}', load: () => import(${file}).then(({ ${exported} }) => ${exported}) }`;
  });
  return `export const TOOL_INDEX = [${entries.join(',\n')}];`;
}
