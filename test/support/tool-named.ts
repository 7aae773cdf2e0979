import type { Tool } from '../../src/toolkit/define-tool.ts';
import { catalog } from '../../src/tools/catalog.ts';

export function toolNamed(name: string): Tool {
  const tool = catalog.find((t) => t.name === name);
  if (tool === undefined) throw new Error(`no tool ${name}`);
  return tool;
}
