/** The wording of the outages that an answer reports at its top, each with its next step. */

import type { Outage } from '../../api/outage.ts';
import { onlyWith, type Phrase, phrase, variable } from '../../util/words/phrase.ts';

export function silentNode(node: string): Outage {
  return {
    node,
    what: `${node} is not responding`,
    next: `If ${node} is up, run systemctl status pveproxy on it; restarting that service closes open consoles. The other nodes can still be read.`,
  };
}

/** @param node the node's name, or its address if the name is unknown */
export function daemonDownText(node: string): Phrase {
  return phrase`pvedaemon on ${variable('node', node)} is not responding`;
}

export function daemonDown(node: string): Outage {
  return {
    what: String(daemonDownText(node)),
    next: `Run systemctl status pvedaemon on ${node}; restarting it can end running tasks and consoles. Everything else there can still be read.`,
  };
}

/** Describes a node that rejects every token because its cluster file system is down. */
export function cutOffNode(node: string): Outage {
  return {
    node,
    what: `${node} refuses the token, which the rest of the cluster accepts`,
    next: `It has probably lost contact with the cluster. Run pvecm status and systemctl status pve-cluster on ${node}.`,
  };
}

export const NO_QUORUM: Outage = {
  what: 'No quorum, so nothing can be changed or started',
  next: 'Run pvecm status on a working node to see which votes are missing.',
};

/** A token without privileges gets empty lists, which would otherwise pass for a cluster without problems. */
export const NO_PRIVILEGES: Outage = {
  what: 'This token has no privileges, so almost nothing can be seen',
  next: phrase`With privilege separation, both the token and its user need a role, such as PVEAuditor on /.${onlyWith('check_token_access', ' check_token_access gives the commands.')}`,
};
