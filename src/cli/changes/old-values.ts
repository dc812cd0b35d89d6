/** Verifies the old values of a difference against the genesis of this session. */
import {
  createWriteCheck,
  verifyOldValues,
  type ClaimedWrite,
  type CountersignClient,
  type WriteCheck,
} from '../../client/index.js'
import { withoutProof, type ClaimedDiff, type ShownDiff } from '../../client/review/index.js'
import { canonicalText, sha256Hex } from '../../signing/index.js'
import type { Reviewed } from '../present/review.js'
import type { Session } from '../session.js'

/** A node waits two seconds for cosignatures. A local read is for when there may be no majority to give them. */
const deadlineMs = { usual: 5_000, local: 1_500 }

interface Verified {
  readonly check: WriteCheck
  /** Digests of confirmed writes. A command reads a change again after its question, and need not verify it again. */
  readonly confirmed: Set<string>
}

const confirmedMax = 4096
const verifiedBy = new WeakMap<Session, Verified>()

export async function verifiedDiff(
  session: Session,
  claimed: ClaimedDiff,
  { local = false }: { readonly local?: boolean } = {},
): Promise<readonly ShownDiff[]> {
  const [client, { genesisBytes, restores }] = await Promise.all([
    session.client(),
    session.cluster(),
  ])
  const verified = verifiedBy.get(session) ?? {
    check: createWriteCheck({ genesis: genesisBytes, restores }),
    confirmed: new Set<string>(),
  }
  verifiedBy.set(session, verified)
  const read = { local, deadlineMs: local ? deadlineMs.local : deadlineMs.usual }
  const history: CountersignClient['history'] = (path, page) =>
    client.history(path, { ...page, ...read })
  return verifyOldValues(claimed, {
    history,
    async unconfirmed(changeId, writes) {
      const { check, confirmed } = verified
      if (writes.every((write) => confirmed.has(digestOf(write)))) return []
      const receipt = changeId === '' ? null : await client.receipt(changeId, read)
      const paths = check(receipt, writes)
      if (confirmed.size > confirmedMax) confirmed.clear()
      for (const write of writes) if (!paths.includes(write.path)) confirmed.add(digestOf(write))
      return paths
    },
  })
}

/** The same for the sheet of a proposal. `isRead`: false where no sheet is printed, so that no proof is fetched. */
export async function verifiedSheet(
  session: Session,
  reviewed: Reviewed,
  isRead = true,
): Promise<Reviewed> {
  const claimed = { diff: reviewed.diff, base: reviewed.body.base, writers: reviewed.writers }
  return { ...reviewed, diff: isRead ? await verifiedDiff(session, claimed) : unasked(claimed) }
}

export function unasked(claimed: ClaimedDiff): readonly ShownDiff[] {
  return withoutProof(claimed, 'no proof was asked for')
}

function digestOf(write: ClaimedWrite): string {
  return sha256Hex(new TextEncoder().encode(canonicalText(write)))
}
