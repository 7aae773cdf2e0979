import { fork } from 'node:child_process';
import { join } from 'node:path';
import { bundle } from './bundle.mjs';

const root = new URL('../..', import.meta.url).pathname;

/** Starts a demo cluster in its own process; `counts` returns the number of requests. */
export async function startCluster(folder, options, script = 'cluster') {
  await bundle(script, join(root, `dev/bench/${script}.ts`), folder);
  const child = fork(join(folder, `${script}.mjs`), [JSON.stringify(options)]);
  const message = () =>
    new Promise((resolve, reject) => {
      const fail = (code) => reject(new Error(`the cluster ended with ${code}`));
      child.once('exit', fail);
      child.once('message', (reply) => {
        child.off('exit', fail);
        resolve(reply);
      });
    });
  const facts = await message();
  const counts = () => {
    child.send('count');
    return message();
  };
  return { ...facts, counts, stop: () => child.kill() };
}
