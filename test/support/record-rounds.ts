import type { LocalCluster } from 'fake-proxmox/start-demo-cluster.ts';

/**
 * A demo cluster that groups concurrent requests into rounds, so that tests can count how many sequential round trips a call takes.
 */
export interface RoundRecorder {
  readonly cluster: LocalCluster;
  /**
   * Returns the paths requested since the last call, grouped by round. The requests in a round were sent together, after the
   * previous round's responses arrived.
   */
  rounds(): readonly (readonly string[])[];
}

/**
 * Groups requests into rounds by delaying responses until no more requests arrive, so that the number of round trips doesn't depend
 * on machine speed.
 */
export function recordRounds(cluster: LocalCluster): RoundRecorder {
  let rounds: string[][] = [];
  let round: { readonly paths: string[]; readonly answers: Promise<unknown>[]; readonly end: Promise<void> } | undefined;

  function begin() {
    const answers: Promise<unknown>[] = [];
    const paths: string[] = [];
    rounds.push(paths);
    const end = idle().then(async () => {
      await Promise.allSettled(answers);
      round = undefined;
    });
    return { paths, answers, end };
  }

  return {
    cluster: {
      ...cluster,
      async get(path, ...rest) {
        round ??= begin();
        const { paths, answers, end } = round;
        paths.push(path.replace('/api2/json', ''));
        const answer = cluster.get(path, ...rest);
        answers.push(answer);
        await end;
        return answer;
      },
    },
    rounds() {
      const seen = rounds;
      rounds = [];
      return seen;
    },
  };
}

/** Waits until the program has finished all the work that doesn't depend on a response. */
async function idle(): Promise<void> {
  for (let turn = 0; turn < 5; turn += 1) await new Promise(setImmediate);
}
