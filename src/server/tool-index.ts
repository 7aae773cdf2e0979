import type { Tool } from '../toolkit/define-tool.ts';
import { catalog } from '../tools/catalog.ts';

interface IndexedTool extends Pick<Tool, 'name' | 'toolset'> {
  load(): Promise<Tool>;
}

/**
 * Every tool's name and toolset, with a function that loads it. In the built program, dev/build/ready-tools.ts makes each
 * `load` import that tool alone, so that a first call loads little code.
 */
export const TOOL_INDEX: readonly IndexedTool[] = catalog.map((tool) => ({
  name: tool.name,
  toolset: tool.toolset,
  load: async () => tool,
}));
