import type { DemoRelease } from 'fake-proxmox/types.ts';
import { z } from 'zod';
import type { Tool } from '../../../src/toolkit/define-tool.ts';
import type { ToolOutcome } from '../../../src/toolkit/run-tool.ts';
import type { Args } from '../../support/examples.ts';

/** One call and its results. Each check in the sweep takes one of these and returns a list of error messages. */
export interface Seen {
  readonly release: DemoRelease;
  readonly tool: Tool;
  readonly args: Args;
  readonly outcome: ToolOutcome;
}

/** The fields common to all structured answers. */
export const Structured = z.looseObject({
  coverage: z.enum(['complete', 'partial', 'unknown']),
  redacted: z.number(),
  problems: z.array(z.looseObject({ kind: z.string(), needs: z.string().optional() })),
  hidden: z.array(z.looseObject({ privilege: z.string(), paths: z.array(z.string()) })),
});

/** Returns all output that the client sees: the text plus any structured content. */
export function shownBy({ text, structured }: ToolOutcome): string {
  return structured === undefined ? text : `${text}\n${JSON.stringify(structured)}`;
}
