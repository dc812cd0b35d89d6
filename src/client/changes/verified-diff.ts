/** Verifies the old values of a diff against the trusted genesis. */
import { knownValueOf } from '../../domain/layouts/index.js'
import {
  readAhead,
  withDelivery,
  type DeliverySource,
  type EntrySource,
  type ReadAhead,
} from '../api/internal.js'
import {
  createWriteCheck,
  verifyOldValues,
  type ClaimedWrite,
  type ClusterDirectory,
  type CountersignClient,
  type ReadOptions,
  type WriteCheck,
} from '../api/index.js'
import { withoutProof, type ClaimedDiff, type ShownDiff } from '../../domain/differences/index.js'
import type { LoginVerdict } from '../../domain/logins/index.js'
import { canonicalText, sha256Hex } from '../../core/signing/index.js'
import type { Genesis, ProposeBody } from '../../core/approval/index.js'
import { readByMajority, type NodeAccess, type NodeReads } from './majority-read.js'
import type { RequestedDeployment } from './change-request.js'

/** A node waits two seconds for cosignatures. A local read gives up sooner, because there may be no majority. */
const deadlineMs = { usual: 5_000, local: 1_500 }

/** A cluster's trusted files and a client for it. Both are loaded on first use and then reused. */
export interface ClusterAccess extends NodeAccess {
  readonly cluster: () => Promise<ClusterDirectory>
}

interface Verified {
  readonly check: WriteCheck
  /** Digests of verified writes. A command reads the change again after its prompt and need not verify them twice. */
  readonly confirmed: Set<string>
}

const confirmedMax = 4096
const verifiedBy = new WeakMap<ClusterAccess, Verified>()

export async function verifiedDiff(
  access: ClusterAccess,
  claimed: ClaimedDiff,
  { local = false }: { readonly local?: boolean } = {},
): Promise<readonly ShownDiff[]> {
  const [client, { genesisBytes, restores }] = await Promise.all([
    access.client(),
    access.cluster(),
  ])
  const verified = verifiedBy.get(access) ?? {
    check: createWriteCheck({ genesis: genesisBytes, restores }),
    confirmed: new Set<string>(),
  }
  verifiedBy.set(access, verified)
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

interface DeliveryOptions {
  readonly local?: boolean
  /** For the writes of a rollback plan: the diff of its change. */
  readonly earlier?: readonly ShownDiff[]
  readonly ahead?: ReadAhead | undefined
}

/** Adds what layouts make of a verified diff for readers. */
export async function deliveredDiff(
  access: ClusterAccess,
  diff: readonly ShownDiff[],
  { local = false, earlier, ahead }: DeliveryOptions = {},
): Promise<readonly ShownDiff[]> {
  const source = await deliverySource(access, local)
  return withDelivery(diff, { ...source, readsFiles: !isOneScalar(diff), ahead }, earlier)
}

/** Begins the first read of `deliveredSheet`, which takes the result as `ahead`. */
export async function readLayoutsAhead(
  access: ClusterAccess,
  unverified: readonly ShownDiff[],
  { local = false }: DeliveryOptions = {},
): Promise<ReadAhead | undefined> {
  return readAhead(unverified, await deliverySource(access, local))
}

async function deliverySource(access: ClusterAccess, local: boolean): Promise<DeliverySource> {
  const client = await access.client()
  const read = { local, reader: 'tree' } as const
  const sourceOf = (node: NodeReads, how: ReadOptions = {}): EntrySource => ({
    get: (path) => node.get(path, { ...read, ...how }),
    first: async (prefix, limit) => (await node.list(prefix, { ...read, ...how, limit })).value,
  })
  return {
    ...sourceOf(client),
    // A local read is for the time when there is no majority.
    ...(!local && {
      byMajority: async (ask) =>
        (await readByMajority(access, (node, how) => ask(sourceOf(node, how)))).entries,
    }),
    verify: (claimed) => verifiedDiff(access, claimed, read),
  }
}

/** A terminal shows this best as its path and two lines. */
function isOneScalar(diff: readonly ShownDiff[]): boolean {
  const sides = diff.flatMap(({ before, after }) => [before ?? [], after ?? []].flat())
  return diff.length === 1 && sides.every((side) => typeof knownValueOf(side) !== 'object')
}

/** The same for a change and its rollback plan. */
export async function deliveredSheet(
  access: ClusterAccess,
  reviewed: Reviewed,
  options: DeliveryOptions = {},
): Promise<Reviewed> {
  const { diff, rollbackDiff } = reviewed
  return {
    ...reviewed,
    diff: await deliveredDiff(access, diff, options),
    rollbackDiff: await deliveredDiff(access, rollbackDiff, { ...options, earlier: diff }),
  }
}

/** Verifies the diff of a new proposal. Pass `isRead` false if the diff is not shown: no proof is then fetched. */
export async function verifiedSheet(
  access: ClusterAccess,
  reviewed: Reviewed,
  isRead = true,
): Promise<Reviewed> {
  const claimed = { diff: reviewed.diff, base: reviewed.body.base, writers: reviewed.writers }
  const ahead = isRead ? await readLayoutsAhead(access, claimed.diff) : undefined
  const diff = isRead ? await verifiedDiff(access, claimed) : unasked(claimed)
  const sheet = { ...reviewed, diff, defaults: (await access.cluster()).genesis.defaults }
  return isRead ? deliveredSheet(access, sheet, { ahead }) : sheet
}

export function unasked(claimed: ClaimedDiff): readonly ShownDiff[] {
  return withoutProof(claimed, 'no proof was asked for')
}

function digestOf(write: ClaimedWrite): string {
  return sha256Hex(new TextEncoder().encode(canonicalText(write)))
}

export interface Reviewed {
  readonly body: ProposeBody
  /** Computed locally, from the exact bytes. */
  readonly contentDigest: string
  readonly diff: readonly ShownDiff[]
  /** The change that last wrote each path, needed to verify a new proposal's old values. */
  readonly writers?: ReadonlyMap<string, string>
  /** The writes that the change specifies for its own rollback. */
  readonly rollbackDiff: readonly ShownDiff[]
  /** For a closed change under `/sys/`, of a release or of a flag: the verified diff against the values that it was proposed on. */
  readonly pastDiff?: readonly ShownDiff[]
  /** The deadlines from the trusted genesis, for the sentences about a rule that sets or drops its own. */
  readonly defaults?: Genesis['defaults']
  readonly rationale?: string
  readonly idToken?: string
  /** What the check of `idToken` has shown. */
  readonly login?: LoginVerdict
  /** The title of the change that a rollback undoes, from its signed bytes. */
  readonly targetTitle?: string
  /** The risk of the code that the change deploys, if the Git clone is available. */
  readonly deploymentRisk?: NonNullable<RequestedDeployment['risk']>
  /** Digests of the detached values (kept outside the signed body) that the node did not send. */
  readonly missing: readonly string[]
}
