/** Feeds a log to {@link LogReplay} in bundles, with the detached parts (content kept outside the leaves). */
import { decodeGenesis, isPath } from '../../core/approval/index.js'
import { renderProofFile, tileWidthMax } from '../../core/audit/index.js'
import { CountersignError } from '../../base/errors.js'
import { renderNote, verifyStrict } from '../../core/signing/index.js'
import {
  entryKey,
  LogReplay,
  renderStateProof,
  type ReplayDifference,
  type StateProof,
} from '../../domain/queries/index.js'
import { plainReason } from '../../domain/wording/index.js'
import { documentBytesMax } from '../../domain/formats/index.js'
import { badInput, unlessRefused } from '../../base/failures.js'
import type { LogSource } from './log-source.js'
import { inclusionIn, type AuditMirror } from './mirror.js'

interface Replayed {
  readonly replay: LogReplay
  /** The reason why the result is undecided, or null if everything was verified. */
  readonly undecided: string | null
}

export type Resume = ConstructorParameters<typeof LogReplay>[0]['resume']

/** Replays a whole log. Throws REPLAY_DIFFERS, GENESIS_INVALID, and any error of the source. */
export async function replayLog(
  source: LogSource,
  genesisBytes: Uint8Array,
  onTaken: (leaves: number) => void,
  resume?: Resume,
): Promise<Replayed> {
  const replay = await replayUpTo(source, genesisBytes, { last: Infinity, onTaken, resume })
  const { checkpoint, note } = source.signed
  const verdict = replay.end(checkpoint, new TextEncoder().encode(renderNote(note)))
  if (verdict.kind === 'differs') {
    throw new CountersignError('REPLAY_DIFFERS', `After the last leaf: ${verdict.why}.`)
  }
  return { replay, undecided: verdict.kind === 'undecided' ? verdict.why : null }
}

/** Replays up to the end of the Raft entry that contains leaf `last`. */
async function replayUpTo(
  source: LogSource,
  genesisBytes: Uint8Array,
  options: {
    readonly last: number
    readonly onTaken: (leaves: number) => void
    readonly resume?: Resume
  },
): Promise<LogReplay> {
  const { genesis, clusterId } = unlessRefused(decodeGenesis(genesisBytes))
  let parts: ReadonlyMap<string, Uint8Array> = new Map()
  const part = (digest: string): Uint8Array | undefined => parts.get(digest)
  const replay = new LogReplay({
    genesis,
    clusterId,
    verify: verifyStrict,
    part,
    resume: options.resume,
  })
  for await (const whole of source.bundles(BigInt(Math.floor(replay.size / tileWidthMax)))) {
    const bundle = whole.slice(replay.size % tileWidthMax)
    const before = replay.isWhole ? [] : parts
    parts = new Map([...before, ...(await source.partsOf(bundle))])
    for (const leaf of bundle) {
      const difference = replay.take(leaf)
      if (difference !== null) throw failure(difference)
      if (replay.size > options.last && replay.isWhole) return replay
    }
    options.onTaken(replay.size)
  }
  return replay
}

function failure({ index, why, ...values }: ReplayDifference): CountersignError {
  const details = { index, why, ...values }
  return new CountersignError('REPLAY_DIFFERS', `Leaf ${index}: ${plainReason(why)}.`, {
    details,
  })
}

interface ProvenState {
  readonly record: StateProof['record']
  readonly text: string
}

/**
 * Proves the value that a path had after leaf `index`, by replaying a mirror up to there. Requires index < the mirror's
 * size. Throws REPLAY_DIFFERS, REPLAY_UNDECIDED or INPUT_INVALID.
 */
export async function proveState(
  mirror: AuditMirror,
  source: LogSource,
  options: {
    readonly path: string
    readonly index: bigint
    readonly genesis: Uint8Array
    readonly onTaken: (leaves: number) => void
  },
): Promise<ProvenState> {
  const { path, index, genesis, onTaken } = options
  if (!isPath(path)) throw badInput(`"${options.path}" is not a valid path.`)
  const { machine, unchecked } = await replayUpTo(source, genesis, { last: Number(index), onTaken })
  const map = machine?.proveRecord(entryKey(path)) ?? null
  if (machine === null || map === null || unchecked !== null) {
    const why = unchecked?.why ?? 'the replay has no state at that point'
    throw new CountersignError('REPLAY_UNDECIDED', `Leaf ${index} could not be verified: ${why}.`)
  }
  const record = machine.storedEntry(path)
  const { path: way } = await inclusionIn(mirror, index, mirror.checkpoint.size)
  const inclusion = renderProofFile({ index, path: way, note: mirror.note })
  const leaf = await mirror.tiles.entry(index)
  const text = renderStateProof({ path, record, map, leaf, inclusion })
  if (text.length <= documentBytesMax) return { record, text }
  throw badInput(`The value at ${path} is too large. A proof file can have at most 1 MiB.`)
}
