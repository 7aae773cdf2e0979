import { expect, test } from 'vitest';
import { ConfigError, ConfigErrors } from './config-error.ts';
import { sentenceProblem } from './parsed.ts';

test('the message gives the variable, the problem and the accepted values', () => {
  const error = new ConfigError('PROXMOX_VERIFY_TLS', sentenceProblem('"flase" is not a boolean', 'true or false'));
  expect(error.message).toBe('PROXMOX_VERIFY_TLS: "flase" is not a boolean; use true or false');
  expect(error).toMatchObject({ kind: 'config', variable: 'PROXMOX_VERIFY_TLS', accepts: 'true or false' });
  expect(new ConfigErrors([error]).message).toBe(`The configuration has a problem:\n- ${error.message}`);
  expect(new ConfigErrors([error, error]).message).toContain('has 2 problems:\n- ');
});

test('anything that looks like a token secret is redacted', () => {
  const secret = 'c0ffee00-1234-4abc-8def-5ec2e75ec2e7';
  const error = new ConfigError(`clusters.${secret}`, { what: `x${secret}x ${secret.toUpperCase()}`, accepts: secret });
  expect(JSON.stringify({ ...error, message: error.message, stack: error.stack })).not.toMatch(/c0ffee/i);
  expect(error.message).toBe('clusters.[redacted] x[redacted]x [redacted]; use [redacted]');
});
