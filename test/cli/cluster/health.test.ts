import t from 'tap'
import { healthText } from '../../../src/cli/present/node-health.js'

const slow = {
  nodeId: 'node-3',
  score: 0.8,
  symptoms: ['slow-disk'],
  since: 20_000,
  why: 'a disk write takes 612 ms (other nodes: 4 ms)',
}

t.equal(healthText({ ...slow, symptoms: [] }, { leads: false, nowMs: 60_000 }), null)
t.equal(
  healthText(slow, { leads: false, nowMs: 60_000 }),
  'node-3 is unhealthy (slow-disk, for 40s): a disk write takes 612 ms (other nodes: 4 ms).',
)
t.match(
  healthText(slow, { leads: true, nowMs: 60_000 }),
  /It is the leader and will hand over to a healthy node/,
)
t.notMatch(
  healthText({ ...slow, symptoms: ['\u001b[2J'] }, { leads: false, nowMs: 60_000 }),
  /\u001b/,
  'a node cannot write on the terminal',
)
