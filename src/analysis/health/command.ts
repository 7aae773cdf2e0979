/** Builds the commands that findings suggest. People paste them into a root shell, so every name from the cluster is quoted. */

import { shellWord } from '../../answer/shell-word.ts';
import { type MissingTools, textFor, type Words } from '../../api/words.ts';
import type { Check, Finding } from './check.ts';

/** Builds a command that runs on a node. The words are quoted twice, because ssh hands them to a second shell. */
export function overSsh(node: string, ...words: readonly string[]): string {
  return ['ssh', shellWord(node), ...words.map((word) => shellWord(shellWord(word)))].join(' ');
}

/** A quoted string, the start of a command (up to the host if it uses ssh), or a placeholder. */
const TOKEN = /(?<!\w)(?:'[^']*'|\\')+|(^|; )(ssh )?|<(\w+)>/g;

/** Returns the command for a finding, with its placeholders filled in. */
export function commandFor(
  check: Pick<Check, 'command'>,
  { on, command = check.command }: Finding,
  missing?: MissingTools,
): string | undefined {
  const template = textFor(missing, command ?? '');
  if (template === '') return undefined;
  const values: Readonly<Record<string, string | number | undefined>> = {
    node: on.node ?? on.nodes?.[0],
    vmid: on.vmid,
    storage: on.storage,
    name: on.object ?? on.name,
    type: on.type,
    qm: on.type === 'lxc' ? 'pct' : 'qm',
  };
  /** Where the host stands in the current command, if it uses ssh. Only what follows the host passes through two shells. */
  let host: number | undefined;
  // Quoted strings are skipped, because they contain names from the cluster that could look like placeholders.
  return template.replace(TOKEN, (match, start: string | undefined, ssh: string | undefined, key = '', at: number) => {
    if (start !== undefined) host = ssh === undefined ? undefined : at + match.length;
    if (values[key] === undefined) return match;
    const word = shellWord(String(values[key]));
    return host === undefined || at === host ? word : shellWord(word);
  });
}

/** Returns the remark that belongs to the command for a finding. */
export function remarkFor(check: Pick<Check, 'remark'>, finding: Finding): Words | undefined {
  return finding.remark ?? (finding.command === undefined ? check.remark : undefined);
}
