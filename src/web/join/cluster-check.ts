/** Checks that this page belongs to the cluster of an invitation, before any key is made for it. */
import { computeClusterId } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { shortCode } from '../../signing/index.js'
import { fetchBytes } from '../http.js'
import { valueIn } from '../values/node-values.js'

/** Hashes the node's genesis file. `claimed` is the id in the node's status. Throws WRONG_CLUSTER. */
export async function requireCluster(invited: string, claimed: string): Promise<void> {
  const found = computeClusterId(new Uint8Array(valueIn(await fetchBytes('/genesis'))))
  const other = [found, claimed].find((id) => id !== invited)
  if (other === undefined) return
  throw new CountersignError(
    'WRONG_CLUSTER',
    `This page belongs to another cluster than the invitation: its short code is ${shortCode(other)}, not ${shortCode(invited)}. Nothing was created. Ask for a new link.`,
  )
}
