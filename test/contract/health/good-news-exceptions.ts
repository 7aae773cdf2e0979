/** The good news that good-news.slow.test.ts expects although nothing was repaired. It fails if a row is no longer needed. */

/** Stands for weeks in which the facts stay as they are. The other events are those of everyday-events.ts. */
export const TIME_PASSES = 'time passes';

export const EXCEPTIONS = [
  // The event does end the fault.
  { checks: ['PVE-N01', 'PVE-N04'], events: ['stop'], why: "a stopped guest no longer needs its node's memory" },
  {
    checks: ['PVE-G20', 'PVE-G31', 'PVE-G32', 'PVE-G38'],
    events: ['stop'],
    why: "a stopped guest doesn't clash with another's address or disk",
  },
  { checks: ['PVE-T05'], events: ['restart', 'reboot', 'stop'], why: 'it thaws the file systems that a backup left frozen' },
  { checks: ['PBS-B04'], events: [TIME_PASSES], why: "the backup's date is no longer in the future" },

  // The alarm fades with age on purpose.
  { checks: ['PVE-B03'], events: [TIME_PASSES], why: 'a job that has been disabled for weeks is a choice, and becomes an info' },
  { checks: ['PBS-V01'], events: [TIME_PASSES], why: 'a damaged backup matters less once it is old' },
  { checks: ['PVE-B17'], events: ['rotated task list'], why: "it is about a job's latest runs, and ends as they leave the list" },

  // The good news is untrue, but the data doesn't show that.
  { checks: ['PVE-T05'], events: ['migration'], why: "a live migration resets the VM's uptime, just as a restart does" },
  {
    checks: ['PVE-B14'],
    events: ['rotated task list'],
    why: 'a job that is not yet overdue passes, but it takes about a thousand tasks between two of its runs',
  },
];
