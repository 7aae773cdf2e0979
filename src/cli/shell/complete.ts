import type { Command } from 'commander';
import { OPT_IN_TOOLSETS, SMALL_PRESET, TOOLSET_WORDS } from '../../config/toolsets.ts';
import { catalog } from '../../tools/catalog.ts';
import { CALL_FLAGS, flagOf, parametersOf } from './tool-words.ts';

/** Special candidate that makes the shell complete file names. */
const FILES = ':file';

/** Flags whose values are tab-completed as file names. */
const PATH_FLAGS = new Set([
  '--settings',
  '--env-file',
  '--config',
  '--ca-file',
  '--file',
  '--auth-file',
  '--audit-log',
  '--tls-cert',
  '--tls-key',
]);
/** Accepted values for flags whose choices aren't declared to Commander. */
const VALUES: Readonly<Record<string, readonly string[]>> = {
  '--toolsets': [...TOOLSET_WORDS, SMALL_PRESET.word, ...OPT_IN_TOOLSETS.map((name) => `default,${name}`)],
  '--output': ['text', 'structured'],
};

/**
 * Returns completions for the word at the cursor. Has no side effects.
 *
 * @param words the words after the program name; the last one is being typed and may be empty. In bash, an equals sign can be a
 * separate word.
 */
export function completions(words: readonly string[], program: Command): readonly string[] {
  const { before, current } = splitAtCursor(words);
  const [command, ...commandWords] = before;
  const commands = program.commands.map((c) => c.name()).filter((name) => !name.startsWith('_'));
  // Without a command, the flags are those of `serve`, which is the default.
  const candidates =
    command === undefined
      ? [...commands, ...commandCandidates('serve', [], program)]
      : commandCandidates(command, commandWords, program);
  if (candidates[0] === FILES) return candidates;
  const isLineEmpty = command === undefined && current === '';
  const shown = isLineEmpty ? candidates.filter((word) => !word.startsWith('-')) : candidates;
  return [...new Set(shown)].filter((word) => word.startsWith(current));
}

/** Separates the word being typed from those before it. `--flag=val` counts as `--flag val`. */
function splitAtCursor(words: readonly string[]): { before: readonly string[]; current: string } {
  const withoutEquals = words.filter((word, i) => word !== '=' || i === words.length - 1);
  const current = withoutEquals.at(-1) ?? '';
  const before = withoutEquals.slice(0, -1);
  if (current === '=') return { before, current: '' };
  const attached = /^(--[\w-]+)=(.*)$/.exec(current);
  return attached === null ? { before, current } : { before: [...before, attached[1] ?? ''], current: attached[2] ?? '' };
}

function commandCandidates(command: string, words: readonly string[], program: Command): readonly string[] {
  const previous = words.at(-1) ?? '';
  if (command.startsWith('--')) return commandCandidates('serve', [command, ...words], program);
  if (command === 'call') return callCandidates(words);
  const definition = program.commands.find((c) => c.name() === command);
  if (definition === undefined) return [];
  const option = definition.options.find((o) => o.long === previous);
  if (option?.argChoices !== undefined) return option.argChoices;
  // In Commander, `required` and `optional` describe an option's value.
  const expectsValue = option !== undefined && (option.required || option.optional);
  if (expectsValue) return valuesAfter(previous) ?? [];
  const [argument] = definition.registeredArguments;
  const hasArgumentAlready = words.some((word) => !word.startsWith('-'));
  const positional = hasArgumentAlready ? [] : (argument?.argChoices ?? []);
  return [...positional, ...definition.options.filter((o) => !o.hidden).flatMap((o) => o.long ?? [])];
}

function valuesAfter(flag: string): readonly string[] | undefined {
  return PATH_FLAGS.has(flag) ? [FILES] : VALUES[flag];
}

function callCandidates(words: readonly string[]): readonly string[] {
  // Normalise the previous word, so that `--guest_type` counts as `--guest-type`.
  const previous = flagOf((words.at(-1) ?? '').replace(/^--/, ''));
  if (previous === '--output') return ['text', 'json', 'csv'];
  const expectsValue = Object.entries(CALL_FLAGS).some(([name, type]) => `--${name}` === previous && type === 'value');
  if (expectsValue) return valuesAfter(previous) ?? [];
  const tool = catalog.find((t) => words.some((word) => word.replaceAll('-', '_') === t.name));
  const flags = Object.keys(CALL_FLAGS).map((name) => `--${name}`);
  if (tool === undefined) return [...catalog.map((t) => t.name), ...flags];
  const parameters = parametersOf(tool);
  const parameter = parameters.find((p) => p.flag === previous && words.length > 1);
  // The user is typing a flag's value, so don't suggest other flags.
  if (parameter !== undefined && parameter.type !== 'boolean') return parameter.values;
  const used = new Set(words);
  return [...parameters.map((p) => p.flag), ...flags].filter((flag) => !used.has(flag));
}
