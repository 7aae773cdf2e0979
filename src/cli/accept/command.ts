import { type Command, Option } from 'commander';
import type { ExitCode } from '../exit-codes.ts';
import { TRANSIENT_DAYS } from '../typed-end.ts';
import { withClusterOptions } from '../view-commands.ts';
import type { AcceptFlags } from './arguments.ts';

const ADD_AND_REMOVE_OPTIONS = ['allWarnings', 'remove', 'reason', 'until', 'tag'];

export function addAcceptCommand(program: Command, done: (code: ExitCode) => void): void {
  withClusterOptions(program.command('accept'))
    .summary('Accept a finding, so that it raises no alarm.')
    .description('Say that a finding is deliberate, so that it is counted but raises no alarm. Writes only a local file.')
    .argument('[check]', 'the id of the finding, such as B13')
    .argument(
      '[objects...]',
      "its guests (by id or name), nodes, storages or other objects, or one fault, such as 101:scsi1; by default all of today's",
    )
    .option('--reason <text>', 'why; answers show it')
    .option('--until <when>', 'the last day: a date such as 2027-01-31, or a period such as 90d')
    .option('--tag <tag>', 'for all guests with this tag, also later ones')
    .addOption(
      new Option(
        '--all-warnings',
        `accept each warning that is present now; temporary ones for ${TRANSIENT_DAYS} days`,
      ).conflicts('tag'),
    )
    .addOption(
      new Option('--list', 'list the entries, and say which are broad or no longer match').conflicts([
        ...ADD_AND_REMOVE_OPTIONS,
        'narrow',
      ]),
    )
    .addOption(
      new Option('--narrow', 'limit broad entries to the faults that they accept today').conflicts(ADD_AND_REMOVE_OPTIONS),
    )
    .addOption(
      new Option('--remove', 'remove the entries for this check and these objects, or those that --all-warnings wrote').conflicts(
        ['reason', 'until'],
      ),
    )
    .option('--yes', "for your own scripts: don't ask")
    .action(async (check: string | undefined, objects: string[], flags: AcceptFlags) => {
      const { runAccept } = await import('./accept.ts');
      done(await runAccept(check === undefined ? [] : [check, ...objects], flags));
    });
}
