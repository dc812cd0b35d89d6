/** The words that follow "Trial of shop" in reviews and notices. What most needs attention comes first. */
export const trialStateWords = {
  failed: 'failed',
  warned: 'passed with warnings',
  inconclusive: 'cannot tell',
  running: 'is running',
  outdated: 'is outdated',
  passed: 'passed',
} as const
