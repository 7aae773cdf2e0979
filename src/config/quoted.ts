/**
 * Matches values that are safe to quote in error messages. The length limit allows ordinary setting values but rules out a token
 * secret.
 */
const SHOWABLE = /^[A-Za-z0-9][A-Za-z0-9 ._-]{0,23}$/;
/** Eight or more hex digits in a row may be part of a token secret. */
const HEX_RUN = /[0-9a-f]{8}/i;
const UUID = /[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}/gi;

/**
 * Formats an invalid value for an error message: quoted if it is a short plain word, otherwise only `the value`. People paste
 * secrets into the wrong variable, so anything that could be a token secret is never shown.
 */
export function quoted(value: string): string {
  return SHOWABLE.test(value) && !HEX_RUN.test(value) ? `"${value}"` : 'the value';
}

/** A final safeguard for configuration messages: replaces anything that looks like a token secret with `[redacted]`. */
export function withoutUuids(text: string): string {
  return text.replace(UUID, '[redacted]');
}
