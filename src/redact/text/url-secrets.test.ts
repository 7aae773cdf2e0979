import { expect, test } from 'vitest';
import { scrubUrls } from './url-secrets.ts';

const HIDDEN = '[redacted]';

test.each([
  // Credentials before the host name (userinfo)
  ['http://bob:x@h.example/a', `http://${HIDDEN}@h.example/a`, 1],
  ['see http://bob:x/y"z@h.example, and ftp://u:p@h', `see http://${HIDDEN}@h.example, and ftp://${HIDDEN}@h`, 2],
  ['https://token@h.example/a', `https://${HIDDEN}@h.example/a`, 1],
  ['ssh://root@h.example', 'ssh://root@h.example', 0],
  ['ssh://a%3Ab@h.example', `ssh://${HIDDEN}@h.example`, 1],
  ['http://h.example:8006/a@b', 'http://h.example:8006/a@b', 0],
  ['http://@h.example/', 'http://@h.example/', 0],
  ['https://h.example/@x', 'https://h.example/@x', 0],
  ['a-https://h.example?a=b@c', 'a-https://h.example?a=b@c', 0],
  ['a-https://root@h.example', 'a-https://root@h.example', 0],
  ['https://bob:x@y@h.example', `https://${HIDDEN}@h.example`, 1],
  [`http://${HIDDEN}@h.example`, `http://${HIDDEN}@h.example`, 0],
  [`http://bob:${HIDDEN}@h.example`, `http://${HIDDEN}@h.example`, 1],
  // Parameters
  ['http://h/?a=1&token=x&b=2', `http://h/?a=1&token=${HIDDEN}&b=2`, 1],
  ['http://h/?sig=x;key=y#code=z', `http://h/?sig=${HIDDEN};key=${HIDDEN}#code=${HIDDEN}`, 3],
  ['http://h/?to%6Ben=x', `http://h/?to%6Ben=${HIDDEN}`, 1],
  ['http://h/?token=&a=1', 'http://h/?token=&a=1', 0],
  [`http://h/?token=${HIDDEN}`, `http://h/?token=${HIDDEN}`, 0],
  ['http://h/token=x', 'http://h/token=x', 0],
  ['http://h/?monkey=x&keyboard=y', 'http://h/?monkey=x&keyboard=y', 0],
  // Webhooks whose path is the credential
  ['https://hooks.slack.com/services/T0/B0/x', `https://hooks.slack.com/services/${HIDDEN}`, 1],
  ['https://hooks.slack.com/workflows/x', `https://hooks.slack.com/workflows/${HIDDEN}`, 1],
  ['https://discord.com/api/webhooks/12/x', `https://discord.com/api/webhooks/12/${HIDDEN}`, 1],
  ['https://ptb.discordapp.com/api/v10/webhooks/12/x', `https://ptb.discordapp.com/api/v10/webhooks/12/${HIDDEN}`, 1],
  ['https://api.telegram.org/bot12:x/send?a=1', `https://api.telegram.org/bot${HIDDEN}/send?a=1`, 1],
  ['https://api.telegram.org/file/bot12:x/a', `https://api.telegram.org/file/bot${HIDDEN}/a`, 1],
  ['https://a.webhook.office.com/webhookb2/x/y', `https://a.webhook.office.com/webhookb2/${HIDDEN}`, 1],
  ['https://h/hooks.slack.com/services/T0', 'https://h/hooks.slack.com/services/T0', 0],
  ['bob:x@h.example', 'bob:x@h.example', 0],
])('%j is shown as %j', (text, shown, redacted) => {
  expect(scrubUrls(text)).toEqual({ text: shown, redacted });
});
