import { spawnSync } from 'node:child_process'

/** The value of tap's `skip` for a test that runs a trial. If bubblewrap is installed and cannot isolate, the test fails. */
export const skipWithoutBubblewrap =
  spawnSync('bwrap', ['--version']).status !== 0 && 'needs bubblewrap (apt-get install bubblewrap)'
