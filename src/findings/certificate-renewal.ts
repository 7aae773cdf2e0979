/** Says when a certificate that some program renews is late, for a node and a backup server alike. */

/** Programs renew a short-lived certificate with a third of its life left, so at a quarter they are late. */
const RENEWAL_MARGIN_SHARE = 1 / 4;

/** Whether it is too early to expect a renewal, as for a certificate that lasts a week and expires in five days. */
export function isBeforeRenewal(secondsLeft: number, lifetimeSeconds: number): boolean {
  return secondsLeft > lifetimeSeconds * RENEWAL_MARGIN_SHARE;
}
