/** Is loaded before the release's tests. */
import { isMainThread } from 'node:worker_threads'

// The threads of a node that runs in a test's process load this file too, and would not start with tap.
if (isMainThread) await import('./observe.js')
