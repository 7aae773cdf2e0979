import type { LocalCluster } from 'fake-proxmox/start-demo-cluster.ts';

/** A demo cluster that records its requests in rounds, to count sequential round trips. */
export interface RoundRecorder {
  readonly cluster: LocalCluster;
  /**
   * The paths requested since `rounds` was last called, by round. The requests of a round were sent together, after the answers
   * to the previous round.
   */
  rounds(): readonly (readonly string[])[];
}

/** Delays answers until nothing more is requested, so that the number of rounds doesn't depend on the machine. */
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

/** Waits until the program has done everything that doesn't depend on an answer. */
async function idle(): Promise<void> {
  for (let turn = 0; turn < 5; turn += 1) await new Promise(setImmediate);
}
