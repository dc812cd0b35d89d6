/** Restores of the cluster that a copy accepts unnamed: the one it holds, and a later one signed by current keys. */
import {
  epochStartIndex,
  checkRecovery,
  decodeDocument,
  durationMs,
  epochPath,
  wrapTables,
  readOldCluster,
  type Genesis,
  type Governed,
  type Path,
} from '../../core/approval/index.js'
import { readRestore, type RestoreDocument } from '../../core/audit/receipt/index.js'
import { clocksDifferMs } from '../../client/api/in-browser.js'
import type { WatchBatch } from '../../server/node/ports/index.js'
import { verifyStrict } from '../../core/signing/index.js'
import { receiptIn } from './records.js'
import type { EdgeView } from './view.js'

/** Returns the restore document in a verified proof of restored values, or null for the receipt of a change. */
export function restoreIn(proof: Uint8Array | null | undefined): RestoreDocument | null {
  const file = proof && receiptIn(proof)
  if (!file || 'members' in file || file.epoch === null) return null
  const read = readRestore(file.epoch)
  return read.kind === 'ok' ? read.value : null
}

/** An honest restore may be prepared while the old cluster still runs for some hours. */
const overlapMs = 24 * 60 * 60_000

/** A restore was probably abandoned if the old cluster still signed checkpoints long after it was prepared. */
export function isAbandoned({ body }: RestoreDocument, checkpointAtMs: number): boolean {
  return checkpointAtMs > body.at + overlapMs
}

/** A future `logTime` would end the cool-off of the keys that sign, and a future `at` would hide an abandoned restore. */
export function isFromFuture({ body }: RestoreDocument, nowMs: number): boolean {
  return Math.max(body.at, body.logTime) > nowMs + clocksDifferMs
}

/** The report to the operator when the copy switches to a restored cluster. */
export interface RestoreSwitch {
  readonly name: string
  readonly epoch: number
  /** How many paths the restore changed or deleted in this copy, apart from the nodes and the epoch. */
  readonly setBack: number
  /** The first of those paths. Paths under `/sys/` come first, because they hold the revocations of keys and people. */
  readonly paths: readonly Path[]
}

const pathsShownMax = 50

export function switchOf(
  { name, body }: RestoreDocument,
  { written }: Pick<WatchBatch, 'written'>,
): RestoreSwitch {
  const all = written
    .map(({ path }) => path)
    .filter((path) => path !== epochPath && !path.startsWith('/sys/nodes/'))
  const isSys = (path: Path): boolean => path.startsWith('/sys/')
  const paths = [...all.filter(isSys), ...all.filter((path) => !isSys(path))]
  return { name, epoch: body.epoch, setBack: all.length, paths: paths.slice(0, pathsShownMax) }
}

/**
 * Returns true if a restore starts after the view's epoch and is signed by enough keys that are current in the view.
 */
export function isSignedByCurrentKeys(
  view: EdgeView,
  { genesis, clusterId }: { readonly genesis: Genesis; readonly clusterId: string },
  { signed, body }: RestoreDocument,
): boolean {
  // A document without a statement on the old cluster comes from an older build, and could be an unmarked drill.
  if (readOldCluster(body.reason).old === null) return false
  if (body.index <= epochStartIndex(view.revision)) return false
  const governed = governedIn(view)
  const checked = checkRecovery({
    signed,
    clusterId,
    governed,
    verify: verifyStrict,
    minimum: genesis.floor,
    coolOffMs: durationMs(genesis.coolOff),
    keyOf(keyId) {
      const key = governed.key(keyId)
      // The copy has no key acknowledgements, but a signature also proves possession of the key.
      return key && { key, acknowledged: true, registeredAt: view.createdAt(`/sys/keys/${keyId}`) }
    },
  })
  return checked.kind === 'ok'
}

function governedIn(view: EdgeView): Governed {
  const tables: Parameters<typeof wrapTables>[0] = {
    person: new Map(),
    key: new Map(),
    group: new Map(),
    policy: new Map(),
    node: new Map(),
  }
  for (const { path, content } of view.list('/sys/', { limit: Infinity })) {
    if (content.kind !== 'value') continue
    const decoded = decodeDocument({ action: 'put', path, value: content.value })
    if (decoded.kind === 'refused' || !(decoded.document.kind in tables)) continue
    const { kind, name, value } = decoded.document as {
      readonly kind: keyof typeof tables
      readonly name: string
      readonly value: never
    }
    tables[kind].set(name, value)
  }
  return wrapTables(tables)
}
