import { Secret } from '../redact/secret.ts';
import type { Problems } from './problems.ts';
import { permissionWarning, readNamedFile } from './read-file.ts';
import type { Sources } from './sources.ts';
import { parseTokenSecret } from './token.ts';
import type { RawSetting } from './variables.ts';

/** Parses a token secret and registers it for redaction in all configuration messages. */
export function takeSecret(name: string, text: string, problems: Problems): Secret | undefined {
  problems.hide(text);
  const value = problems.take(name, parseTokenSecret(text.trim()));
  return value === undefined ? undefined : new Secret(value);
}

/** Reads a token secret from a dedicated file. Warns if other users can read the file. */
export function readSecretFile(name: string, path: RawSetting, sources: Sources, problems: Problems): Secret | undefined {
  const text = readPrivateFile(name, path, 'the path of a file with the token secret and nothing else', sources, problems);
  return text === undefined ? undefined : takeSecret(name, text, problems);
}

/**
 * Reads a file that holds a secret, and warns if other users can read it. Returns undefined if it isn't set or can't be
 * read.
 */
export function readPrivateFile(
  name: string,
  path: RawSetting | undefined,
  accepts: string,
  sources: Sources,
  problems: Problems,
): string | undefined {
  const file = path && problems.take(name, readNamedFile(sources.readFile, path, accepts));
  const warning = file && permissionWarning(name, file);
  if (warning !== undefined) sources.warnings.push(warning);
  return file?.text;
}
