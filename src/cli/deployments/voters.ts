import { decodeReceiptFile, signersOf, type Trust } from '../../audit/receipt/index.js'
import { CountersignError } from '../../base/errors.js'
import type { ClusterDirectory, CountersignClient } from '../../client/index.js'
import { trustInFolder } from '../../client/audit-log/index.js'

/**
 * Returns the voters, as proven by signatures from what the gate trusts. `receipt` must already be verified against
 * `trust`. Throws UNPROVEN.
 */
export async function votersOf(
  client: CountersignClient,
  receipt: Uint8Array,
  cluster: ClusterDirectory,
  trust: Trust,
): Promise<readonly string[]> {
  let file = fileOf(receipt)
  // The proof of a value from before a restore lacks later membership changes. The receipt of the last such change has
  // them.
  if (file !== null && !('members' in file)) {
    const query = { prefix: '/sys/nodes/', states: ['ACTIVE'], limit: 1 } as const
    const [last] = (await client.listChanges(query)).value
    if (last !== undefined) file = fileOf(await client.receipt(last.changeId))
  }
  // A trust policy may list only some of the nodes, so use it only if they cannot be derived from genesis.
  const signers = file && (signersOf(file, trustInFolder(cluster)) ?? signersOf(file, trust))
  const names = [...(signers?.witnesses.values() ?? [])].map(({ key }) => key.name)
  const voters = names.flatMap((name) => /\/node\/([^/]+)$/.exec(name)?.[1] ?? [])
  if (voters.length > 0) return [...new Set(voters)]
  throw new CountersignError('UNPROVEN', 'The gate cannot prove which nodes vote.', {
    details: { next: 'List the nodes in the trust policy: `countersign audit policy` prints one.' },
  })
}

function fileOf(bytes: Uint8Array): Parameters<typeof signersOf>[0] | null {
  const decoded = decodeReceiptFile(bytes)
  if (decoded.kind === 'refused' || decoded.value.kind === 'promise') return null
  return decoded.value.kind === 'receipt' ? decoded.value.receipt : decoded.value.stood
}
