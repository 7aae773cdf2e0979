/** The one list of the secrets in the settings. Everything that writes text hides all of them, whichever server they are for. */
import type { Secret } from '../redact/secret.ts';
import type { ConnectionSettings, Settings } from './settings.ts';

/** Shorter header values, such as `https`, would blank out ordinary words if they were redacted. */
const MIN_HEADER_SECRET_CHARS = 8;

/**
 * Returns every connection's token secret and secret header values. A client certificate's key isn't listed, because private
 * keys are recognised by their format.
 */
export function configuredSecrets(settings: Pick<Settings, 'clusters' | 'otherClusters' | 'backupServers'>): readonly Secret[] {
  const { clusters, otherClusters, backupServers } = settings;
  return [...clusters.values(), ...(otherClusters?.values() ?? []), ...backupServers.values()].flatMap((server) => [
    server.tokenSecret,
    ...headerSecrets(server),
  ]);
}

/** Returns the values of a reverse proxy's extra headers that are long enough to redact. */
export function headerSecrets({ headers }: Pick<ConnectionSettings, 'headers'>): readonly Secret[] {
  return [...(headers?.values() ?? [])].filter((value) => value.reveal().length >= MIN_HEADER_SECRET_CHARS);
}
