/**
 * Reads what a majority of the nodes says. A receipt proves that a value was approved, but not that it is current, and
 * nothing proves that a path is empty. So one node must not decide either.
 */
import { pause } from '../../base/backoff.js'
import { CountersignError } from '../../base/errors.js'
import { failure } from '../../base/failures.js'
import type { EntryView } from '../../domain/queries/index.js'
import { canonicalText } from '../../core/signing/index.js'
import type { CountersignClient, ReadOptions } from '../api/index.js'

type Entries = readonly EntryView[]
export type NodeReads = Pick<CountersignClient, 'get' | 'list'>
type Read = (node: NodeReads, options: ReadOptions) => Promise<Entries>

export interface NodeAccess {
  readonly client: () => Promise<CountersignClient>
  /** A client for each node alone, by its address. Empty if there is only one node. */
  readonly eachNode?: () => Promise<ReadonlyMap<string, CountersignClient>>
}

export interface MajorityAnswer {
  readonly entries: Entries
  /** Set if too few nodes answered. One node cannot cause that, but a firewall can. */
  readonly isUnconfirmed?: true
}

/** Honest nodes differ if a write falls between their answers. */
const roundsMax = 3
const silentMs = 3_000
const catchUp = { pauseMs: 20, times: 100 }

/** Does not wait for the other nodes once a majority agrees. Throws NO_QUORUM if the answers differ and none has one. */
export async function readByMajority(access: NodeAccess, read: Read): Promise<MajorityAnswer> {
  const nodes = [...((await access.eachNode?.()) ?? [])]
  const readOne = async (): Promise<Entries> => read(await access.client(), {})
  if (nodes.length === 0) return { entries: await readOne() }
  for (let round = 0; round < roundsMax; round += 1) {
    const answers = new Map<string, { readonly entries: Entries; readonly votes: number }>()
    const over = new AbortController()
    const ask = async ([address, client]: (typeof nodes)[number]): Promise<void> => {
      const entries = await readCaughtUp(address, client, read, over.signal)
      if (entries === null) return
      const text = canonicalText(entries.map((one) => [one.path, one.modRevision, one.content]))
      const votes = (answers.get(text)?.votes ?? 0) + 1
      answers.set(text, { entries, votes })
      if (votes > nodes.length / 2) over.abort()
    }
    await Promise.all(nodes.map((node) => ask(node).catch(ignoreFailure)))
    const [most] = [...answers.values()].sort((a, b) => b.votes - a.votes)
    if (most !== undefined && over.signal.aborted) return { entries: most.entries }
    if (answers.size < 2)
      return { entries: most?.entries ?? (await readOne()), isUnconfirmed: true }
  }
  throw failure(
    'NO_QUORUM',
    'The nodes give different answers, and no majority agrees on one.',
    'Check `countersign status`, and try again when all nodes are up.',
  )
}

/** Returns null if the node may have missed a write: it has no leader, or does not apply what is in its log. */
async function readCaughtUp(
  address: string,
  client: CountersignClient,
  read: Read,
  signal: AbortSignal,
): Promise<Entries | null> {
  // Most nodes have applied their whole log, so the first read goes out beside the question.
  let early: Promise<DatedEntries | undefined> | undefined = readDated(client, read, signal).catch(
    () => undefined,
  )
  let logged: number | undefined
  for (let time = 0; time < catchUp.times && !signal.aborted; time += 1) {
    const status = await client.status(address, { signal, deadlineMs: silentMs })
    if (!status.ready) return null
    logged ??= status.lastIndex
    const first = await early
    if (first && first.revision >= logged) return first.entries
    early = undefined
    if (status.appliedIndex >= logged) return read(client, { local: true, signal })
    await pause(catchUp.pauseMs, signal)
  }
  return null
}

interface DatedEntries {
  readonly entries: Entries
  /** The oldest state that any of the calls has seen. */
  readonly revision: number
}

async function readDated(
  client: CountersignClient,
  read: Read,
  signal: AbortSignal,
): Promise<DatedEntries> {
  let revision = Infinity
  async function dated<Answer extends { readonly revision: number }>(
    call: Promise<Answer>,
  ): Promise<Answer> {
    try {
      const answer = await call
      revision = Math.min(revision, answer.revision)
      return answer
    } catch (thrown) {
      // UNKNOWN_PATH says at which revision the path was empty.
      const said = CountersignError.from(thrown).details['revision']
      revision = Math.min(revision, typeof said === 'number' ? said : -1)
      throw thrown
    }
  }
  const node: NodeReads = {
    get: (path, options) => dated(client.get(path, options)),
    list: (prefix, options) => dated(client.list(prefix, options)),
  }
  const entries = await read(node, { local: true, signal })
  return { entries, revision }
}

function ignoreFailure(thrown: unknown): void {
  if (!(thrown instanceof CountersignError)) throw thrown
}
