/** Lets `exec` and `agent` run as a service that has joined, without options. */
import { createServer } from 'node:net'
import { hostname } from 'node:os'
import path from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { isWithin } from '../../core/approval/index.js'
import { exists } from '../../base/durable-files.js'
import { usage } from '../../base/failures.js'
import { sha256OfText } from '../../core/signing/index.js'
import {
  identityFileOf,
  listJoinedServices,
  withApproved,
  type CachedScope,
} from '../joined-services.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { readApprovedScope } from './approved-scope.js'
import { cacheFoldersOf, keepScope, readNewestScope } from './service-state.js'

export interface JoinedService extends CachedScope {
  readonly id: string
  /** Absent if the folder lacks it. */
  readonly identityFile?: string
  /** False if the scope is only the folder's copy. */
  readonly isConfirmed: boolean
}

interface Wanted {
  /** The paths and prefixes that the command names. */
  readonly reads: readonly string[]
  /** Decides between several services that fit. */
  readonly name: string | undefined
  /** Where the command keeps the nodes that it learns, if that is not the default cache. */
  readonly nodeFile: string | undefined
}

interface Acting {
  readonly joined: JoinedService | undefined
  /** What is left of `--timeout`, so that a silent cluster is waited for only once. */
  readonly startWithinMs: number
}

/** Makes the session act as the service that fits. */
export async function actAsService(session: Session, wanted: Wanted): Promise<Acting> {
  const acting = await findService(session, wanted)
  if (acting.joined === undefined) return acting
  session.actAs(acting.joined.id)
  // Without its key it would read anonymously, and a stage would wait for its reports in vain.
  await session.signer()
  return acting
}

export function requireJoinedForTrials(joined: JoinedService | undefined): JoinedService {
  if (joined !== undefined) return joined
  throw usage(
    'Only a service that has joined can try changes, and none in this cluster folder reads these values.',
    'Ask a member for the line of `countersign invite NAME --reads PREFIX`, and run it here.',
  )
}

/** Opens none of the service's keys, unless a private cluster asks for one. */
export async function findService(session: Session, wanted: Wanted): Promise<Acting> {
  const beganAtMs = performance.now()
  const ids = (await listJoinedServices(session.directory)).filter(
    (id) => (session.person() ?? id) === id,
  )
  const services = await Promise.all(ids.map((id) => readService(session, id, wanted)))
  const lostMs = services.every((one) => one.isConfirmed) ? 0 : performance.now() - beganAtMs
  const startWithinMs = Math.ceil(session.timeoutMs() - Math.min(lostMs, session.timeoutMs() / 2))
  const joined = chooseService(services, wanted)
  if (joined === undefined) return { joined, startWithinMs }
  const { id, prefixes } = joined
  if (!joined.isConfirmed && prefixes.length > 0) {
    session.output.warn(
      `no node has confirmed the scope of ${id}. Using the last known one, ${scopeText(joined)}`,
    )
  }
  const outside = wanted.reads.find((place) => !isWithin(prefixes, place))
  if (outside !== undefined) {
    session.output.warn(
      `${escapeLine(outside)} is outside the approved scope of ${id}, so the cluster refuses its reports. Its scope is ${scopeText(joined)}`,
    )
  }
  return { joined, startWithinMs }
}

async function readService(
  session: Session,
  id: string,
  { nodeFile }: Wanted,
): Promise<JoinedService> {
  const cached = await readNewestScope(session, id)
  const nodeFiles =
    nodeFile === undefined ? (await cacheFoldersOf(session, id)).map(nodeFileIn) : [nodeFile]
  const { prefixes, defaultPrefixes = [], revision } = cached
  const known = { prefixes, defaultPrefixes, revision }
  const approved = await readApprovedScope(session, { id, known, nodeFiles })
  const scope = approved === undefined ? cached : withApproved(cached, approved)
  if (!isDeepStrictEqual(scope, cached)) await keepScope(session, id, scope)
  if (cached.prefixes.length > 0 && !isDeepStrictEqual(scope.prefixes, cached.prefixes)) {
    session.output.warn(
      `the approved scope of ${id} is ${scopeText(scope)}, and this folder had ${scopeText(cached)}`,
    )
  }
  const identityFile = identityFileOf(session.directory, id)
  const isConfirmed = approved !== undefined
  return { id, ...scope, isConfirmed, ...((await exists(identityFile)) && { identityFile }) }
}

export const nodeFileIn = (cache: string): string => path.join(cache, 'nodes.json')

const scopeText = ({ prefixes }: CachedScope): string => prefixes.join(' and ') || 'empty'

/** It never guesses, because one machine may have staging and production. */
function chooseService(
  services: readonly JoinedService[],
  { reads, name }: Wanted,
): JoinedService | undefined {
  const covers = (prefixes: readonly string[]): boolean =>
    reads.every((place) => isWithin(prefixes, place))
  const current = services.filter(({ prefixes }) => covers(prefixes))
  const fitting =
    current.length > 0
      ? current
      : services.filter(({ prefixes, former }) => covers([...prefixes, ...former]))
  const named = fitting.find(({ id }) => id === name)
  if (named !== undefined || fitting.length <= 1) return named ?? fitting[0]
  throw usage(
    `Several services have joined here: ${fitting.map((one) => `${one.id} (${scopeText(one)})`).join(', ')}.`,
    'Choose one with --as NAME, or set COUNTERSIGN_AS.',
  )
}

/** Further replicas on one machine are named by their process id. */
const numberedReplicasMax = 1000

/** Returns `shop-HOST`, and `shop-HOST-2` for a second replica on this machine. A restarted one gets the free name again. */
export async function claimReplicaName(session: Session, { id }: JoinedService): Promise<string> {
  const { clusterId } = await session.cluster()
  const first = `${id}-${hostname().slice(0, 64)}`
  for (let count = 1; process.platform === 'linux' && count <= numberedReplicasMax; count += 1) {
    const name = count === 1 ? first : `${first}-${count}`
    if (await lock(`countersign-unit-${sha256OfText(clusterId + name)}`)) return name
  }
  return `${first}-${process.pid}`
}

/** An abstract socket of Linux needs no writable folder, and is freed however the process ends. */
function lock(name: string): Promise<boolean> {
  return new Promise((resolve) => {
    createServer((socket) => socket.destroy())
      .on('error', () => {
        resolve(false)
      })
      .listen(`\0${name}`, () => {
        resolve(true)
      })
      .unref()
  })
}
