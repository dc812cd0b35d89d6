/**
 * All rows, in the order in which they run. complete.test.ts fails if a node has an RPC, route or job that is not
 * covered.
 */
import { changeRows } from './change-rows.js'
import { jobRows } from './job-rows.js'
import { joinRows } from './join-rows.js'
import { routeRows, rpcRows } from './read-rows.js'
import { serviceRows } from './service-rows.js'
import type { Row } from './cluster-driver.js'

export const rows: readonly Row[] = [
  ...changeRows,
  ...rpcRows,
  ...routeRows,
  ...serviceRows,
  ...joinRows,
  ...jobRows,
]

/**
 * The RPCs, routes and jobs without a row, each with the reason why its time does not depend on the size of the state.
 */
export const notMeasured: Readonly<Record<string, string>> = {
  'Peer.ShowRestore': 'checks one signed document, and needs a restored cluster',
  logouts: 'exchange a list of at most 20,000 sessions, and only after a logout or a restart',
  replacedNodes: 'sends that document',
  'GET /tlog/witnessed/checkpoint': 'returns one note from memory, and needs a witness',
  'Invitations.LeaveCertificate': 'checks one certificate against a bounded mailbox',
  'Invitations.Record': 'checks two signatures, and writes a list that is bounded for each key',
  'Invitations.ListRecords': 'filters that list in memory',
  'POST /invitations': 'does what Invitations.Record does',
  'GET /invitations': 'does what Invitations.ListRecords does',
  'Trials.Lease': 'needs a service that has joined, and reads the open changes in paced steps',
  'Trials.Simulate': 'does the same, and reads their flags in paced steps',
  peerRecords: 'writes one small file when a member comes back on an older disk',
  tracing: 'is off unless a collector is configured, and works by the request',
}
