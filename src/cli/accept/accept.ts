/** `mcp-proxmox accept`: the owner says that findings are deliberate. It is a command and not a tool, so the server writes nothing. */

import { ApiError } from '../../api/errors.ts';
import { createRuntime } from '../../server/runtime.ts';
import { systemClock } from '../../util/time/clock.ts';
import { EXIT, type ExitCode } from '../exit-codes.ts';
import { linePrinter } from '../print-line.ts';
import { exitCodeFor } from '../shell/call.ts';
import { UsageError } from '../shell/tool-words.ts';
import { openOneCluster } from '../view.ts';
import type { AcceptContext } from './accept-context.ts';
import { acceptAllWarnings, acceptByName } from './add.ts';
import { type AcceptFlags, parseAcceptRequest, type Request } from './arguments.ts';
import { listAcceptedEntries } from './list.ts';
import { narrowBroadEntries } from './narrow.ts';
import { createAcceptContext } from './open-context.ts';
import { removeByName, undoAllWarnings } from './remove.ts';

const printLine = linePrinter('accept');

export async function runAccept(words: readonly string[], flags: AcceptFlags): Promise<ExitCode> {
  try {
    const request = parseAcceptRequest(words, flags, systemClock.now());
    const { settings, close } = await openOneCluster(flags, printLine);
    const runtime = createRuntime(settings);
    try {
      for (const warning of settings.warnings) printLine(`warning: ${warning}`);
      const context = createAcceptContext(runtime, {
        file: settings.acceptedFile,
        say: printLine,
        isConfirmed: flags.yes === true,
      });
      return await performAcceptRequest(request, { ...context, formerFile: settings.formerAcceptedFile });
    } finally {
      await runtime.close();
      await close();
    }
  } catch (thrown) {
    if (!(thrown instanceof UsageError || thrown instanceof ApiError)) throw thrown;
    printLine(thrown.message);
    return thrown instanceof ApiError ? exitCodeFor(thrown.kind) : EXIT.usage;
  }
}

export function performAcceptRequest(request: Request, context: AcceptContext): Promise<ExitCode> {
  switch (request.action) {
    case 'accept':
      return acceptByName(context, request);
    case 'all-warnings':
      return acceptAllWarnings(context, request);
    case 'remove':
      return removeByName(context, request.wanted);
    case 'undo-all-warnings':
      return undoAllWarnings(context);
    case 'narrow':
      return narrowBroadEntries(context);
    case 'list':
      return listAcceptedEntries(context);
  }
}
